# The schemas. Imports and headers are rooted: troupe/proto/raft.proto,
# <troupe/proto/raft.pb.h>.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
set(out ${PROJECT_BINARY_DIR}/generated)
set(generated)
foreach(schema ${schemas})
  get_filename_component(name ${schema} NAME_WE)
  set(files ${out}/troupe/proto/${name}.pb.cc ${out}/troupe/proto/${name}.pb.h)
  file(MAKE_DIRECTORY ${out}/troupe/proto)
  file(STRINGS ${schema} imports REGEX "^import \"troupe/")
  list(TRANSFORM imports REPLACE "^import \"([^\"]+).*" "${TROUPE_INCLUDE}/\\1")
  add_custom_command(OUTPUT ${files}
    COMMAND protobuf::protoc --proto_path=${TROUPE_INCLUDE} --cpp_out=${out}
            ${TROUPE_INCLUDE}/troupe/proto/${name}.proto
    DEPENDS ${schema} ${imports} VERBATIM)
  list(APPEND generated ${files})
endforeach()
add_library(troupe_proto STATIC ${generated})
set_target_properties(troupe_proto PROPERTIES UNITY_BUILD OFF)
target_include_directories(troupe_proto SYSTEM PUBLIC
  $<BUILD_INTERFACE:${out}> $<INSTALL_INTERFACE:include>)
target_link_libraries(troupe_proto PUBLIC troupe_options protobuf::libprotobuf)
