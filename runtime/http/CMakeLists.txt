troupe_library(troupe_http troupe_health troupe_config troupe_proto troupe_metrics
               troupe_json troupe_parse troupe_protocol troupe_socket troupe_load
               Boost::headers nlohmann_json::nlohmann_json Threads::Threads)
troupe_sources(troupe_http access api gateway json server)

file(GLOB console CONFIGURE_DEPENDS ../console/*.html ../console/*.js ../console/*.css
     ../console/*.svg)
list(JOIN console , console_list)
set(embed ${PROJECT_SOURCE_DIR}/runtime/cmake/embed_console.cmake)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DFILES=${console_list} -DOUTPUT=${embedded} -P ${embed}
  DEPENDS ${console} ${embed} VERBATIM)
target_sources(troupe_http PRIVATE ${embedded})
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
