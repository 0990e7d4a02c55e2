# Finds what the build needs, and names all that is missing at once.
set(troupe_missing "")
macro(troupe_require)
  cmake_parse_arguments(needed "" "NAME" "IF" ${ARGN})
  if(NOT (${needed_IF}))
    string(APPEND troupe_missing "\n  ${needed_NAME}")
  endif()
endmacro()
macro(troupe_require_package name package)
  find_package(${package} ${ARGN} QUIET)
  troupe_require(NAME "${name}" IF ${package}_FOUND)
endmacro()

include(CheckSourceCompiles)
check_source_compiles(CXX [[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}
]] TROUPE_HAS_GCC_16)
troupe_require(NAME "the C++ library of GCC 16 or newer" IF TROUPE_HAS_GCC_16)

list(PREPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/actors/cmake)
find_package(Threads REQUIRED)
find_package(CAF QUIET)
troupe_require(NAME "${CAF_REFUSAL}" IF CAF_FOUND)
include(${CMAKE_CURRENT_LIST_DIR}/protobuf.cmake)
troupe_require(NAME "protobuf 3.21 or newer, with protoc"
  IF TARGET protobuf::libprotobuf AND TARGET protobuf::protoc)
include(${CMAKE_CURRENT_LIST_DIR}/rocksdb.cmake)
troupe_require(NAME "RocksDB 7.8 or newer" IF TARGET troupe::rocksdb)
find_path(XXHASH_INCLUDE_DIR xxhash.h)
troupe_require(NAME xxHash IF XXHASH_INCLUDE_DIR)
troupe_require_package("OpenSSL 3.0 or newer" OpenSSL 3.0)
troupe_require_package("Boost 1.74 or newer" Boost 1.74 CONFIG)
troupe_require_package("libcurl 7.87 or newer" CURL 7.87) # only for troupectl
troupe_require_package(zlib ZLIB)
troupe_require_package(spdlog spdlog)
troupe_require_package("nlohmann/json" nlohmann_json)
troupe_require_package(CLI11 CLI11)
troupe_require_package("toml++" tomlplusplus)
if(TROUPE_BUILD_TESTS)
  troupe_require_package("Catch2, for the tests" Catch2)
endif()
if(troupe_missing)
  message(FATAL_ERROR "These libraries or their headers are missing:${troupe_missing}")
endif()
include(${CMAKE_CURRENT_LIST_DIR}/allocator.cmake)
