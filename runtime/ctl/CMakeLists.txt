add_subdirectory(backup)

add_executable(troupectl main.cpp)
troupe_sources(troupectl client commands credentials data disk output store)
target_compile_options(troupectl PRIVATE ${TROUPE_COLD_CODE})
target_compile_definitions(troupectl PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
target_link_libraries(troupectl PRIVATE troupe_options troupe_http
  troupe_node_options troupe_group troupe_tls troupe_map troupe_placement troupe_rocks
  troupe_entity_core troupe_backup_files CURL::libcurl
  ZLIB::ZLIB Boost::headers nlohmann_json::nlohmann_json Threads::Threads)

# For tests that run it as a process: where it is, and that it is there.
add_library(troupectl_path INTERFACE)
target_compile_definitions(troupectl_path INTERFACE
  TROUPECTL_PATH="$<TARGET_FILE:troupectl>")
add_dependencies(troupectl_path troupectl)

# For tests that read what messages say.
add_library(troupe_sources_path INTERFACE)
target_compile_definitions(troupe_sources_path INTERFACE
  TROUPE_SOURCES_PATH="${PROJECT_SOURCE_DIR}")
