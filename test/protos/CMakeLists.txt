# Schemas that only tests use, as <test/protos/name.pb.h>.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
add_library(troupe_test_protos STATIC)
troupe_protobuf(TARGET troupe_test_protos ROOT ${PROJECT_SOURCE_DIR} FILES ${schemas})
target_link_libraries(troupe_test_protos PUBLIC troupe_options troupe_proto)
