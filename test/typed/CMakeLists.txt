# The compiler's errors for mistakes with typed regions. actor/typed has the rest.
add_test(NAME typed_compile_errors
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/check_mistakes.py ${CMAKE_CXX_COMPILER}
          "-I$<JOIN:$<TARGET_PROPERTY:actor_typed,INCLUDE_DIRECTORIES>,;-I>"
  COMMAND_EXPAND_LISTS)
set_tests_properties(typed_compile_errors PROPERTIES LABELS unit TIMEOUT ${time_limit})

# A program may load CAF's middleman beside troupe's module.
find_library(CAF_IO_LIBRARY caf_io REQUIRED)
target_link_libraries(actor_typed PRIVATE ${CAF_IO_LIBRARY})
