# Gives each target one of three shared precompiled headers, chosen by the
# libraries that it links. Without a unity build they hold only third-party
# headers, so no change to troupe rebuilds them.

function(troupe_targets_below directory out)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  get_directory_property(children DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(child ${children})
    troupe_targets_below(${child} more)
    list(APPEND targets ${more})
  endforeach()
  set(${out} ${targets} PARENT_SCOPE)
endfunction()

function(troupe_header_for target out)
  get_property(open TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(seen)
  while(open)
    list(POP_FRONT open library)
    if(TARGET ${library} AND NOT library IN_LIST seen)
      list(APPEND seen ${library})
      get_property(more TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND open ${more})
    endif()
  endwhile()
  if(CAF::core IN_LIST seen AND CMAKE_UNITY_BUILD)
    set(${out} nodes PARENT_SCOPE)
  elseif(CAF::core IN_LIST seen)
    set(${out} actors PARENT_SCOPE)
  elseif(Boost::headers IN_LIST seen)
    set(${out} network PARENT_SCOPE)
  else()
    set(${out} core PARENT_SCOPE)
  endif()
endfunction()

troupe_targets_below(${PROJECT_SOURCE_DIR} targets)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cpp CONTENT "")
foreach(target ${targets})
  get_target_property(type ${target} TYPE)
  if(NOT type MATCHES "^(STATIC_LIBRARY|OBJECT_LIBRARY|EXECUTABLE)$")
    continue()
  endif()
  troupe_header_for(${target} header)
  # A precompiled header fits only one optimisation level.
  get_property(level TARGET ${target} PROPERTY COMPILE_OPTIONS)
  list(FILTER level INCLUDE REGEX "^-O")
  string(MAKE_C_IDENTIFIER "precompiled_${header}${level}" shared)
  if(NOT TARGET ${shared})
    add_library(${shared} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/empty.cpp)
    set(source ${CMAKE_CURRENT_LIST_DIR}/precompiled/${header}.hpp)
    # An updated package's files may be older than the precompiled header. Ninja
    # would then keep it, and clang refuse it. The record changes with them.
    set(record ${PROJECT_BINARY_DIR}/${shared}_inputs.hpp)
    add_custom_target(${shared}_inputs BYPRODUCTS ${record}
      COMMAND ${CMAKE_CURRENT_LIST_DIR}/record_headers ${record} ${CMAKE_CXX_COMPILER}
        ${source} -std=c++${CMAKE_CXX_STANDARD}
        "-I$<JOIN:$<TARGET_PROPERTY:${shared},INCLUDE_DIRECTORIES>,;-I>"
      COMMENT "Checking the system's headers" COMMAND_EXPAND_LISTS VERBATIM)
    add_dependencies(${shared} ${shared}_inputs)
    target_precompile_headers(${shared} PRIVATE ${source})
    target_compile_options(${shared} PRIVATE ${level} --include=${record})
    target_link_libraries(${shared} PRIVATE troupe_options protobuf::libprotobuf
      CAF::core Boost::headers spdlog::spdlog nlohmann_json::nlohmann_json)
    if(header STREQUAL nodes)
      target_link_libraries(${shared} PRIVATE troupe_proto)
      add_dependencies(${shared}_inputs troupe_proto)
    endif()
  endif()
  target_precompile_headers(${target} REUSE_FROM ${shared})
endforeach()
