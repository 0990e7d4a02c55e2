# Finds CAF 0.17 as Debian and Ubuntu package it (no CMake files of its own).
# Defines the target CAF::core.
find_path(CAF_INCLUDE_DIR caf/config.hpp)
find_library(CAF_CORE_LIBRARY caf_core)
set(CAF_0_17 FALSE)
set(CAF_REFUSAL "troupe needs CAF 0.17, which was not found")
foreach(caf_header config.hpp detail/build_config.hpp) # the second since 1.0
  set(caf_line "")
  if(EXISTS ${CAF_INCLUDE_DIR}/caf/${caf_header})
    file(STRINGS ${CAF_INCLUDE_DIR}/caf/${caf_header} caf_line
         REGEX "#define CAF_VERSION [0-9]+")
  endif()
  if(caf_line MATCHES "CAF_VERSION ([0-9]+)")
    math(EXPR caf_major "${CMAKE_MATCH_1} / 10000")
    math(EXPR caf_minor "${CMAKE_MATCH_1} / 100 % 100")
    math(EXPR caf_patch "${CMAKE_MATCH_1} % 100")
    set(CAF_VERSION ${caf_major}.${caf_minor}.${caf_patch})
    if(caf_major EQUAL 0 AND caf_minor EQUAL 17)
      set(CAF_0_17 TRUE)
    else()
      set(CAF_REFUSAL "troupe needs CAF 0.17, and cannot use CAF ${CAF_VERSION} \
in ${CAF_INCLUDE_DIR}")
    endif()
  endif()
endforeach()
if(TARGET CAF::internal) # the project has found or built a later CAF
  set(CAF_0_17 FALSE)
  set(CAF_REFUSAL "troupe needs CAF 0.17, and cannot share a program with the \
later CAF of this project")
endif()
string(APPEND CAF_REFUSAL
  ": install libcaf-dev, or set CAF_INCLUDE_DIR and CAF_CORE_LIBRARY")
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(CAF
  REQUIRED_VARS CAF_CORE_LIBRARY CAF_INCLUDE_DIR CAF_0_17 VERSION_VAR CAF_VERSION
  REASON_FAILURE_MESSAGE "${CAF_REFUSAL}")
if(CAF_FOUND AND NOT TARGET CAF::core)
  add_library(CAF::core UNKNOWN IMPORTED)
  # CAF 0.17 dereferences a null pointer to an empty tuple when it spawns a function without
  # arguments. GCC's C++ library asserts against that by default in unoptimised builds.
  set_target_properties(CAF::core PROPERTIES
    INTERFACE_COMPILE_DEFINITIONS _GLIBCXX_NO_ASSERTIONS
    IMPORTED_LOCATION ${CAF_CORE_LIBRARY}
    INTERFACE_INCLUDE_DIRECTORIES ${CAF_INCLUDE_DIR})
endif()
