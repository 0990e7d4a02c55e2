# A program of one's own that brings troupe's sources along. FetchContent with
# GIT_REPOSITORY instead of SOURCE_DIR does the same; so does add_subdirectory.
cmake_minimum_required(VERSION 4.4)
project(hello LANGUAGES CXX)
include(FetchContent)
FetchContent_Declare(troupe SOURCE_DIR ${TROUPE_SOURCE_DIR})
FetchContent_MakeAvailable(troupe)
add_executable(hello main.cpp hello.proto)
protobuf_generate(TARGET hello LANGUAGE cpp)
target_include_directories(hello PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(hello PRIVATE troupe::troupe)
