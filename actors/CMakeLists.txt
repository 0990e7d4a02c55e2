add_subdirectory(payload)
add_subdirectory(feed)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/partition/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/plane/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/router/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/scheduling/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/coordinator/*.cpp
     ${CMAKE_CURRENT_SOURCE_DIR}/member/*.cpp)
add_library(troupe_actors STATIC ${sources})
target_link_libraries(troupe_actors PUBLIC troupe_options troupe_cluster troupe_keep
  troupe_payload CAF::core Threads::Threads)
# As one unit it would be too large for GCC to inline what each message needs.
target_compile_options(troupe_actors PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=200>)
# GCC clears small structs by `rep stos`, which takes longer to begin than a few
# stores take.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_compile_options(troupe_actors PRIVATE
    $<$<CXX_COMPILER_ID:GNU>:-mstringop-strategy=libcall>)
endif()
