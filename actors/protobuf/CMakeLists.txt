troupe_library(troupe_parse troupe_text protobuf::libprotobuf)
troupe_tune(troupe_parse)
