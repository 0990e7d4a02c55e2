troupe_library(troupe_log troupe_raft troupe_replication troupe_text Threads::Threads)
target_link_libraries(troupe_log PRIVATE ${ISAL_LIBRARY})
target_include_directories(troupe_log SYSTEM PRIVATE ${ISAL_INCLUDE_DIR})
