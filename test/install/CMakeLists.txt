# All that a program of one's own needs, hello.proto and main.cpp beside it; and
# a test of its own.
cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)
find_package(troupe 0.1 REQUIRED COMPONENTS testing)
add_executable(hello main.cpp hello.proto)
protobuf_generate(TARGET hello LANGUAGE cpp)
target_include_directories(hello PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(hello PRIVATE troupe::troupe)

enable_testing()
add_executable(cart_test cart/main.cpp cart/cart.cpp cart/cart.proto)
protobuf_generate(TARGET cart_test LANGUAGE cpp)
target_include_directories(cart_test PRIVATE
  ${CMAKE_CURRENT_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/cart)
target_link_libraries(cart_test PRIVATE troupe::testing)
add_test(NAME cart COMMAND cart_test)
