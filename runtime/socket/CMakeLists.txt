troupe_library(troupe_socket troupe_tls Boost::headers Threads::Threads)
# Beast's WebSocket takes long to compile and rarely changes.
set_source_files_properties(websocket.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
