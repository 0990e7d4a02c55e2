#pragma once

#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::entities {

/// The node's store cannot be read or written.
struct storage_error : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Takes a key and its value, and returns whether the scan continues.
using record_visitor = std::function<bool(std::string_view, std::string_view)>;

enum class scan_order : std::uint8_t { ascending, descending };

struct record_name {
  table in;
  std::string key;

  friend auto operator<=>(const record_name&, const record_name&) = default;
};

/// One partition in the node's store, which has committed log entries only.
/// Reads block, and throw `storage_error`.
class record_source {
public:
  virtual ~record_source() = default;
  /// The last log entry whose writes are in the store.
  virtual replication::entry_id applied() const = 0;
  /// From now on reads fail while the store lacks this entry.
  virtual void require(replication::entry_id entry) = 0;
  virtual bool get(table in, std::string_view key, std::string& value) = 0;
  /// Visits the keys in [from, until). An empty `until` is the table's end.
  virtual void scan(table in, std::string_view from, std::string_view until,
                    const record_visitor& visit, scan_order order = {}) = 0;
};

/// The node's store, as its entity partitions see it.
///
/// Threads: any.
class record_provider {
public:
  virtual ~record_provider() = default;
  virtual std::unique_ptr<record_source> open(partition_key key) = 0;
  virtual bool has_failed() const = 0;
  /// The store fails or lags, so partitions must not add to its backlog.
  virtual bool is_stalled(std::chrono::nanoseconds now) const = 0;
  /// A cache is full of changes that the store does not have yet.
  virtual void request_apply() = 0;
  /// Recent reads took so long that other threads should wait for them.
  virtual bool reads_slowly() const = 0;
};

} // namespace troupe::entities
