troupe_library(troupe_map troupe_text troupe_proto)
troupe_sources(troupe_map ../upgrade)
target_include_directories(troupe_map SYSTEM PRIVATE ${XXHASH_INCLUDE_DIR})
