# The message plane and its peers. What is not installed here is left out:
# test/bench/compare/run names the packages.
find_library(CAF_IO_LIBRARY caf_io)
find_library(GRPC_CPP_LIBRARY grpc++)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin)
find_library(NATS_LIBRARY nats)
find_library(REDIS_LIBRARY hiredis)
find_library(ZEROMQ_LIBRARY zmq)
find_library(NANOMSG_LIBRARY nanomsg)

add_custom_target(bench_compare)
add_library(bench_load STATIC EXCLUDE_FROM_ALL load.cpp)
target_link_libraries(bench_load PUBLIC troupe_options Threads::Threads)
function(troupe_peer name)
  add_executable(bench_compare_${name} EXCLUDE_FROM_ALL ${name}_peer.cpp)
  target_link_libraries(bench_compare_${name} PRIVATE bench_load ${ARGN})
  add_dependencies(bench_compare bench_compare_${name})
endfunction()

set(out ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(schema ${CMAKE_CURRENT_SOURCE_DIR}/envelope.proto)
file(MAKE_DIRECTORY ${out})
add_custom_command(OUTPUT ${out}/envelope.pb.cc ${out}/envelope.pb.h
  COMMAND protobuf::protoc --cpp_out=${out}
          --proto_path=${CMAKE_CURRENT_SOURCE_DIR} ${schema}
  DEPENDS ${schema} VERBATIM)
add_library(bench_envelope STATIC EXCLUDE_FROM_ALL ${out}/envelope.pb.cc)
target_include_directories(bench_envelope SYSTEM PUBLIC ${out})
target_link_libraries(bench_envelope PUBLIC protobuf::libprotobuf)

troupe_peer(troupe bench_envelope troupe_runtime)
if(NOT TROUPE_SANITIZE) # the one row that takes no times
  set_target_properties(bench_compare_troupe PROPERTIES EXCLUDE_FROM_ALL FALSE)
  add_test(NAME compare_reports
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --build ${PROJECT_BINARY_DIR}
            --only idle --idle-partitions 20000 --systems troupe --rounds 1)
  set_tests_properties(compare_reports PROPERTIES
    LABELS chaos TIMEOUT ${time_limit} RUN_SERIAL ON
    PASS_REGULAR_EXPRESSION "idle: KiB . [0-9]")
  long_only(compare_reports)
endif()
troupe_peer(typed troupe::troupe troupe_client)
troupe_peer(entities bench_envelope troupe_entities)
troupe_peer(asio bench_envelope Boost::headers)
troupe_peer(least bench_envelope troupe_payload Boost::headers)
troupe_peer(http Boost::headers)
if(CAF_IO_LIBRARY)
  troupe_peer(caf ${CAF_IO_LIBRARY} CAF::core)
endif()
foreach(peer nats redis zeromq nanomsg)
  string(TOUPPER ${peer} library)
  if(${library}_LIBRARY)
    troupe_peer(${peer} ${${library}_LIBRARY})
  endif()
endforeach()
if(GRPC_CPP_LIBRARY AND GRPC_CPP_PLUGIN)
  add_custom_command(OUTPUT ${out}/envelope.grpc.pb.cc
    COMMAND protobuf::protoc --grpc_out=${out}
            --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN}
            --proto_path=${CMAKE_CURRENT_SOURCE_DIR} ${schema}
    DEPENDS ${schema} ${out}/envelope.pb.h VERBATIM)
  troupe_peer(grpc bench_envelope ${GRPC_CPP_LIBRARY} grpc gpr
              absl_synchronization)
  target_compile_options(bench_compare_grpc PRIVATE -Wno-cpp) # abseil includes <ciso646>
  target_sources(bench_compare_grpc PRIVATE ${out}/envelope.grpc.pb.cc)
endif()
