#include <troupe/runtime/log/event_log.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/varint.hpp>
#include <troupe/runtime/log/crc32c.hpp>

namespace troupe::disk {

namespace {

constexpr auto near_bytes = location_reader::near_bytes;

// Fields of KeptState, as protobuf writes them.
constexpr char events_tag = 2 << 3 | 2;
constexpr char number_tag = 3 << 3;
constexpr char epoch_tag = 4 << 3;

} // namespace

// Each entry counts extra, because it needs a separate read.
std::uint64_t event_log::copy_cost(const partition_log& stored) {
  return stored.snapshot.bytes + stored.entry_bytes
         + stored.entries.size() * near_bytes;
}

static segment_log_settings with_recycling(segment_log_settings settings) {
  settings.uses_again = true;
  return settings;
}

event_log::event_log(file_system& fs, std::string directory,
                     const segment_log_settings& settings)
    : fs_(fs),
      directory_(std::move(directory)),
      file_bytes_(settings.segment_bytes),
      log_(fs, directory_, with_recycling(settings), [](record_buffer&) {}) {
}

result<std::unique_ptr<event_log>>
event_log::open(file_system& fs, const std::string& directory,
                const segment_log_settings& settings) {
  if (auto made = make_directory(fs, directory); !made)
    return made.error();
  std::unique_ptr<event_log> out{new event_log(fs, directory, settings)};
  out->index_.begin_recovery();
  auto read = out->log_.recover([&](const record_view& record) -> result<void> {
    if (record.type != record_type::rows)
      return refusal{errc::corrupt, "this is not an event log"};
    return out->index_records(record.payload,
                              {record.segment, record.payload_at});
  });
  if (!read)
    return read.error();
  out->batches_ = out->log_.last_index();
  out->track_new_files();
  out->last_append_file_ = out->log_.newest().segment;
  if (!out->index_.end_recovery())
    return refusal{errc::corrupt,
                   directory
                       + ": the state of a partition is missing; restore the "
                         "files that were deleted from a copy"};
  return out;
}

result<std::unique_ptr<event_log>> event_log::open(const directory_lock& lock,
                                                   const identity& who,
                                                   bool background) {
  auto out = open(lock.fs(), lock.directory() + "/events",
                  settings_of(who, background));
  if (out || out.error().code != errc::corrupt)
    return out;
  return refusal{errc::corrupt,
                 out.error().what
                     + "; if no node has an intact copy, salvage the readable "
                       "data: troupectl raft recover DIR"};
}

segment_log_settings event_log::settings_of(const identity& who,
                                            bool background) {
  return {.cluster = who.events_cluster(),
          .node = who.node,
          .self = who.self,
          .segment_bytes = 16u << 20,
          .background = background,
          .begins_late = true,
          .marks_end = true};
}

result<void> event_log::append(std::string_view records) {
  if (replacing_) // another snapshot takes the place of its pieces
    replication::for_each_record(records, [&](const log_record& one, auto) {
      if (replacing_ && one.key == replacing_->key && one.is_snapshot()
          && one.offset == 0)
        abandon_replacement();
    });
  auto written = write(records);
  if (written) {
    last_append_file_ = log_.newest().segment;
    append_cost_ = write_cost_;
  }
  return written;
}

result<void> event_log::write(std::string_view records, bool in_new_file) {
  buffer_.clear(); // an attempt may have failed for lack of space
  auto* to = buffer_.add(record_type::rows, records.size());
  std::copy(records.begin(), records.end(), to);
  if (auto written = log_.append(buffer_, batches_ + 1, in_new_file); !written)
    return written;
  ++batches_;
  written_ += records.size();
  auto indexed = index_records(records, log_.newest());
  track_new_files();
  return indexed;
}

void event_log::track_new_files() {
  if (live_history_.size() >= log_.segments())
    return;
  live_history_.resize(log_.segments(), index_.live_bytes()); // sole writer
  largest_ = index_.largest_partition_bytes();
}

// Deleted data does not grow back as replaced data does, so compaction must not
// wait for the log to reach the size that this data implied.
void event_log::discount_deleted(std::uint64_t bytes) {
  for (auto& one : live_history_)
    one -= std::min(one, bytes);
  next_check_ = 0;
}

result<void> event_log::index_records(std::string_view records,
                                      const segment_log::location& where) {
  std::uint64_t deleted = 0;
  write_cost_ = 0;
  auto add = [&](const log_record& record, std::string_view) {
    write_cost_ += record.body.size() + near_bytes;
    auto before = index_.live_bytes();
    auto at =
        record.body.empty()
            ? std::size_t{0}
            : static_cast<std::size_t>(record.body.data() - records.data());
    index_.add(record, {static_cast<std::uint32_t>(where.segment),
                        static_cast<std::uint32_t>(where.at + at),
                        static_cast<std::uint32_t>(record.body.size()),
                        crc32c(0, record.body)});
    if (record.total > file_bytes_)
      large_.insert(record.key);
    if (record.type == log_record::kind::erase)
      deleted += before - index_.live_bytes();
  };
  auto warm = [&](partition_key key) { index_.warm(key); };
  auto warm_end = [&](partition_key key) { index_.warm_end(key); };
  std::lock_guard guard{mutex_}; // other threads read the index
  if (!replication::for_each_record(records, add, warm, warm_end))
    return refusal{errc::corrupt, "a partition's log entry is invalid; no "
                                  "version of troupe writes this: report it"};
  ends_[where.segment] = where.at + records.size();
  if (deleted > 0)
    discount_deleted(deleted);
  return {};
}

std::vector<partition_key> event_log::partitions() const {
  std::lock_guard guard{mutex_};
  return index_.partitions();
}

entry_id event_log::last(partition_key key) const {
  std::lock_guard guard{mutex_};
  return index_.last(key);
}

replication::log_summary event_log::summary_of(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto* stored = index_.find(key);
  return stored ? stored->summary : replication::log_summary{};
}

std::uint64_t event_log::bytes(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto* stored = index_.find(key);
  return stored ? stored->snapshot.bytes + stored->entry_bytes : 0;
}

// Retries a failed `read` if compaction has moved the data meanwhile.
template <class F>
auto event_log::read_consistent(partition_key key, F read) const {
  for (int tries = 0;; ++tries) {
    std::unique_lock guard{mutex_};
    auto* found = index_.find(key);
    auto stored = found ? *found : partition_log{};
    guard.unlock();
    auto out = read(stored);
    if (out || tries == 3)
      return out;
    guard.lock();
    found = index_.find(key);
    auto first = [](const partition_log& x) {
      return x.entries.empty() ? record_location{} : x.entries.front();
    };
    if (found && found->snapshot.chunks == stored.snapshot.chunks
        && first(*found) == first(stored))
      return out;
  }
}

result<std::optional<std::string>>
event_log::read_state(partition_key key) const {
  using found = std::optional<std::string>;
  return read_consistent(
      key, [&](const partition_log& stored) -> result<found> {
        if (stored.summary.last().index == 0)
          return found{};
        snapshot_builder all{key, stored, stored.summary.last().index};
        auto budget = ~std::uint64_t{0};
        auto done = build(all, budget);
        return done ? result<found>{found{std::move(all.bytes)}} : done.error();
      });
}

partition_log event_log::locate(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto* found = index_.find(key);
  return found ? *found : partition_log{};
}

std::uint64_t event_log::newest_file() const {
  std::lock_guard guard{mutex_};
  return ends_.empty() ? 0 : ends_.rbegin()->first;
}

result<std::string>
event_log::state_of(partition_key key, partition_log from,
                    std::uint64_t last_index,
                    const gathered_records* gathered) const {
  from.entries.resize(last_index - from.summary.snapshot_index());
  from.entry_bytes = 0;
  for (auto& one : from.entries)
    from.entry_bytes += one.bytes;
  snapshot_builder all{key, std::move(from), last_index};
  all.gathered = gathered;
  auto budget = ~std::uint64_t{0};
  if (auto done = build(all, budget); !done)
    return done.error();
  return std::move(all.bytes);
}

result<std::uint64_t>
event_log::checkpoint_base(partition_key key,
                           const partition_log& stored) const {
  if (stored.snapshot.chunks.empty())
    return std::uint64_t{0};
  location_reader in{fs_, directory_};
  auto first = read(in, key, stored.snapshot.chunks.front());
  if (!first)
    return first.error();
  return replication::checkpoint_base(*first);
}

result<bool> event_log::build(snapshot_builder& builder,
                              std::uint64_t& budget) const {
  auto& stored = builder.source;
  auto& out = builder.bytes;
  if (builder.next == 0 && !builder.is_streamed)
    out.reserve(stored.snapshot.bytes + stored.entry_bytes
                + 8 * stored.entries.size() + 32);
  location_reader in{fs_, directory_};
  auto chunks = stored.snapshot.chunks.size();
  auto end = chunks + builder.last_index - stored.summary.snapshot_index();
  for (auto& i = builder.next; i < end; ++i) {
    if (budget == 0)
      return false;
    auto& location =
        i < chunks ? stored.snapshot.chunks[i] : stored.entries[i - chunks];
    if (i >= chunks && location.bytes == 0)
      continue;
    budget -= std::min<std::uint64_t>(budget, location.bytes + near_bytes);
    auto known =
        builder.gathered ? builder.gathered->find(location) : std::nullopt;
    auto bytes = known ? result<std::string_view>{*known}
                       : read(in, builder.key, location);
    if (!bytes)
      return bytes.error();
    if (i >= chunks) {
      out.push_back(events_tag);
      put_varint(bytes->size(), out);
    }
    out += *bytes;
  }
  if (builder.is_copy && end == chunks)
    return true; // it has both fields, and would grow with each compaction
  out.push_back(number_tag);
  put_varint(builder.last_index, out);
  out.push_back(epoch_tag);
  put_varint(stored.summary.epoch_of(builder.last_index).value, out);
  return true;
}

result<std::vector<std::string>>
event_log::missing_records(partition_key key, const std::vector<entry_id>& ends,
                           std::uint64_t last_index) const {
  return read_consistent(key, [&](const partition_log& stored) {
    return read_missing(key, stored, ends, last_index);
  });
}

result<std::vector<std::string>>
event_log::read_missing(partition_key key, const partition_log& stored,
                        const std::vector<entry_id>& ends,
                        std::uint64_t last_index) const {
  std::vector<std::string> out(1);
  location_reader in{fs_, directory_};
  auto put = [&](log_record one, const record_location& where) -> result<void> {
    auto bytes = read(in, key, where);
    if (!bytes)
      return bytes.error();
    one.body = *bytes;
    if (out.back().size() >= replication::chunk_bytes)
      out.emplace_back();
    replication::write(one, out.back());
    return {};
  };
  auto& summary = stored.summary;
  auto begin = summary.snapshot_index();
  auto common = summary.common_index(ends);
  if (common == 0 && begin > 0) {
    log_record chunk{log_record::kind::reset, key, summary.epoch_of(begin),
                     begin};
    chunk.total = stored.snapshot.bytes;
    for (auto& one : stored.snapshot.chunks) {
      if (auto done = put(chunk, one); !done)
        return done.error();
      chunk.offset += one.bytes;
    }
    common = begin;
  } else if (!ends.empty() && ends.back().index > common) {
    replication::write(
        {log_record::kind::truncate, key, summary.last().epoch, common + 1},
        out.back());
  }
  last_index = std::min(last_index, summary.last().index);
  for (auto index = common + 1; index <= last_index; ++index) {
    log_record one{log_record::kind::entry, key, summary.epoch_of(index),
                   index};
    one.previous_epoch = summary.epoch_of(index - 1);
    one.committed = std::min(summary.committed(), index - 1);
    if (auto done = put(one, stored.entries[index - begin - 1]); !done)
      return done.error();
  }
  // There may never be a later entry that carries this commit.
  if (common < last_index && last_index <= summary.committed())
    replication::write({log_record::kind::commit, key,
                        summary.epoch_of(last_index), last_index},
                       out.back());
  return out;
}

} // namespace troupe::disk
