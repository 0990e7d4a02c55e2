# Defines troupe::allocator: jemalloc where it is installed, and otherwise nothing.
if(NOT TARGET troupe::allocator)
  add_library(troupe::allocator INTERFACE IMPORTED GLOBAL)
  find_library(JEMALLOC_LIBRARY jemalloc)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(troupe::allocator INTERFACE
      "-Wl,--push-state,--no-as-needed,${JEMALLOC_LIBRARY},--pop-state")
  endif()
endif()
