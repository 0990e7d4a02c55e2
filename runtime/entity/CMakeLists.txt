# Clients share the codec, which needs no CAF.
add_library(troupe_codec STATIC codec.cpp objects.cpp)
target_link_libraries(troupe_codec PUBLIC troupe_options troupe_replies)

add_library(troupe_entities STATIC hosting.cpp mirror_guard.cpp node_entities.cpp)
target_link_libraries(troupe_entities PUBLIC troupe_codec troupe_entity_actors
  troupe_runtime troupe_rocks)
# Only programs that use this object file link RocksDB.
set_source_files_properties(hosting.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
