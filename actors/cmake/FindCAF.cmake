# Finds CAF 0.17 as Debian and Ubuntu package it (no CMake files of its own).
# Defines the target CAF::core.
find_path(CAF_INCLUDE_DIR caf/config.hpp)
find_library(CAF_CORE_LIBRARY caf_core)
if(CAF_INCLUDE_DIR)
  file(STRINGS ${CAF_INCLUDE_DIR}/caf/config.hpp line
       REGEX "#define CAF_VERSION [0-9]+")
  string(REGEX REPLACE ".*CAF_VERSION ([0-9]+).*" "\\1" raw "${line}")
  math(EXPR major "${raw} / 10000")
  math(EXPR minor "${raw} / 100 % 100")
  math(EXPR patch "${raw} % 100")
  set(CAF_VERSION ${major}.${minor}.${patch})
  if(major EQUAL 0 AND minor EQUAL 17)
    set(CAF_0_17 TRUE)
  else()
    set(CAF_0_17 FALSE)
  endif()
endif()
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(CAF
  REQUIRED_VARS CAF_CORE_LIBRARY CAF_INCLUDE_DIR CAF_0_17 VERSION_VAR CAF_VERSION
  REASON_FAILURE_MESSAGE "troupe needs CAF 0.17, and no later one: install \
libcaf-dev, or set CAF_INCLUDE_DIR and CAF_CORE_LIBRARY")
if(CAF_FOUND AND NOT TARGET CAF::core)
  add_library(CAF::core UNKNOWN IMPORTED)
  set_target_properties(CAF::core PROPERTIES
    IMPORTED_LOCATION ${CAF_CORE_LIBRARY}
    INTERFACE_INCLUDE_DIRECTORIES ${CAF_INCLUDE_DIR})
endif()
