troupe_library(troupe_entity_core troupe_map troupe_load troupe_trace troupe_topic)
troupe_sources(troupe_entity_core .)
troupe_tune(troupe_entity_core)
target_include_directories(troupe_entity_core SYSTEM PRIVATE ${XXHASH_INCLUDE_DIR})
