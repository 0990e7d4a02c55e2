troupe_library(troupe_topic troupe_map)
troupe_tune(troupe_topic)
