add_subdirectory(json)
add_subdirectory(protobuf)
add_subdirectory(payload)
add_subdirectory(feed)
add_subdirectory(entity)
# Two units: what each message passes is compiled together, and so is the rest.
file(GLOB each_message CONFIGURE_DEPENDS
     caller/*.cpp partition/*.cpp plane/*.cpp plane/*/*.cpp router/*.cpp
     scheduling/*.cpp)
file(GLOB others CONFIGURE_DEPENDS *.cpp coordinator/*.cpp member/*.cpp
     replication/*.cpp subscriber/*.cpp)
add_library(troupe_actors STATIC ${each_message} ${others})
set_target_properties(troupe_actors PROPERTIES UNITY_BUILD_MODE GROUP)
set_source_files_properties(${each_message} PROPERTIES UNITY_GROUP each_message)
set_source_files_properties(${others} PROPERTIES UNITY_GROUP others)
target_link_libraries(troupe_actors PUBLIC troupe_options troupe_cluster troupe_replication
  troupe_payload troupe_turn troupe_topic troupe_timer CAF::core Threads::Threads)
# As one unit it would be too large for GCC to inline what each message needs.
target_compile_options(troupe_actors PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=200>)
troupe_tune(troupe_actors)
