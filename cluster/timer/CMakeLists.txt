troupe_library(troupe_timer troupe_map)
troupe_tune(troupe_timer)
