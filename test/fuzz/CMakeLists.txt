# What nobody may rely on; see README.md.
set(targets frames port plane requests options client_frames)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang AND TROUPE_FUZZ)
  foreach(target ${targets})
    add_executable(fuzz_${target} libfuzzer.cpp ${target}.cpp)
    target_include_directories(fuzz_${target} PRIVATE ${PROJECT_SOURCE_DIR})
    target_compile_definitions(fuzz_${target} PRIVATE FUZZ_TARGET=${target})
    target_link_libraries(fuzz_${target}
      PRIVATE troupe_options troupe_link troupe_actors troupe_http
              troupe_node_options troupe_client_core)
    target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
  endforeach()
endif()
list(TRANSFORM targets APPEND .cpp)
add_executable(unit_fuzz corpus_test.cpp seeds.cpp ${targets})
target_compile_definitions(unit_fuzz
  PRIVATE TROUPE_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")
target_link_libraries(unit_fuzz
  PRIVATE troupe_options test_main troupe_link troupe_log troupe_actors
          troupe_http troupe_node_options troupe_client_core)
add_test(NAME unit_fuzz COMMAND ${launch} $<TARGET_FILE:unit_fuzz>)
set_tests_properties(unit_fuzz PROPERTIES LABELS unit TIMEOUT ${time_limit}
  ENVIRONMENT TROUPE_TEST_TLS=1)
