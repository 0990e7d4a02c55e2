if(NOT TARGET troupe_metrics)
  add_subdirectory(${CMAKE_CURRENT_SOURCE_DIR}/../metrics
                   ${PROJECT_BINARY_DIR}/runtime/metrics)
endif()
troupe_library(troupe_http troupe_text troupe_config troupe_proto troupe_metrics
               troupe_json troupe_parse troupe_protocol troupe_socket
               Boost::headers nlohmann_json::nlohmann_json Threads::Threads)
