# What `cmake --install` installs. Each component is also a Debian package.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
include(runtime/packaging/link_closure.cmake)
include(runtime/packaging/dependencies.cmake)
include(runtime/packaging/pkg_config.cmake)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME troupectl)
install(TARGETS troupectl)
if(NOT CMAKE_CROSSCOMPILING)
  include(runtime/packaging/troupectl_help.cmake)
endif()

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libtroupe-dev)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
set(headers ${CMAKE_INSTALL_INCLUDEDIR}/troupe)
set(public_libraries troupe troupe_client troupe_testing)
set(top_headers runtime/troupe.hpp runtime/testing.hpp runtime/entity.hpp
  runtime/client.hpp)
if(TARGET troupe_nats)
  list(APPEND public_libraries troupe_nats)
  list(APPEND top_headers runtime/nats/nats.hpp)
  install(FILES runtime/nats/client.hpp DESTINATION ${headers}/nats)
  install(FILES runtime/nats/stream_mirror.hpp DESTINATION ${headers}/runtime/nats)
endif()

troupe_link_closure(own_libraries external_libraries ${public_libraries})
install(TARGETS ${own_libraries} EXPORT troupe
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT troupe NAMESPACE troupe:: FILE troupeTargets.cmake
  DESTINATION ${package})
foreach(library IN LISTS public_libraries)
  troupe_install_pkg_config(${library})
endforeach()

# File by file, because install(DIRECTORY) also creates folders without headers.
file(GLOB_RECURSE nested_headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  cluster/*.hpp actors/*.hpp runtime/*.hpp)
list(FILTER nested_headers EXCLUDE REGEX "^runtime/(cmake|ctl|nats)/")
list(REMOVE_ITEM nested_headers ${top_headers})
foreach(header IN LISTS nested_headers)
  cmake_path(GET header PARENT_PATH folder)
  install(FILES ${header} DESTINATION ${headers}/${folder})
endforeach()
install(FILES ${top_headers} DESTINATION ${headers})
install(DIRECTORY proto ${PROJECT_BINARY_DIR}/generated/troupe/proto
  DESTINATION ${headers}
  FILES_MATCHING PATTERN "*.proto" PATTERN "*.pb.h")

configure_package_config_file(runtime/cmake/troupeConfig.cmake.in
  ${PROJECT_BINARY_DIR}/troupeConfig.cmake INSTALL_DESTINATION ${package})
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake
  COMPATIBILITY SameMinorVersion)
install(FILES ${PROJECT_BINARY_DIR}/troupeConfig.cmake
  ${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake actors/cmake/FindCAF.cmake
  runtime/cmake/protobuf.cmake runtime/cmake/rocksdb.cmake
  DESTINATION ${package})
install(FILES samples/systemd/wallet.service
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libtroupe-dev/examples)

if(PROJECT_IS_TOP_LEVEL)
  include(runtime/packaging/debian.cmake)
endif()
