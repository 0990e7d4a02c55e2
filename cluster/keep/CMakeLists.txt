troupe_library(troupe_keep troupe_map)
troupe_tune(troupe_keep)
