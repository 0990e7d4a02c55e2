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

# troupe_library_package(name description link_item...)
function(troupe_library_package name description)
  string(TOUPPER CPACK_DEBIAN_${name} prefix)
  troupe_dependency_values(depends DEBIAN ${ARGN})
  list(SORT depends)
  list(JOIN depends ", " depends)
  set(${prefix}_PACKAGE_NAME ${name} PARENT_SCOPE)
  set(${prefix}_PACKAGE_SECTION libdevel PARENT_SCOPE)
  set(${prefix}_DESCRIPTION
    "troupe is a C++ library for stateful services that run on a cluster.\n${description}"
    PARENT_SCOPE)
  set(${prefix}_PACKAGE_DEPENDS "${depends}" PARENT_SCOPE)
  set(${prefix}_PACKAGE_RECOMMENDS "make, pkgconf, troupectl"
    PARENT_SCOPE)
endfunction()

troupe_library_package(libtroupe-client-dev
"This package contains the client for programs outside the cluster: static
libraries, headers, protobuf schemas, and files for CMake and pkg-config."
  ${client_dependencies})
# Earlier releases of libtroupe-dev contain its files.
set(CPACK_DEBIAN_LIBTROUPE-CLIENT-DEV_PACKAGE_REPLACES libtroupe-dev)

troupe_library_package(libtroupe-dev
"This package contains the static libraries and headers for nodes, and an
example systemd unit."
  ${node_dependencies})
string(APPEND CPACK_DEBIAN_LIBTROUPE-DEV_PACKAGE_DEPENDS
  ", libtroupe-client-dev (= ${CPACK_DEBIAN_PACKAGE_VERSION})")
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
