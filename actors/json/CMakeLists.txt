troupe_library(troupe_json troupe_parse troupe_text protobuf::libprotobuf)
