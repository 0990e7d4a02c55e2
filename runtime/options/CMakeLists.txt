troupe_library(troupe_node_options troupe_config troupe_map troupe_bootstrap
               troupe_link troupe_health)
# Names of CAF's types, of which troupectl needs no more.
target_include_directories(troupe_node_options SYSTEM
  PUBLIC $<BUILD_INTERFACE:${CAF_INCLUDE_DIR}>)
