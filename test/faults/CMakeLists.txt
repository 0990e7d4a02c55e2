# Real processes that meet bad code, bad messages and real NATS deployments.
add_executable(faults_node node/main.cpp)
troupe_protobuf(TARGET faults_node ROOT ${CMAKE_CURRENT_SOURCE_DIR}/node)
target_link_libraries(faults_node PRIVATE troupe_nats)
add_dependencies(faults_node troupectl)

add_executable(ledger_node ledger/main.cpp)
troupe_protobuf(TARGET ledger_node ROOT ${CMAKE_CURRENT_SOURCE_DIR}/ledger)
target_link_libraries(ledger_node PRIVATE troupe_entities)

function(add_fault_test name script server)
  add_test(NAME ${name} COMMAND env TROUPE_TEST_NATS_SERVER=${server}
    python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(${name} PROPERTIES LABELS chaos TIMEOUT ${time_limit} COST 900)
endfunction()

foreach(script crashes capacity effects elastic feeds privacy storage telemetry)
  add_fault_test(faults_${script} ${script} ${NATS_SERVER})
endforeach()
if(NOT TROUPE_SANITIZE) # it preloads a library
  add_fault_test(faults_clocks clocks ${NATS_SERVER})
endif()
if(TROUPE_BUILD_SAMPLES)
  add_fault_test(faults_backup backup ${NATS_SERVER})
endif()
find_program(PROMETHEUS prometheus)
if(PROMETHEUS)
  add_fault_test(faults_monitoring monitoring ${NATS_SERVER})
endif()

if(TROUPE_LONG_TESTS)
  add_test(NAME storage_soak COMMAND python3 -B
    ${CMAKE_CURRENT_SOURCE_DIR}/storage_soak.py ${PROJECT_BINARY_DIR})
  set_tests_properties(storage_soak PROPERTIES LABELS chaos TIMEOUT ${time_limit})
  set(current ${PROJECT_BINARY_DIR}/current-nats)
  add_test(NAME current_nats COMMAND ${PROJECT_SOURCE_DIR}/.ci/current-nats ${current})
  add_fault_test(faults_feeds_current feeds ${current}/nats-server)
  add_test(NAME actor_nats_current
    COMMAND env TROUPE_TEST_NATS_SERVER=${current}/nats-server
            ${launch} $<TARGET_FILE:actor_nats> "~[.],[replicas]")
  set_tests_properties(current_nats PROPERTIES FIXTURES_SETUP current_nats)
  set_tests_properties(faults_feeds_current actor_nats_current PROPERTIES
    FIXTURES_REQUIRED current_nats LABELS chaos TIMEOUT ${time_limit})
endif()
