#pragma once

#include <troupe/runtime/store/ordered_store.hpp>

namespace troupe::storage {

/// Opens or creates the RocksDB store in `directory`. It uses about `memory`
/// bytes. A store that is too damaged to open is returned with its `damage`.
/// Any other error, such as an unknown format, is thrown.
std::shared_ptr<ordered_store> open_rocks(const std::string& directory,
                                          std::size_t memory);

/// Opens an existing store without changing any file.
std::shared_ptr<ordered_store> read_rocks(const std::string& directory);

} // namespace troupe::storage
