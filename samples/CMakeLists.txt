# Each sample is a program that a newcomer copies; its .proto is beside it.
add_compile_options(${TROUPE_COLD_CODE})
# jemalloc hangs under libfaketime, which tests may preload where it is installed.
file(GLOB faketime /usr/lib/*/faketime/libfaketimeMT.so.1)
if(NOT TROUPE_SANITIZE AND NOT (TROUPE_BUILD_TESTS AND faketime))
  set(allocator troupe::allocator)
endif()
# troupe_sample(name [libraries]), troupe_runtime if none are named.
function(troupe_sample name)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cpp)
  add_executable(${name} ${sources})
  file(GLOB schemas ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.proto)
  if(schemas)
    troupe_protobuf(TARGET ${name} ROOT ${name})
  endif()
  set(libraries ${ARGN})
  if(NOT libraries)
    set(libraries troupe_runtime)
  endif()
  target_link_libraries(${name} PRIVATE ${libraries} ${allocator})
endfunction()

# The sample's test/main.cpp runs the named sources in a simulated cluster.
function(troupe_sample_test name)
  list(TRANSFORM ARGN PREPEND ${name}/)
  add_executable(${name}_test ${name}/test/main.cpp ${ARGN})
  troupe_protobuf(TARGET ${name}_test ROOT ${name})
  target_link_libraries(${name}_test PRIVATE troupe_testing)
endfunction()

troupe_sample(hello)
troupe_sample(counter)
target_link_libraries(counter PRIVATE CLI11::CLI11)
troupe_sample_test(counter counter.cpp)

troupe_sample(wallet troupe_entities)
troupe_sample(tickets troupe_entities)
troupe_sample_test(tickets provider.cpp)
troupe_sample(shop troupe_entities)
troupe_sample_test(shop shop.cpp)
troupe_sample(exchange troupe_entities)
troupe_sample_test(exchange exchange.cpp order_book.cpp)

troupe_sample(rooms)
troupe_sample_test(rooms)

# Not a program but a test: of an actor, in a simulated cluster.
troupe_sample(testing troupe_testing)

# Writes to a PostgreSQL, and is built where libpq-dev is there.
find_package(PostgreSQL QUIET)
if(PostgreSQL_FOUND)
  troupe_sample(fencing troupe_runtime CLI11::CLI11 PostgreSQL::PostgreSQL)
endif()
if(TARGET troupe_postgres)
  target_link_libraries(shop PRIVATE troupe_postgres)
  target_compile_definitions(shop PRIVATE SHOP_HAS_POSTGRESQL)
endif()

# Gets its messages from NATS, and is built where libnats-dev is there.
if(TARGET troupe_nats)
  troupe_sample(orders troupe_nats)
  add_executable(orders_publish orders/publish/main.cpp)
  troupe_protobuf(TARGET orders_publish ROOT orders)
  target_link_libraries(orders_publish PRIVATE CLI11::CLI11 ${NATS_LIBRARY})
  add_dependencies(orders orders_publish) # `run` needs both
endif()
troupe_sample_test(orders customers.cpp)

troupe_sample(replicated_kv troupe_group troupe_http CLI11::CLI11)
troupe_sample(election troupe_group troupe_runtime CLI11::CLI11)
