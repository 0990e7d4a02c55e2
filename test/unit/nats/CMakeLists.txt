# Built where troupe::nats is.
add_executable(unit_nats subject_pattern_test.cpp)
target_link_libraries(unit_nats PRIVATE troupe_options test_main troupe_nats)
add_test(NAME unit_nats COMMAND ${launch} $<TARGET_FILE:unit_nats>)
set_tests_properties(unit_nats PROPERTIES LABELS unit TIMEOUT ${time_limit})

find_program(NATS_SERVER nats-server)
if(NATS_SERVER)
  add_executable(actor_nats consumer_test.cpp mirror_test.cpp
    feed_test.cpp keys_test.cpp mistakes_test.cpp outlet_test.cpp
    queue_test.cpp replicas_test.cpp servers_test.cpp static_test.cpp streams_test.cpp)
  target_compile_definitions(actor_nats PRIVATE NATS_SERVER="${NATS_SERVER}")
  target_link_libraries(actor_nats PRIVATE troupe_options test_main troupe_nats
    test_chaos_harness troupe_test_protos ${NATS_LIBRARY})
  add_test(NAME actor_nats COMMAND ${launch} $<TARGET_FILE:actor_nats>)
  set_tests_properties(actor_nats PROPERTIES LABELS actor TIMEOUT ${time_limit} COST 800)
endif()
