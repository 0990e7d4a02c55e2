# Programs outside the cluster: the C++ and Python clients, watches and schemas.
add_library(client_tally STATIC)
troupe_protobuf(TARGET client_tally)
add_executable(client_node node/main.cpp)
target_link_libraries(client_node PRIVATE client_tally troupe_entities)
add_executable(client_caller caller/main.cpp)
target_link_libraries(client_caller PRIVATE client_tally troupe::client)
add_dependencies(client_node troupectl)

foreach(script transcripts calls protocol access http faults tracing generated network proxy
               subscriptions)
  add_cluster_test(clients_${script} ${script}_test.py)
endforeach()
long_only(clients_network) # needs namespaces
long_only(clients_proxy) # needs nginx, and waits for its timeout
long_only(clients_generated) # installs tools from npm
if(TROUPE_BUILD_SAMPLES)
  foreach(script package shop transactions)
    add_cluster_test(clients_${script} ${script}_test.py)
    long_only(clients_${script})
  endforeach()
endif()
if(TROUPE_BUILD_SAMPLES AND TARGET troupe_postgres)
  set(shop ${PROJECT_SOURCE_DIR}/samples/shop)
  add_executable(shop_with_released_mirror released_mirror/main.cpp ${shop}/shop.cpp)
  troupe_protobuf(TARGET shop_with_released_mirror ROOT ${shop})
  target_include_directories(shop_with_released_mirror PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(shop_with_released_mirror PRIVATE troupe_entities ${TROUPE_LIBPQ})
  target_include_directories(shop_with_released_mirror SYSTEM PRIVATE
    $<TARGET_PROPERTY:troupe_postgres,INCLUDE_DIRECTORIES>)
endif()
set_tests_properties(clients_transcripts PROPERTIES LABELS transcript)
