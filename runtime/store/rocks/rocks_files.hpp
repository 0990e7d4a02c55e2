#pragma once

#include <rocksdb/db.h>

/// Opens a database, and checks its files on the disk.
namespace troupe::storage {

enum class rocks_access { write, read };

rocksdb::Status open_files(const rocksdb::Options& options,
                           const std::string& path, rocks_access mode,
                           std::unique_ptr<rocksdb::DB>& to);

/// The tables in use, by descending number.
std::vector<rocksdb::LiveFileMetaData> tables_of(rocksdb::DB& db);

/// Reads the whole table. `IOError`: a read has failed. `TryAgain`: the file
/// exists but could not be opened, which says nothing about its content.
rocksdb::Status check_table(rocksdb::DB& db,
                            const rocksdb::LiveFileMetaData& table);

/// Checks that a restart would find all that the database has flushed.
rocksdb::Status check_manifest(rocksdb::DB& db);

} // namespace troupe::storage
