troupe_library(troupe_log troupe_raft troupe_replication Threads::Threads)
