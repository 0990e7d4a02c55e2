# Programs that measure. Built only when asked for: ninja bench
if(TROUPE_COLD_CODE)
  add_compile_options(-O3)
endif()
add_custom_target(bench)
function(troupe_bench name source)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(bench_${name} PRIVATE ${ARGN})
  add_dependencies(bench bench_${name})
endfunction()

troupe_bench(link link_bench.cpp troupe_link)
troupe_bench(link_delay link_delay_bench.cpp troupe_link)
troupe_bench(handshake handshake_bench.cpp troupe_link)
troupe_bench(relay relay.cpp Boost::headers Threads::Threads)
troupe_bench(log log_bench.cpp troupe_log)
troupe_bench(bare_copies bare_copies_bench.cpp Threads::Threads)
troupe_bench(least_copies least_copies_bench.cpp troupe_payload troupe_log
             troupe_test_protos)
troupe_bench(payload payload_bench.cpp troupe_actors troupe_test_protos)
troupe_bench(timeout timeout_bench.cpp troupe_actors)
troupe_bench(nodes nodes_bench.cpp troupe_cluster)
target_include_directories(bench_nodes PRIVATE ${PROJECT_SOURCE_DIR})
troupe_bench(regions regions_bench.cpp troupe_runtime)
foreach(name durable failover)
  troupe_bench(${name} ${name}_bench.cpp troupe_runtime troupe_test_protos
               nlohmann_json::nlohmann_json Boost::headers)
  target_sources(bench_${name} PRIVATE ../chaos/harness/http_client.cpp)
  target_include_directories(bench_${name} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()
find_program(NATS_SERVER nats-server)
if(TARGET troupe_nats AND NATS_SERVER)
  troupe_bench(feed feed_bench.cpp troupe_nats troupe_test_protos
               Boost::headers ${NATS_LIBRARY})
  target_sources(bench_feed PRIVATE ../chaos/harness/process.cpp
                                    ../chaos/harness/waiting.cpp)
  target_compile_definitions(bench_feed PRIVATE NATS_SERVER="${NATS_SERVER}")
  target_include_directories(bench_feed PRIVATE ${PROJECT_SOURCE_DIR})
endif()
troupe_bench(planner planner_bench.cpp troupe_placement)
troupe_bench(raft_core raft_core_bench.cpp troupe_raft)
troupe_bench(raft_group raft_group_bench.cpp troupe_group)

# Sends to nodes of the sample `counter`.
troupe_bench(cluster_load cluster_load.cpp troupe_runtime CLI11::CLI11
             nlohmann_json::nlohmann_json)
troupe_protobuf(TARGET bench_cluster_load ROOT ${PROJECT_SOURCE_DIR}/samples/counter)

# Part of every build, because the linter needs the generated header.
add_library(bench_isolation_protos STATIC)
troupe_protobuf(TARGET bench_isolation_protos ROOT isolation)
troupe_bench(isolation isolation/main.cpp bench_isolation_protos troupe_entities
             troupe::client)
add_dependencies(bench_isolation troupectl)

add_subdirectory(compare)
troupe_bench(entities entities_bench.cpp troupe_entities bench_load bench_envelope)
target_include_directories(bench_entities PRIVATE ${PROJECT_SOURCE_DIR})
foreach(name asks observer)
  troupe_bench(${name} ${name}_bench.cpp troupe_runtime bench_load bench_envelope)
  target_include_directories(bench_${name} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()
troupe_bench(waiting waiting_bench.cpp troupe_entities troupe::client bench_load
             troupe_test_protos nlohmann_json::nlohmann_json Boost::headers)
target_sources(bench_waiting PRIVATE ../chaos/harness/http_client.cpp)
target_include_directories(bench_waiting PRIVATE ${PROJECT_SOURCE_DIR})
troupe_bench(state state_bench.cpp troupe_runtime bench_load troupe_test_protos
             nlohmann_json::nlohmann_json Boost::headers)
target_sources(bench_state PRIVATE ../chaos/harness/http_client.cpp)
target_include_directories(bench_state PRIVATE ${PROJECT_SOURCE_DIR})
foreach(name catalog jobs)
  troupe_bench(${name} ${name}_bench.cpp troupe_entities bench_load troupe_test_protos)
  target_include_directories(bench_${name} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()

# Part of every build, because the linter needs the generated header.
add_library(bench_order_book STATIC ${PROJECT_SOURCE_DIR}/samples/exchange/order_book.cpp)
troupe_protobuf(TARGET bench_order_book ROOT ${PROJECT_SOURCE_DIR}/samples/exchange)
troupe_bench(objects objects_bench.cpp bench_order_book troupe_entities bench_load)
target_include_directories(bench_objects PRIVATE ${PROJECT_SOURCE_DIR})

# Part of every build, because the linter needs the generated header.
add_library(bench_topics_protos STATIC)
troupe_protobuf(TARGET bench_topics_protos ROOT topics)
# The package redis-server would start a service. This is its program by another name.
find_program(REDIS_CHECK redis-check-rdb)
if(NATS_SERVER AND NATS_LIBRARY AND REDIS_CHECK AND REDIS_LIBRARY)
  set(REDIS_SERVER ${CMAKE_CURRENT_BINARY_DIR}/redis-server)
  file(CREATE_LINK ${REDIS_CHECK} ${REDIS_SERVER} SYMBOLIC)
  troupe_bench(topics topics/main.cpp bench_topics_protos troupe_runtime bench_load
               nlohmann_json::nlohmann_json Boost::headers ${NATS_LIBRARY} ${REDIS_LIBRARY})
  target_sources(bench_topics PRIVATE topics/peers.cpp ../chaos/harness/http_client.cpp
                 ../chaos/harness/process.cpp ../chaos/harness/waiting.cpp)
  target_compile_definitions(bench_topics PRIVATE NATS_SERVER="${NATS_SERVER}"
                             REDIS_SERVER="${REDIS_SERVER}")
  target_include_directories(bench_topics PRIVATE ${PROJECT_SOURCE_DIR})
endif()
