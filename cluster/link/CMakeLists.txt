troupe_library(troupe_cluster_link troupe_proto troupe_text)
troupe_tune(troupe_cluster_link)
target_include_directories(troupe_cluster_link SYSTEM
  PRIVATE ${XXHASH_INCLUDE_DIR})
