troupe_library(troupe_json troupe_text protobuf::libprotobuf)
