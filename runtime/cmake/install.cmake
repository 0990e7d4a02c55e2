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

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
set(headers ${CMAKE_INSTALL_INCLUDEDIR}/troupe)

# File by file, because install(DIRECTORY) also creates folders without headers.
function(troupe_install_headers)
  foreach(header IN LISTS ARGN)
    cmake_path(GET header PARENT_PATH folder)
    install(FILES ${header} DESTINATION ${headers}/${folder})
  endforeach()
endfunction()

function(troupe_install_libraries export)
  install(TARGETS ${ARGN} EXPORT ${export}
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
  install(EXPORT ${export} NAMESPACE troupe:: FILE ${export}Targets.cmake
    DESTINATION ${package})
endfunction()

set(top_headers runtime/troupe.hpp runtime/testing.hpp)
file(GLOB_RECURSE node_headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  cluster/*.hpp actors/*.hpp runtime/*.hpp)
list(FILTER node_headers EXCLUDE REGEX "^runtime/(cmake/|ctl/|nats/|postgres/|client.hpp|entity.hpp)")
list(REMOVE_ITEM node_headers ${top_headers})
set(client_headers ${node_headers})
set(for_clients "^(cluster/|actors/(protobuf/|payload/packed_state)|runtime/(call/|client/|entity/|socket/|tls/|program.hpp))")
list(FILTER client_headers INCLUDE REGEX ${for_clients})
list(FILTER node_headers EXCLUDE REGEX ${for_clients})

# The client needs neither CAF nor RocksDB.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libtroupe-client-dev)
troupe_link_closure(client_libraries client_dependencies troupe_client)
troupe_install_libraries(troupeClient ${client_libraries})
troupe_install_pkg_config(troupe_client)
troupe_install_headers(${client_headers})
install(FILES runtime/client.hpp runtime/entity.hpp DESTINATION ${headers})
install(DIRECTORY proto ${PROJECT_BINARY_DIR}/generated/troupe/proto
  DESTINATION ${headers}
  FILES_MATCHING PATTERN "*.proto" PATTERN "*.pb.h")
configure_package_config_file(runtime/cmake/troupeConfig.cmake.in
  ${PROJECT_BINARY_DIR}/troupeConfig.cmake INSTALL_DESTINATION ${package}
  PATH_VARS CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake
  COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/troupeConfig.cmake
  ${PROJECT_BINARY_DIR}/troupeConfigVersion.cmake runtime/cmake/protobuf.cmake
  DESTINATION ${package})

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libtroupe-dev)
set(public_libraries troupe troupe_testing)
if(TARGET troupe_nats)
  list(APPEND public_libraries troupe_nats)
  list(APPEND top_headers runtime/nats/nats.hpp)
  install(FILES runtime/nats/client.hpp DESTINATION ${headers}/nats)
  install(FILES runtime/nats/stream_mirror.hpp DESTINATION ${headers}/runtime/nats)
endif()
if(TARGET troupe_postgres)
  list(APPEND public_libraries troupe_postgres)
  list(APPEND top_headers runtime/postgres/postgres.hpp)
  list(APPEND node_headers runtime/postgres/table_mirror.hpp)
endif()
troupe_link_closure(node_libraries node_dependencies ${public_libraries})
list(REMOVE_ITEM node_libraries ${client_libraries})
troupe_install_libraries(troupe ${node_libraries})
foreach(library IN LISTS public_libraries)
  troupe_install_pkg_config(${library})
endforeach()
troupe_install_headers(${node_headers})
install(FILES ${top_headers} DESTINATION ${headers})
install(FILES actors/cmake/FindCAF.cmake runtime/cmake/allocator.cmake
  runtime/cmake/rocksdb.cmake DESTINATION ${package})
install(FILES samples/systemd/wallet.service
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libtroupe-dev/examples)

if(PROJECT_IS_TOP_LEVEL)
  include(runtime/packaging/debian.cmake)
endif()
