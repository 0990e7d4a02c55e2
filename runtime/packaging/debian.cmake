# Configures cpack to make one Debian package of each install component.
set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
  GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
# dpkg requires a maintainer. build-packages substitutes DEBEMAIL if that is set.
set(CPACK_PACKAGE_CONTACT "troupe <packages@troupe.invalid>")

# Static C++ libraries only work on the distribution release that built them.
cmake_host_system_information(RESULT system QUERY DISTRIB_INFO)
string(REGEX REPLACE "[^a-z0-9.]" "" release "${system_ID}${system_VERSION_ID}")
set(CPACK_DEBIAN_PACKAGE_VERSION ${PROJECT_VERSION}+${release})

set(CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_NAME libtroupe-dev)
set(CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBTROUPE-DEV_DESCRIPTION
"troupe is a C++20 library for stateful services that run on a cluster.
This package contains the static libraries, headers and protobuf schemas,
files for CMake and pkg-config, and an example systemd unit.")
troupe_dependency_values(depends DEBIAN ${external_libraries})
list(SORT depends)
list(JOIN depends ", " CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_DEPENDS)
set(CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_RECOMMENDS
  "cmake, g++ | c++-compiler, make, pkgconf, troupectl")
set(CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_SUGGESTS libjemalloc-dev)

set(CPACK_DEBIAN_TROUPECTL_PACKAGE_NAME troupectl)
set(CPACK_DEBIAN_TROUPECTL_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_TROUPECTL_DESCRIPTION
"troupectl inspects and administers a troupe cluster through its HTTP API.
It checks health, drains nodes, moves partitions, sends messages, takes
backups and creates certificates.")
set(CPACK_DEBIAN_TROUPECTL_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_TROUPECTL_PACKAGE_SUGGESTS bash-completion)

include(CPack)
