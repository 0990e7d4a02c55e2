troupe_library(troupe_metrics troupe_text Threads::Threads)
