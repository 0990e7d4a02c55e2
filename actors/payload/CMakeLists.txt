troupe_library(troupe_payload troupe_json CAF::core protobuf::libprotobuf)
troupe_tune(troupe_payload)
