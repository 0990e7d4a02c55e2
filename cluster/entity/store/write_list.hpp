#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/queue.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

/// Encodes puts and deletions for the log and for snapshots. The functions are
/// defined in store_format.cpp, beside the code that decodes them.
class write_list {
public:
  explicit write_list(bool enabled) : enabled_(enabled) {}

  void put_record(table in, std::string_view key, std::string_view value,
                  bool is_new = false);
  void put_outgoing(const outgoing& x);
  void put_source(std::string_view id, sequence last);
  void erase(table in, std::string_view key);
  /// Forces a log entry, even if nothing has changed.
  void touch() { begin_write(table::meta, false); }

  /// The list must be committed before the host replies. Only deletions from
  /// the outbox may wait: if they are lost, the entries are sent again.
  bool is_urgent() const { return urgent_; }
  /// Replies must wait for the commit, unless nothing is logged at all.
  bool delays_replies() const { return urgent_ || !enabled_; }
  std::size_t size() const { return bytes_.size(); }
  /// Leaves the list empty.
  std::string take();

private:
  bool begin_write(table in, bool erases);
  template <class... Ts>
  void put(table in, std::string_view key, const Ts&... value);
  template <class... Ts>
  void put_traced(table in, std::string_view key, const trace_context& trace,
                  const Ts&... value);

  bool enabled_;
  bool urgent_ = false;
  std::size_t last_size_ = 0; // predicts the size of the next list
  std::string bytes_;
};

} // namespace troupe::entities
