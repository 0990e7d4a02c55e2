# troupe::postgres, without a server and with real ones.
add_library(postgres_rows STATIC)
troupe_protobuf(TARGET postgres_rows)
add_executable(postgres_node node/main.cpp)
target_link_libraries(postgres_node PRIVATE postgres_rows troupe_postgres)
add_dependencies(postgres_node troupectl)

add_executable(unit_postgres texts_test.cpp)
target_link_libraries(unit_postgres
  PRIVATE troupe_options test_main postgres_rows troupe_postgres)
add_test(NAME unit_postgres COMMAND ${launch} $<TARGET_FILE:unit_postgres>)
set_tests_properties(unit_postgres PROPERTIES LABELS unit TIMEOUT ${time_limit})

add_cluster_test(postgres_debian mirror_test.py)
add_cluster_test(postgres_newest mirror_test.py)
long_only(postgres_debian postgres_newest)
# The function crashes on purpose, which sanitizers are not to report.
set_tests_properties(postgres_debian postgres_newest PROPERTIES ENVIRONMENT
  "ASAN_OPTIONS=handle_segv=0;UBSAN_OPTIONS=handle_segv=0;TSAN_OPTIONS=handle_segv=0")
set_property(TEST postgres_newest APPEND PROPERTY ENVIRONMENT TROUPE_TEST_POSTGRES=newest)
