troupe_library(troupe_payload CAF::core protobuf::libprotobuf)
troupe_tune(troupe_payload)
