#pragma once

#include <rocksdb/options.h>

namespace troupe::storage {

/// The options of a store that uses about `memory` bytes.
rocksdb::Options rocks_options(std::size_t memory);

/// The same for a read-only database, which opens despite damaged tables.
rocksdb::Options for_reading(rocksdb::Options options);

} // namespace troupe::storage
