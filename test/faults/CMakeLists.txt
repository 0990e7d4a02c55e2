# Real processes that meet bad code, bad messages and real NATS deployments.
add_executable(faults_node node/main.cpp)
troupe_protobuf(TARGET faults_node ROOT ${CMAKE_CURRENT_SOURCE_DIR}/node)
target_link_libraries(faults_node PRIVATE troupe_entities)
if(TARGET troupe_nats)
  target_link_libraries(faults_node PRIVATE troupe_nats)
  target_compile_definitions(faults_node PRIVATE HAS_NATS)
endif()
add_dependencies(faults_node troupectl)

add_executable(ledger_node ledger/main.cpp)
troupe_protobuf(TARGET ledger_node ROOT ${CMAKE_CURRENT_SOURCE_DIR}/ledger)
target_link_libraries(ledger_node PRIVATE troupe_entities)

set(scripts capacity crashes effects elastic feeds health jobs privacy storage
  telemetry threads)
if(NOT TROUPE_SANITIZE) # they preload a library
  list(APPEND scripts clocks slow_reads)
  add_dependencies(ledger_node chaos_slow_disk)
endif()
if(TROUPE_BUILD_SAMPLES)
  list(APPEND scripts backup chain import incomplete_backup object_storage)
endif()
find_program(PROMETHEUS prometheus)
if(PROMETHEUS)
  list(APPEND scripts monitoring)
else()
  left_out(faults_monitoring "it needs the package prometheus")
endif()
foreach(script ${scripts})
  add_cluster_test(faults_${script} ${script}_test.py)
endforeach()
# Their handlers crash on purpose, which sanitizers are not to report.
set_tests_properties(faults_crashes faults_telemetry PROPERTIES ENVIRONMENT
  "ASAN_OPTIONS=handle_segv=0;UBSAN_OPTIONS=handle_segv=0;TSAN_OPTIONS=handle_segv=0")
add_cluster_test(storage_soak storage_soak.py)
long_only(storage_soak)

if(TROUPE_LONG_TESTS AND TARGET actor_nats)
  set(current ${PROJECT_BINARY_DIR}/current-nats)
  add_test(NAME current_nats COMMAND ${PROJECT_SOURCE_DIR}/.ci/current-nats ${current})
  add_cluster_test(faults_feeds_current feeds_test.py)
  add_test(NAME actor_nats_current COMMAND ${launch} $<TARGET_FILE:actor_nats> "~[.],[replicas]")
  set_tests_properties(current_nats PROPERTIES FIXTURES_SETUP current_nats)
  set_tests_properties(faults_feeds_current actor_nats_current PROPERTIES
    ENVIRONMENT TROUPE_TEST_NATS_SERVER=${current}/nats-server
    FIXTURES_REQUIRED current_nats LABELS chaos TIMEOUT ${time_limit})
endif()
