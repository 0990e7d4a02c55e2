troupe_library(troupe_otlp troupe_trace troupe_node_options troupe_socket
               nlohmann_json::nlohmann_json)
