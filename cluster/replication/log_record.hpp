#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/cluster/map/types.hpp>

namespace troupe::replication {

/// Identifies an entry within a partition's log. Index 0 means none.
struct entry_id {
  troupe::epoch epoch;
  std::uint64_t index = 0;

  /// By epoch, then by index.
  friend auto operator<=>(const entry_id&, const entry_id&) = default;
};

/// A partition with unreadable data on this node.
struct repair_need {
  partition_key key;
  entry_id last; // of the snapshot that repairs it; zero: not committed
};

/// A record of a durable partition's log, encoded alike for disk and network.
///
/// Entry indexes start at 1 and continue across owners. An index and the
/// writer's epoch identify an entry forever: two entries with the same id are
/// identical, as are all their predecessors.
struct log_record {
  enum class kind : std::uint8_t {
    entry = 1,    // `body`: one message's KeptEvents; empty at a start
    snapshot = 2, // a chunk of the KeptState that covers up to `index`
    erase = 3,    // deletes this node's replica
    probe = 4,    // the owner asks if this entry is the last; never on disk
    truncate = 5, // removes the uncommitted entries from `index` on
    reset = 6,    // as `snapshot`, but replaces the whole replica
    commit = 7,   // all entries up to `index` are committed
  };
  kind type{};
  partition_key key;
  troupe::epoch epoch;               // of the writing actor
  std::uint64_t index = 0;           // 0 for `erase`
  troupe::epoch previous_epoch = {}; // entry: zero for the first
  std::uint64_t committed = 0;       // entry: the commit index at the time
  std::uint64_t offset = 0;          // snapshot, reset: of this chunk
  std::uint64_t total = 0; // snapshot, reset: as for `chunk_assembler`
  std::string_view body = {};

  bool has_only_id() const {
    return type == kind::probe || type == kind::truncate
           || type == kind::commit;
  }
  bool is_snapshot() const {
    return type == kind::snapshot || type == kind::reset;
  }
};

/// Appends the encoded record.
void write(const log_record& record, std::string& to);

/// Decodes and removes the first record of `from`. Returns false at the end, or
/// if the record is malformed.
bool take_record(std::string_view& from, log_record& out);
inline std::optional<log_record> take_record(std::string_view& from) {
  log_record out;
  return take_record(from, out) ? std::optional{out} : std::nullopt;
}

/// Calls `use(record, encoded)` for each record in order, and each `warm(key)`
/// a few records earlier. Returns false at a malformed record.
template <class Use, class... Warm>
bool for_each_record(std::string_view records, Use use, Warm... warm) {
  std::array<log_record, 16> batch;
  std::array<const char*, batch.size() + 1> begins{};
  while (!records.empty()) {
    std::size_t count = 0;
    begins[0] = records.data();
    while (count < batch.size() && take_record(records, batch[count]))
      begins[++count] = records.data();
    if (count == 0)
      return false;
    (std::ranges::for_each_n(batch.begin(), count, warm, &log_record::key),
     ...);
    for (std::size_t i = 0; i < count; ++i)
      use(batch[i], std::string_view{begins[i], begins[i + 1]});
  }
  return true;
}

/// Limits one message's events: their entry must fit a frame with some others.
inline constexpr std::size_t events_bytes_max = 224u << 20;

/// Snapshots are written in chunks of this size, to bound the delay of entries.
inline constexpr std::size_t chunk_bytes = 256u << 10;

/// The place of some bytes in a snapshot that is streamed.
struct piece_place {
  std::uint64_t offset = 0;
  bool is_last = true;
};

/// Splits a KeptState that covers the entries up to `last` into log records.
/// The bytes may be one piece of it.
class chunked_snapshot {
public:
  chunked_snapshot(partition_key key, entry_id last,
                   std::shared_ptr<const std::string> bytes,
                   bool replaces_all = false, piece_place place = {})
      : key_(key),
        last_(last),
        bytes_(std::move(bytes)),
        replaces_all_(replaces_all),
        place_(place) {}

  partition_key key() const { return key_; }
  entry_id last() const { return last_; }
  std::size_t size() const { return bytes_->size(); }
  const std::shared_ptr<const std::string>& bytes() const { return bytes_; }
  piece_place place() const { return place_; }
  bool is_whole() const { return place_.offset == 0 && place_.is_last; }
  /// The total of a transfer that has sent this piece.
  std::uint64_t total() const {
    return place_.offset + size() + !place_.is_last;
  }
  /// The next chunk, which points into `bytes`. An empty snapshot has one.
  log_record take() {
    log_record out{replaces_all_ ? log_record::kind::reset
                                 : log_record::kind::snapshot,
                   key_, last_.epoch, last_.index};
    out.offset = place_.offset + taken_;
    out.total = total();
    out.body = std::string_view{*bytes_}.substr(taken_, chunk_bytes);
    taken_ += out.body.size();
    return out;
  }
  bool begun() const { return taken_ > 0; }
  bool done() const { return taken_ == bytes_->size(); }

private:
  partition_key key_;
  entry_id last_;
  std::shared_ptr<const std::string> bytes_;
  bool replaces_all_;
  piece_place place_;
  std::size_t taken_ = 0;
};

/// Returns the next piece of a KeptState, of at most so many bytes. It blocks,
/// and throws `std::runtime_error` if the data is unreadable.
using state_stream = std::function<chunked_snapshot(std::size_t)>;

inline constexpr std::size_t piece_bytes = 1u << 20;
inline constexpr std::size_t whole_state = ~std::size_t{0};

} // namespace troupe::replication
