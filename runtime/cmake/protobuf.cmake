# Finds protobuf, for troupe's build and for projects that use troupe.
#
# Protobuf's own package files come first, because only they link abseil. Debian's
# protobuf has none, and is found by CMake's module.
if(NOT TARGET protobuf::libprotobuf)
  set(protobuf_MODULE_COMPATIBLE ON CACHE BOOL "Also define the module's names")
  find_package(Protobuf CONFIG QUIET)
  if(NOT Protobuf_FOUND)
    find_package(Protobuf MODULE)
  endif()
endif()

# troupe_protobuf(TARGET name [ROOT directory] [FILES schema...])
#
# Compiles schemas into a target. ROOT is the base of imports and of the generated
# headers: ROOT/shop/cart.proto becomes "shop/cart.pb.h". It defaults to the current
# source directory. FILES defaults to every .proto file directly in ROOT. A schema
# may also import "troupe/proto/address.proto".
function(troupe_protobuf)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "TARGET;ROOT" FILES)
  list(APPEND arg_FILES ${arg_UNPARSED_ARGUMENTS})
  if(NOT arg_TARGET) # the short form: troupe_protobuf(name [schema...])
    list(POP_FRONT arg_UNPARSED_ARGUMENTS arg_TARGET)
    list(REMOVE_ITEM arg_FILES "${arg_TARGET}")
  endif()
  if(NOT TARGET "${arg_TARGET}")
    message(FATAL_ERROR "troupe_protobuf: '${arg_TARGET}' is not a target")
  endif()
  get_filename_component(root "${arg_ROOT}" ABSOLUTE)
  if(NOT arg_FILES)
    file(GLOB arg_FILES CONFIGURE_DEPENDS "${root}/*.proto")
  endif()
  if(NOT arg_FILES)
    message(FATAL_ERROR "troupe_protobuf: no .proto file in ${root}")
  endif()
  set(schemas)
  set(generated)
  set(out "${CMAKE_CURRENT_BINARY_DIR}/${arg_TARGET}-generated")
  foreach(schema IN LISTS arg_FILES)
    get_filename_component(schema "${schema}" ABSOLUTE)
    file(RELATIVE_PATH name "${root}" "${schema}")
    if(name MATCHES "^\\.\\./")
      message(FATAL_ERROR "troupe_protobuf: ${schema} is not below ROOT ${root}")
    endif()
    string(REGEX REPLACE "\\.proto$" "" name "${name}")
    list(APPEND schemas "${schema}")
    list(APPEND generated "${out}/${name}.pb.cc" "${out}/${name}.pb.h")
  endforeach()
  file(MAKE_DIRECTORY "${out}")
  get_property(own_schemas GLOBAL PROPERTY TROUPE_SCHEMA_ROOT)
  add_custom_command(OUTPUT ${generated}
    COMMAND protobuf::protoc "--proto_path=${root}" "--proto_path=${own_schemas}"
            "--cpp_out=${out}" ${schemas}
    DEPENDS ${schemas} VERBATIM)
  # Without a target of its own, protoc and all sources would wait for the
  # target's libraries.
  string(MD5 id "${schemas}")
  add_custom_target(${arg_TARGET}_schemas_${id} DEPENDS ${generated})
  add_dependencies(${arg_TARGET} ${arg_TARGET}_schemas_${id})
  target_sources(${arg_TARGET} PRIVATE ${generated})
  set_source_files_properties(${generated} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_include_directories(${arg_TARGET} SYSTEM PUBLIC "$<BUILD_INTERFACE:${out}>")
  # target_link_libraries would force its keyword form on the caller.
  foreach(property LINK_LIBRARIES INTERFACE_LINK_LIBRARIES)
    set_property(TARGET ${arg_TARGET} APPEND PROPERTY ${property} protobuf::libprotobuf)
  endforeach()
endfunction()
