# The Dockerfile builds samples/wallet with this file, against the installed package.
cmake_minimum_required(VERSION 4.4)
project(wallet LANGUAGES CXX)
find_package(troupe REQUIRED)
add_executable(wallet main.cpp)
troupe_protobuf(TARGET wallet)
target_link_libraries(wallet PRIVATE troupe::troupe troupe::allocator)
