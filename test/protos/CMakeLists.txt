# Schemas that only tests use, as <test/protos/name.pb.h>.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
get_filename_component(root ${CMAKE_CURRENT_SOURCE_DIR}/../.. ABSOLUTE)
set(out ${PROJECT_BINARY_DIR}/generated)
set(generated)
file(MAKE_DIRECTORY ${out}/test/protos)
foreach(schema ${schemas})
  get_filename_component(name ${schema} NAME_WE)
  set(files ${out}/test/protos/${name}.pb.cc ${out}/test/protos/${name}.pb.h)
  add_custom_command(OUTPUT ${files}
    COMMAND protobuf::protoc --proto_path=${root} --cpp_out=${out} ${schema}
    DEPENDS ${schema} VERBATIM)
  list(APPEND generated ${files})
endforeach()
add_library(troupe_test_protos STATIC ${generated})
set_target_properties(troupe_test_protos PROPERTIES UNITY_BUILD OFF)
target_include_directories(troupe_test_protos SYSTEM PUBLIC ${out})
target_link_libraries(troupe_test_protos PUBLIC
  troupe_options protobuf::libprotobuf)
