# Defines troupe::rocksdb if RocksDB is installed. A program that hosts no entities
# uses none of its symbols, so the linker leaves it out. RocksDB's own package
# file would need the development files of every compression library.
if(NOT TARGET troupe::rocksdb)
  find_path(ROCKSDB_INCLUDE_DIR rocksdb/db.h)
  find_library(ROCKSDB_LIBRARY rocksdb)
  if(NOT ROCKSDB_INCLUDE_DIR OR NOT ROCKSDB_LIBRARY)
    return()
  endif()
  add_library(troupe::rocksdb INTERFACE IMPORTED GLOBAL)
  target_include_directories(troupe::rocksdb INTERFACE ${ROCKSDB_INCLUDE_DIR})
  target_link_libraries(troupe::rocksdb INTERFACE
    "-Wl,--push-state,--as-needed,${ROCKSDB_LIBRARY},--pop-state")
endif()
