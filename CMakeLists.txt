cmake_minimum_required(VERSION 4.4)
project(troupe VERSION 0.3.0 LANGUAGES CXX
        DESCRIPTION "Cluster sharding for CAF actors")

option(TROUPE_BUILD_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(TROUPE_BUILD_SAMPLES "Build the samples" ${PROJECT_IS_TOP_LEVEL})
option(TROUPE_INSTALL "Install with cmake --install" ${PROJECT_IS_TOP_LEVEL})
option(TROUPE_WERROR "Treat warnings as errors" OFF)
option(TROUPE_PRECOMPILE "Precompile common headers, with clang" OFF)
option(TROUPE_LONG_TESTS "Register the long tier of tests" OFF)
option(TROUPE_FUZZ "Build the fuzzers, with clang" OFF)
set(TROUPE_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize=")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# Within a project of a user's (add_subdirectory, FetchContent) such choices are
# the user's, and what is found here must be seen there.
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
  endif()
else()
  set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)
endif()
# Most of the time goes into headers: the sources of a folder are compiled as one,
# which takes a third of it. Names without linkage are a folder's, therefore.
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 30)
endif()
if(BUILD_SHARED_LIBS) # troupe's own stay static, and go into one of those
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
endif()
find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER AND NOT TROUPE_PRECOMPILE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

include(runtime/cmake/requirements.cmake)

# One place for flags; every target links it.
add_library(troupe_options INTERFACE)
target_compile_features(troupe_options INTERFACE cxx_std_23)
# A C++ library that was configured for an old glibc, as conda-forge's is, times the waits of
# condition variables by the wall clock. A clock that is set back would then stop the timers.
# Users' files need the definition too, because the linker may keep their copy of a wait.
target_compile_definitions(troupe_options INTERFACE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
if(PROJECT_IS_TOP_LEVEL)
  target_compile_options(troupe_options INTERFACE
    $<BUILD_INTERFACE:-Wall -Wextra -Wpedantic>)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    # The macros of CAF and Catch2 use __COUNTER__.
    target_compile_options(troupe_options INTERFACE $<BUILD_INTERFACE:-Wno-c2y-extensions
      --warning-suppression-mappings=${PROJECT_SOURCE_DIR}/runtime/cmake/clang_warnings.txt>)
  endif()
endif()
# Clang 22 rejects how fmt 10, which spdlog uses on Debian 13, checks format strings.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND fmt_VERSION MATCHES "^10[.]")
  target_compile_definitions(troupe_options INTERFACE FMT_CONSTEVAL=)
endif()
if(TROUPE_WERROR)
  target_compile_options(troupe_options INTERFACE $<BUILD_INTERFACE:-Werror>)
endif()
if(TROUPE_SANITIZE)
  if(TROUPE_SANITIZE MATCHES thread)
    add_compile_options(-Wno-tsan) # fences in Asio, which g++ warns about
    # With it protobuf's maps have another layout than in its library. The
    # standard library is still to know.
    add_compile_options(-U__SANITIZE_THREAD__ -D_GLIBCXX_TSAN=1)
  endif()
  add_compile_options(-fsanitize=${TROUPE_SANITIZE} -fno-omit-frame-pointer)
  # CAF casts the heads of its queues.
  add_compile_options($<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=vptr>)
  add_link_options(-fsanitize=${TROUPE_SANITIZE})
  # As shared libraries they have a log_path each, of which only one is obeyed.
  add_link_options($<$<CXX_COMPILER_ID:GNU>:-static-libasan>
                   $<$<CXX_COMPILER_ID:GNU>:-static-libubsan>)
endif()

# Headers are included as <troupe/folder/file.hpp> here and when installed: the
# links below make the source tree look like the installed one.
set(TROUPE_INCLUDE ${PROJECT_BINARY_DIR}/include)
set_property(GLOBAL PROPERTY TROUPE_SCHEMA_ROOT ${TROUPE_INCLUDE})
file(MAKE_DIRECTORY ${TROUPE_INCLUDE}/troupe)
foreach(path proto cluster actors runtime runtime/nats runtime/entity.hpp runtime/client.hpp
        runtime/troupe.hpp runtime/testing.hpp runtime/nats/nats.hpp
        runtime/postgres/postgres.hpp)
  cmake_path(GET path FILENAME name)
  file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${path}
       ${TROUPE_INCLUDE}/troupe/${name} SYMBOLIC)
endforeach()
include_directories(BEFORE $<BUILD_INTERFACE:${TROUPE_INCLUDE}>)

# For a library that each message passes. It calls CAF and the C library dozens
# of times. And GCC clears small structs by `rep stos`, which takes longer to
# begin than a few stores take.
function(troupe_tune name)
  target_compile_options(${name} PRIVATE -fno-plt)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    target_compile_options(${name} PRIVATE
      $<$<CXX_COMPILER_ID:GNU>:-mstringop-strategy=libcall>)
  endif()
endfunction()

# The optimisation of samples, tests and troupectl, whose speed matters little.
set(TROUPE_COLD_CODE)
if(CMAKE_BUILD_TYPE MATCHES "^Rel" AND NOT TROUPE_SANITIZE)
  set(TROUPE_COLD_CODE -O1)
endif()

# troupe_library(name [deps...]): a static library of the folder's own sources.
function(troupe_library name)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC
    $<BUILD_INTERFACE:${TROUPE_INCLUDE}> $<INSTALL_INTERFACE:include>)
  target_link_libraries(${name} PUBLIC troupe_options ${ARGN})
endfunction()

# Adds the sources in these folders and their subfolders.
function(troupe_sources target)
  list(TRANSFORM ARGN APPEND /*.cpp)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
  target_sources(${target} PRIVATE ${sources})
endfunction()

add_subdirectory(proto)
add_subdirectory(cluster)
add_subdirectory(actors)
add_subdirectory(runtime)

# The one target that a user links.
add_library(troupe INTERFACE)
add_library(troupe::troupe ALIAS troupe)
target_link_libraries(troupe INTERFACE troupe_entities troupe_runtime troupe_group)
if(TROUPE_INSTALL)
  include(runtime/cmake/install.cmake)
endif()
if(TROUPE_BUILD_SAMPLES)
  add_subdirectory(samples)
endif()
if(TROUPE_BUILD_TESTS)
  enable_testing()
  add_subdirectory(test)
endif()
if(TROUPE_PRECOMPILE)
  include(runtime/cmake/precompile.cmake)
endif()
