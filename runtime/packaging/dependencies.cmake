# What each external library is called outside CMake.

# troupe_dependency(link_item [REQUIRES module] [LIBS flag...] [INCLUDE dir...]
#                   [CFLAGS flag...] [DEBIAN package...])
function(troupe_dependency name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "REQUIRES;LIBS;INCLUDE;CFLAGS;DEBIAN")
  set_property(GLOBAL APPEND PROPERTY troupe_dependencies ${name})
  foreach(field REQUIRES LIBS INCLUDE CFLAGS DEBIAN)
    set_property(GLOBAL PROPERTY troupe_${field}_${name} ${arg_${field}})
  endforeach()
endfunction()

# troupe_dependency_values(out field link_item...): one field of all the items.
function(troupe_dependency_values out field)
  get_property(known GLOBAL PROPERTY troupe_dependencies)
  set(values "")
  foreach(name IN LISTS ARGN)
    if(NOT name IN_LIST known)
      message(FATAL_ERROR "An installed library links ${name}: add it to "
        "${CMAKE_CURRENT_FUNCTION_LIST_FILE} and troupeConfig.cmake.in")
    endif()
    get_property(value GLOBAL PROPERTY troupe_${field}_${name})
    list(APPEND values ${value})
  endforeach()
  list(REMOVE_DUPLICATES values)
  set(${out} "${values}" PARENT_SCOPE)
endfunction()

troupe_dependency(Threads::Threads LIBS -pthread DEBIAN "libc6-dev | libc-dev")
troupe_dependency(Boost::headers INCLUDE ${Boost_INCLUDE_DIRS}
  DEBIAN "libboost-dev (>= 1.74)")
get_property(caf_flags TARGET CAF::core PROPERTY INTERFACE_COMPILE_DEFINITIONS)
list(TRANSFORM caf_flags PREPEND -D)
troupe_dependency(CAF::core LIBS ${CAF_CORE_LIBRARY} INCLUDE ${CAF_INCLUDE_DIR}
  CFLAGS ${caf_flags}
  DEBIAN "libcaf-dev (>= 0.17)" "libcaf-dev (<< 0.18)")
troupe_dependency(${ISAL_LIBRARY} LIBS ${ISAL_LIBRARY} DEBIAN libisal-dev)
troupe_dependency(OpenSSL::SSL REQUIRES openssl DEBIAN "libssl-dev (>= 3.0)")
troupe_dependency(ZLIB::ZLIB REQUIRES zlib DEBIAN zlib1g-dev)
troupe_dependency(nlohmann_json::nlohmann_json REQUIRES nlohmann_json
  DEBIAN nlohmann-json3-dev)
troupe_dependency(protobuf::libprotobuf REQUIRES protobuf
  DEBIAN "libprotobuf-dev (>= 3.21)" protobuf-compiler)
troupe_dependency(spdlog::spdlog REQUIRES spdlog DEBIAN libspdlog-dev)
troupe_dependency(tomlplusplus::tomlplusplus REQUIRES tomlplusplus
  DEBIAN libtomlplusplus-dev)
get_target_property(rocksdb_flags troupe::rocksdb INTERFACE_LINK_LIBRARIES)
troupe_dependency(troupe::rocksdb LIBS ${rocksdb_flags}
  DEBIAN "librocksdb-dev (>= 7.8)")
if(TARGET troupe_nats)
  troupe_dependency(${NATS_LIBRARY} LIBS ${NATS_LIBRARY} DEBIAN libnats-dev)
endif()
if(TARGET troupe_postgres)
  troupe_dependency(${TROUPE_LIBPQ} LIBS ${TROUPE_LIBPQ} DEBIAN "libpq-dev (>= 14)")
endif()
