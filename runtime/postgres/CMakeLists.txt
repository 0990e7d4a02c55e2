# troupe::postgres: mirrors entities into PostgreSQL. Nothing else of troupe links
# it, and it is left out where libpq is not installed.
find_package(PostgreSQL 14 QUIET)
if(NOT PostgreSQL_FOUND)
  message(STATUS "troupe::postgres is left out: it needs the package libpq-dev, version 14 or newer")
  return()
endif()
troupe_library(troupe_postgres troupe_entities troupe_json)
target_include_directories(troupe_postgres SYSTEM PRIVATE ${PostgreSQL_INCLUDE_DIRS})
target_link_libraries(troupe_postgres PRIVATE ${PostgreSQL_LIBRARY})
add_library(troupe::postgres ALIAS troupe_postgres)
set_target_properties(troupe_postgres PROPERTIES EXPORT_NAME postgres)
set(TROUPE_LIBPQ ${PostgreSQL_LIBRARY} CACHE INTERNAL "")
