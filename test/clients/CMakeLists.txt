# Programs outside the cluster: the C++ and Python clients, watches and schemas.
add_library(client_tally STATIC)
troupe_protobuf(TARGET client_tally)
add_executable(client_node node/main.cpp)
target_link_libraries(client_node PRIVATE client_tally troupe_entities)
add_executable(client_caller caller/main.cpp)
target_link_libraries(client_caller PRIVATE client_tally troupe::client)
add_dependencies(client_node troupectl)

set(scripts transcripts calls protocol access http faults tracing)
if(TROUPE_BUILD_SAMPLES)
  list(APPEND scripts package)
endif()
if(TROUPE_LONG_TESTS)
  list(APPEND scripts generated) # installs tools from npm
endif()
foreach(script ${scripts})
  add_test(NAME clients_${script}
    COMMAND ${launch} ${CMAKE_CURRENT_SOURCE_DIR}/python
            ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(clients_${script} PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} COST 400)
endforeach()
set_tests_properties(clients_transcripts PROPERTIES LABELS transcript)
