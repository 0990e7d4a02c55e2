# Installs a relocatable pkg-config file for a target: troupe-client.pc for
# troupe_client. The libraries are static, so no dependency is private.
function(troupe_install_pkg_config target)
  troupe_link_closure(own external ${target})
  set(libs "")
  foreach(library IN LISTS own)
    get_target_property(type ${library} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      list(APPEND libs -l${library})
    endif()
  endforeach()
  troupe_dependency_values(external_libs LIBS ${external})
  list(APPEND libs ${external_libs})
  troupe_dependency_values(requires REQUIRES ${external})
  troupe_dependency_values(includes INCLUDE ${external})
  list(REMOVE_ITEM includes ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
  list(TRANSFORM includes PREPEND -I)
  troupe_dependency_values(flags CFLAGS ${external})
  foreach(field libs requires includes flags)
    list(JOIN ${field} " " ${field})
  endforeach()

  cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX OUTPUT_VARIABLE prefix
    BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig)
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_FULL_LIBDIR OUTPUT_VARIABLE libdir
    BASE_DIRECTORY ${CMAKE_INSTALL_PREFIX})
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_FULL_INCLUDEDIR OUTPUT_VARIABLE includedir
    BASE_DIRECTORY ${CMAKE_INSTALL_PREFIX})
  string(REPLACE _ - module ${target})
  set(file ${PROJECT_BINARY_DIR}/packaging/${module}.pc)
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/troupe.pc.in ${file} @ONLY)
  install(FILES ${file} DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endfunction()
