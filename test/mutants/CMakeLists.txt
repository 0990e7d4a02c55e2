# Defects put into a copy of a source file on purpose: the tests must find each
# one. Not part of a build; see README.md.
set(CMAKE_EXPORT_COMPILE_COMMANDS OFF) # an editor must not take a mutant's
if(CMAKE_UNITY_BUILD)
  add_custom_target(mutants
    COMMAND ${CMAKE_COMMAND} -E echo "configure with -DCMAKE_UNITY_BUILD=OFF"
    COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
else()
  add_custom_target(mutants)
endif()

# mutant(name test file from to [by] [spec...]): `test`, linked with a copy of
# `file` in which `from` (once in it) became `to`. A header's copy takes effect
# in `by`, the sources that include it, of a library or of the test itself: one
# path, with wildcards. Each `spec` names test cases in Catch's way, and each
# must find it by itself; without one the whole program must.
function(mutant name test file from to)
  if(NOT TARGET ${test})
    return()
  endif()
  set(specs ${ARGN})
  set(by ${file})
  if(file MATCHES "\\.hpp$")
    list(POP_FRONT specs by)
  endif()
  if(specs MATCHES "\\.cpp(;|$)")
    message(FATAL_ERROR "mutant ${name}: a source stands for test cases")
  endif()
  file(GLOB sources ${PROJECT_SOURCE_DIR}/${by})
  if(NOT by OR NOT sources)
    message(FATAL_ERROR "mutant ${name}: no source takes the copy of ${file}")
  endif()
  set(rest ${test})
  if(by MATCHES "^test/") # what stands in for it is not linked
    string(MAKE_C_IDENTIFIER "${test} without ${by}" rest)
    if(NOT TARGET ${rest})
      get_target_property(others ${test} SOURCES)
      list(REMOVE_ITEM others ${sources})
      add_library(${rest} OBJECT EXCLUDE_FROM_ALL ${others})
      target_link_libraries(${rest}
        PRIVATE $<TARGET_PROPERTY:${test},LINK_LIBRARIES>)
    endif()
  endif()
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/${name})
  set(source ${PROJECT_SOURCE_DIR}/${file})
  set(mutated ${folder}/troupe/${file})
  file(CONFIGURE OUTPUT ${folder}/mutation.cmake @ONLY CONTENT
    "set(name [==[@name@]==])
set(source [==[@source@]==])
set(mutated [==[@mutated@]==])
set(from [==[@from@]==])
set(to [==[@to@]==])
")
  set_property(GLOBAL APPEND_STRING PROPERTY mutations
    "${folder}/mutation.cmake\n")
  if(CMAKE_UNITY_BUILD) # a copy of one file takes the place of one file
    return()
  endif()
  # When it is built, not before: who changes the file may go on building.
  add_custom_command(OUTPUT ${mutated}
    COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_SOURCE_DIR}/mutate.cmake
            ${folder}/mutation.cmake
    DEPENDS ${source} ${folder}/mutation.cmake
            ${CMAKE_CURRENT_SOURCE_DIR}/mutate.cmake
    COMMENT "Mutating ${file}: ${name}" VERBATIM)
  # Its functions take the place of the library's.
  set(program mutant_${name})
  if(by STREQUAL file)
    add_executable(${program} EXCLUDE_FROM_ALL ${mutated}
                   $<TARGET_OBJECTS:${test}>)
  else()
    add_executable(${program} EXCLUDE_FROM_ALL ${sources} ${mutated}
                   $<TARGET_OBJECTS:${rest}>)
    target_include_directories(${program} BEFORE PRIVATE ${folder})
  endif()
  target_compile_options(${program} PRIVATE -w)
  target_link_libraries(${program}
    PRIVATE $<TARGET_PROPERTY:${test},LINK_LIBRARIES>)
  add_custom_target(run_mutant_${name}
    COMMAND env TROUPE_TEST_LONG=1
            ${CMAKE_CURRENT_SOURCE_DIR}/expect_failure ${name} ${test}
            $<TARGET_FILE:${program}> ${specs}
    DEPENDS ${program} USES_TERMINAL VERBATIM)
  add_dependencies(mutants run_mutant_${name})
endfunction()

include(raft.cmake)
include(group.cmake)
include(cluster.cmake)
include(log.cmake)
include(entity.cmake)
include(objects.cmake)
include(store.cmake)
include(topic.cmake)
include(turn.cmake)
include(defaults.cmake)
include(upgrade.cmake)
include(records.cmake)

get_property(mutations GLOBAL PROPERTY mutations)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/all "${mutations}")
add_test(NAME mutants_fit COMMAND ${CMAKE_COMMAND}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/mutate.cmake
  --check ${CMAKE_CURRENT_BINARY_DIR}/all)
set_tests_properties(mutants_fit PROPERTIES LABELS unit)
