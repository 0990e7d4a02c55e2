# test/<kind>/<folder>/*.cpp is one executable <kind>_<folder>, one CTest test
# of the same name, labelled with its kind. A folder may hold a depends.txt with
# the targets it links.
add_compile_options(${TROUPE_COLD_CODE})
add_library(test_main STATIC main.cpp)
target_include_directories(test_main PUBLIC ${PROJECT_SOURCE_DIR})
if(TARGET Catch2::Catch2WithMain)
  target_link_libraries(test_main PUBLIC Catch2::Catch2WithMain)
else()
  target_link_libraries(test_main PUBLIC Catch2::Catch2)
endif()

# Under sanitizers, what any process of a test reports fails the test. Programs
# are slower then, and so may be tests.
set(launch)
set(launch_nodes)
set(time_limit 900)
if(TROUPE_SANITIZE)
  set(launch ${CMAKE_CURRENT_SOURCE_DIR}/sanitizers/run)
  set(launch_nodes ${launch})
  if(TARGET counter)
    list(APPEND launch_nodes --with $<TARGET_FILE:counter>)
  endif()
  set(time_limit 1500)
  add_subdirectory(sanitizers)
endif()

# The quick tier leaves out the cases that are tagged [long], and of those with real
# processes all that are not marked as quick. The long tier sets the variable that
# tier.hpp reads.
set(tier "~[long]~[.]")
set(chaos_tier "[quick]")
set(script_tier --quick)
if(TROUPE_LONG_TESTS)
  set(tier)
  set(chaos_tier)
  set(script_tier)
  set(time_limit 3600)
  list(PREPEND launch env TROUPE_TEST_LONG=1)
  list(PREPEND launch_nodes env TROUPE_TEST_LONG=1 TROUPE_SOAK_SECONDS=60)
endif()

# test/run ends with this list.
file(WRITE ${PROJECT_BINARY_DIR}/left_out.txt "")
function(left_out tests reason)
  file(APPEND ${PROJECT_BINARY_DIR}/left_out.txt "${tests}: ${reason}\n")
endfunction()

# ctest lists these tests as disabled in the quick tier.
function(long_only)
  if(NOT TROUPE_LONG_TESTS)
    set_tests_properties(${ARGN} PROPERTIES DISABLED ON)
  endif()
endfunction()

# add_cluster_test(name script): a script that uses harness/.
function(add_cluster_test name script)
  add_test(NAME ${name} COMMAND ${launch} ${PROJECT_SOURCE_DIR}/test/python
    ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR} ${script_tier} -v)
  set_tests_properties(${name} PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} SKIP_RETURN_CODE 77 COST 900)
endfunction()

