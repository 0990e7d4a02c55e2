# Entities from the outside: a real process, the compiler's errors, the samples.
add_executable(entity_node main.cpp)
target_include_directories(entity_node PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(entity_node PRIVATE troupe_entities troupe_test_protos)
add_dependencies(entity_node troupectl)
add_cluster_test(entity_process process_test.py)
add_cluster_test(entity_pending pending_test.py)
add_cluster_test(entity_catalog catalog_test.py)
add_cluster_test(entity_objects objects_test.py)

add_test(NAME entity_compile_errors
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compile_errors.py ${CMAKE_CXX_COMPILER}
          "-I$<JOIN:$<TARGET_PROPERTY:entity_node,INCLUDE_DIRECTORIES>,;-I>"
  COMMAND_EXPAND_LISTS)
set_tests_properties(entity_compile_errors PROPERTIES LABELS unit TIMEOUT ${time_limit})

if(TROUPE_BUILD_SAMPLES)
  foreach(name tickets shop rooms exchange)
    add_test(NAME ${name}_simulated COMMAND ${launch} $<TARGET_FILE:${name}_test>)
    set_tests_properties(${name}_simulated PROPERTIES LABELS actor TIMEOUT ${time_limit})
  endforeach()
  add_test(NAME tickets
    COMMAND ${launch} ${PROJECT_SOURCE_DIR}/samples/tickets/run ${PROJECT_BINARY_DIR} 60)
  add_test(NAME exchange
    COMMAND ${launch} ${PROJECT_SOURCE_DIR}/samples/exchange/run ${PROJECT_BINARY_DIR} 20)
  set_tests_properties(tickets exchange PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} PROCESSORS 2 COST 500)
  long_only(tickets exchange)
endif()
