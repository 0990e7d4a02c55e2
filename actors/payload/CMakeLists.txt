troupe_library(troupe_payload troupe_json troupe_parse troupe_proto CAF::core protobuf::libprotobuf)
troupe_tune(troupe_payload)