add_subdirectory(protos)
add_subdirectory(sim_fs)
add_subdirectory(history)
add_subdirectory(chaos/harness)
foreach(kind unit transcript actor sim model chaos)
  file(GLOB folders CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*)
  foreach(folder ${folders})
    if(NOT IS_DIRECTORY ${folder} OR EXISTS ${folder}/CMakeLists.txt)
      continue()
    endif()
    get_filename_component(name ${folder} NAME)
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
    if(NOT sources)
      continue()
    endif()
    set(depends)
    if(EXISTS ${folder}/depends.txt)
      file(STRINGS ${folder}/depends.txt depends)
    endif()
    add_executable(${kind}_${name} ${sources})
    target_link_libraries(${kind}_${name}
      PRIVATE troupe_options test_main ${depends})
    set(command ${launch} $<TARGET_FILE:${kind}_${name}> ${tier})
    if(kind STREQUAL chaos)
      set(command ${launch_nodes} $<TARGET_FILE:${kind}_${name}> ${chaos_tier})
    endif()
    if(${kind}_${name} STREQUAL actor_durable) # the longest test runs in two halves
      add_test(NAME actor_durable_rest COMMAND ${command} "~durable:*")
      set_tests_properties(actor_durable_rest PROPERTIES
        LABELS actor TIMEOUT ${time_limit} SKIP_RETURN_CODE 77 COST 2000)
      list(APPEND command "durable:*")
    endif()
    add_test(NAME ${kind}_${name} COMMAND ${command}
             WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
    set_tests_properties(${kind}_${name} PROPERTIES
      LABELS ${kind} TIMEOUT ${time_limit} SKIP_RETURN_CODE 77)
    if(kind STREQUAL chaos) # long, and mostly waiting: first, beside the others
      set_tests_properties(${kind}_${name} PROPERTIES COST 1000)
    endif()
  endforeach()
endforeach()
set_tests_properties(chaos_busy PROPERTIES RUN_SERIAL ON COST 3000) # it keeps them busy
long_only(chaos_busy chaos_speed)
if(NOT TROUPE_LONG_TESTS)
  set_target_properties(chaos_busy chaos_speed PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
set_tests_properties(actor_node actor_durable PROPERTIES COST 2000)
set_tests_properties(actor_group sim_cluster sim_entity sim_group sim_operator
  PROPERTIES COST 950)
set_tests_properties(actor_entity actor_testing PROPERTIES COST 800)
# The tests of links and of HTTP once more, over TLS.
foreach(name link http)
  add_test(NAME unit_${name}_tls COMMAND ${launch} $<TARGET_FILE:unit_${name}>)
  set_tests_properties(unit_${name}_tls PROPERTIES
    LABELS unit TIMEOUT ${time_limit} ENVIRONMENT TROUPE_TEST_TLS=1)
  long_only(unit_${name}_tls)
endforeach()
foreach(name unit_link_readers unit_link_readers_tls)
  add_test(NAME ${name} COMMAND ${launch} $<TARGET_FILE:unit_link>)
  set_tests_properties(${name} PROPERTIES
    LABELS unit TIMEOUT ${time_limit} ENVIRONMENT TROUPE_TEST_THREADS=1)
  long_only(${name})
endforeach()
set_property(TEST unit_link_readers_tls APPEND PROPERTY ENVIRONMENT TROUPE_TEST_TLS=1)
if(TARGET troupe_nats)
  add_subdirectory(unit/nats)
endif()
if(NOT TARGET actor_nats)
  left_out("tests of troupe::nats" "they need the packages libnats-dev and nats-server")
endif()
if(TARGET troupe_postgres)
  add_subdirectory(postgres)
else()
  left_out("tests of troupe::postgres" "they need the package libpq-dev")
endif()
add_subdirectory(faults)
add_subdirectory(raft_script)
add_subdirectory(fuzz)
add_subdirectory(entity)
add_subdirectory(typed)
add_subdirectory(clients)
add_subdirectory(bench)
add_subdirectory(mutants)

# Faults of the network, over encrypted links.
set_tests_properties(chaos_network PROPERTIES ENVIRONMENT TROUPE_TEST_TLS=1)
add_test(NAME cluster_is_pure
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cluster_is_pure)
add_test(NAME folders_are_layered
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/folders_are_layered)
set_tests_properties(cluster_is_pure folders_are_layered PROPERTIES LABELS unit)

# Whole programs, as a user runs them. Sanitizers reach no program outside.
if(NOT TROUPE_SANITIZE)
  add_test(NAME install_find_package
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/find_package ${PROJECT_BINARY_DIR})
  add_test(NAME tutorial
    COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/docs/tutorial.py ${PROJECT_BINARY_DIR})
  add_test(NAME install_system_update
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/system_update ${CMAKE_CURRENT_BINARY_DIR})
  add_test(NAME install_other_systems
    COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/install/other_systems_test.py -v)
  set_tests_properties(install_find_package install_system_update install_other_systems
    tutorial PROPERTIES LABELS unit TIMEOUT 900)
  long_only(install_system_update tutorial)
else()
  left_out("tests that install troupe, preload libraries or measure"
    "they need a build without sanitizers")
endif()
if(TROUPE_BUILD_SAMPLES)
  foreach(name counter orders)
    add_test(NAME ${name}_replay COMMAND ${launch} $<TARGET_FILE:${name}_test>)
    set_tests_properties(${name}_replay PROPERTIES LABELS actor TIMEOUT ${time_limit})
  endforeach()
  # A user's test passes for what is right, and finds what is not.
  add_test(NAME sample_testing COMMAND ${launch} $<TARGET_FILE:testing>)
  add_test(NAME sample_testing_finds_the_bug
    COMMAND ${launch} $<TARGET_FILE:testing> forgetful)
  set_tests_properties(sample_testing sample_testing_finds_the_bug PROPERTIES
    LABELS actor TIMEOUT ${time_limit})
  set_tests_properties(sample_testing_finds_the_bug PROPERTIES
    PASS_REGULAR_EXPRESSION
    "failed: seed 1: [a-z]+ ordered 5 apples and gets [0-9]+")
endif()
if(TROUPE_BUILD_SAMPLES)
  add_test(NAME install_subdirectory
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/subdirectory
            ${CMAKE_CURRENT_BINARY_DIR}/install)
  set_tests_properties(install_subdirectory PROPERTIES
    LABELS chaos TIMEOUT 1800 PROCESSORS 2)
  add_test(NAME readme_commands
    COMMAND ${launch_nodes} ${CMAKE_CURRENT_SOURCE_DIR}/readme/run_commands
            ${PROJECT_BINARY_DIR})
  add_test(NAME readme_hello
    COMMAND ${launch_nodes} ${CMAKE_CURRENT_SOURCE_DIR}/readme/hello.py $<TARGET_FILE:hello>)
  add_test(NAME demo
    COMMAND ${launch_nodes} ${PROJECT_SOURCE_DIR}/samples/demo
            --build ${PROJECT_BINARY_DIR})
  # Skipped where PostgreSQL or libpq-dev is not installed.
  add_test(NAME fencing
    COMMAND ${launch_nodes} ${PROJECT_SOURCE_DIR}/samples/fencing/run
            --build ${PROJECT_BINARY_DIR})
  add_test(NAME chaos_fencing
    COMMAND ${launch_nodes} ${CMAKE_CURRENT_SOURCE_DIR}/chaos/fencing/failures
            ${PROJECT_BINARY_DIR})
  add_cluster_test(certificates access/certificates.py)
  # Skipped where nats-server or libnats-dev is not installed.
  set(orders_load)
  if(CMAKE_BUILD_TYPE MATCHES "^Rel" AND NOT TROUPE_SANITIZE)
    set(orders_load 15 1000) # other builds need three processors for this rate
  endif()
  add_test(NAME orders
    COMMAND ${PROJECT_SOURCE_DIR}/samples/orders/run ${PROJECT_BINARY_DIR} ${orders_load})
  # Skipped where Chromium or Selenium is not installed.
  add_test(NAME console COMMAND ${launch_nodes} ${CMAKE_CURRENT_SOURCE_DIR}/console/run
    ${PROJECT_BINARY_DIR} ${script_tier})
  set_tests_properties(readme_commands readme_hello demo fencing chaos_fencing
    orders console PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} PROCESSORS 2 SKIP_RETURN_CODE 77 COST 500)
  long_only(fencing orders)
  add_test(NAME manual_is_current COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python
    ${CMAKE_CURRENT_SOURCE_DIR}/docs/reference.py ${PROJECT_BINARY_DIR})
  add_cluster_test(install_notify install/notify_test.py)
  add_test(NAME install_help COMMAND python3 -B
    ${CMAKE_CURRENT_SOURCE_DIR}/install/help_test.py ${PROJECT_BINARY_DIR} -v)
  set_tests_properties(manual_is_current install_help PROPERTIES
    LABELS unit TIMEOUT ${time_limit})
  set(upgrade ${CMAKE_CURRENT_SOURCE_DIR}/chaos/upgrade/from_release ${PROJECT_BINARY_DIR})
  add_test(NAME upgrade COMMAND ${upgrade} a0627170 quick)
  add_test(NAME upgrade_stopped COMMAND ${upgrade} d9c15c11 quick)
  set_tests_properties(upgrade upgrade_stopped PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} PROCESSORS 4 SKIP_RETURN_CODE 77)
  long_only(upgrade upgrade_stopped)
  add_cluster_test(upgrade_old_data upgrade/releases_test.py)
endif()
if(NOT TROUPE_SANITIZE)
  add_test(NAME unit_rocks_current
    COMMAND ${launch} ${CMAKE_CURRENT_SOURCE_DIR}/unit/rocks/with_current
            ${PROJECT_BINARY_DIR})
  set_tests_properties(unit_rocks_current PROPERTIES
    LABELS unit TIMEOUT ${time_limit} SKIP_RETURN_CODE 77)
  long_only(unit_rocks_current)
endif()
# These are skipped without root.
if(TROUPE_BUILD_SAMPLES AND NOT TROUPE_SANITIZE)
  add_test(NAME install_packages
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/packages ${PROJECT_BINARY_DIR})
  add_test(NAME kubernetes
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/kubernetes/run ${PROJECT_BINARY_DIR})
  add_test(NAME containers
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/containers/with_podman ${PROJECT_BINARY_DIR}
            python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/containers/readme_test.py -v)
  set_tests_properties(install_packages kubernetes containers PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} SKIP_RETURN_CODE 77 COST 1500)
  set_tests_properties(kubernetes containers PROPERTIES RUN_SERIAL ON TIMEOUT 5400)
  long_only(install_packages kubernetes containers)
endif()
