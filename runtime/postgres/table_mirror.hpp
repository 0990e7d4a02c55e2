#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <troupe/runtime/entity/mirrors.hpp>

namespace troupe::postgres {

struct mirror_options {
  /// Of the table. Empty: the server's search path decides.
  std::string schema{};
  /// Of each statement. Connecting takes at most half as long for each host.
  std::chrono::milliseconds timeout{5000};
};

/// Keeps a table of key, version and JSON state equal to a region's entities.
///
///     app.mirror<order>("reports", table_mirror{"dbname=shop", "order_rows"});
///
/// Errors:  the constructor throws `std::invalid_argument`, and does not
///          connect. No text quotes the connection string.
/// Threads: any that may wait. Copies share their connections.
class table_mirror {
public:
  /// `connection` is a connection string or URI of libpq.
  table_mirror(const std::string& connection, const std::string& table,
               const mirror_options& options = {});

  template <class State>
  void operator()(const mirror_batch<State>& batch) const {
    std::vector<row> rows;
    rows.reserve(batch.rows.size());
    for (auto& [key, state] : batch.rows)
      rows.push_back({key, state ? &*state : nullptr});
    store(batch.version, rows);
  }

  /// Erases one page of the rows whose version is lower.
  std::string erase_older(std::int64_t version,
                          const std::string& cursor) const;

private:
  struct row {
    std::string_view key;
    const google::protobuf::Message* state;
  };

  void store(std::int64_t version, const std::vector<row>& rows) const;

  std::shared_ptr<class guarded_table> table_;
};

} // namespace troupe::postgres
