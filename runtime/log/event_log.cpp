#include <troupe/runtime/log/event_log.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/varint.hpp>
#include <troupe/runtime/log/crc32c.hpp>
#include <troupe/runtime/log/segment.hpp>

namespace troupe::disk {

namespace {

constexpr std::size_t near_bytes = 4096;

// Fields of KeptState, as protobuf writes them.
constexpr char events_tag = 2 << 3 | 2;
constexpr char number_tag = 3 << 3;
constexpr char epoch_tag = 4 << 3;

} // namespace

/// Reads places of the log: those that follow each other in growing parts.
class event_log::place_reader {
public:
  explicit place_reader(const event_log& of) : of_(of) {}

  result<std::string_view> read(const keep::place& what) {
    if (!file_ || number_ != what.file) {
      path_ = of_.directory_ + "/" + segment_name(what.file);
      auto opened = of_.fs_.open(path_, open_mode::read);
      if (opened.error != 0)
        return failed_call("open", path_, opened.error);
      file_ = std::move(opened.handle);
      number_ = what.file;
      part_.clear();
    }
    if (what.offset < begin_
        || what.offset + what.bytes > begin_ + part_.size()) {
      // Between two rows of a partition there may be many of others.
      bool follows = what.offset - begin_ < part_.size() + near_bytes;
      begin_ = what.offset;
      auto ahead =
          follows ? std::min(2 * part_.size() + near_bytes, keep::piece_bytes)
                  : 0;
      auto part = read_fully(*file_, path_, begin_,
                             std::max<std::size_t>(what.bytes, ahead));
      if (!part)
        return part.error();
      part_ = std::move(*part);
    }
    auto bytes = std::string_view{part_}.substr(what.offset - begin_);
    bytes = bytes.substr(0, what.bytes);
    if (bytes.size() == what.bytes && crc32c(0, bytes) == what.checksum)
      return bytes;
    if (std::lock_guard guard{of_.mutex_}; what.file >= of_.damaged_.file)
      of_.damaged_ = what;
    return refusal{errc::corrupt,
                   path_ + ": damaged at byte " + std::to_string(what.offset)
                       + ", where a partition's events were; restore the "
                         "file from a copy of this directory"};
  }

private:
  const event_log& of_;
  std::unique_ptr<file> file_;
  std::uint32_t number_ = 0;
  std::string path_;
  std::string part_;
  std::uint64_t begin_ = 0;
};

// To write it once more: each of its rows is a read of its own.
std::uint64_t event_log::cost_of(const keep::chain& what) {
  return what.state.bytes + what.rows_bytes + what.rows.size() * near_bytes;
}

static segment_log_settings uses_again(segment_log_settings like) {
  like.uses_again = true;
  return like;
}

event_log::event_log(file_system& fs, std::string directory,
                     const segment_log_settings& settings)
    : fs_(fs),
      directory_(std::move(directory)),
      file_bytes_(settings.segment_bytes),
      log_(fs, directory_, uses_again(settings), [](record_buffer&) {}) {
}

result<std::unique_ptr<event_log>>
event_log::open(file_system& fs, const std::string& directory,
                const segment_log_settings& settings) {
  if (auto made = make_directory(fs, directory); !made)
    return made.error();
  std::unique_ptr<event_log> out{new event_log(fs, directory, settings)};
  out->book_.begin_recovery();
  auto read = out->log_.recover([&](const record_view& record) -> result<void> {
    if (record.type != record_type::rows)
      return refusal{errc::corrupt, "this is no log of events"};
    return out->learn(record.payload, {record.segment, record.payload_at});
  });
  if (!read)
    return read.error();
  out->batches_ = out->log_.last_index();
  out->see_to_files();
  out->news_in_ = out->log_.newest().segment;
  if (!out->book_.end_recovery())
    return refusal{errc::corrupt,
                   directory
                       + ": the state of a partition is missing; restore the "
                         "files that were deleted from a copy"};
  return out;
}

result<std::unique_ptr<event_log>> event_log::open(const directory_lock& lock,
                                                   const identity& who,
                                                   bool background) {
  return open(lock.fs(), lock.directory() + "/events",
              {.cluster = who.events_cluster(),
               .node = who.node,
               .self = who.self,
               .segment_bytes = 16u << 20,
               .background = background,
               .begins_late = true,
               .marks_end = true});
}

result<void> event_log::append(std::string_view rows) {
  auto written = write(rows);
  if (written) {
    news_in_ = log_.newest().segment;
    news_cost_ = learnt_cost_;
  }
  return written;
}

result<void> event_log::write(std::string_view rows) {
  records_.clear(); // of a try that found no room
  auto* to = records_.add(record_type::rows, rows.size());
  std::copy(rows.begin(), rows.end(), to);
  if (auto written = log_.append(records_, batches_ + 1); !written)
    return written;
  ++batches_;
  written_ += rows.size();
  auto learnt = learn(rows, log_.newest());
  see_to_files();
  return learnt;
}

void event_log::see_to_files() {
  if (used_.size() >= log_.segments())
    return;
  used_.resize(log_.segments(), book_.used()); // nobody else writes
  largest_ = book_.largest();
}

// What is deleted does not come back as the next states do: nothing waits for
// the log to have the size that it would have had.
void event_log::forget_use(std::uint64_t bytes) {
  for (auto& one : used_)
    one -= std::min(one, bytes);
  look_at_ = 0;
}

result<void> event_log::learn(std::string_view rows,
                              const segment_log::location& where) {
  std::uint64_t deleted = 0;
  learnt_cost_ = 0;
  auto add = [&](const keep::row& row, std::string_view) {
    learnt_cost_ += row.body.size() + near_bytes;
    auto before = book_.used();
    auto at = row.body.empty()
                  ? std::size_t{0}
                  : static_cast<std::size_t>(row.body.data() - rows.data());
    book_.add(row, {static_cast<std::uint32_t>(where.segment),
                    static_cast<std::uint32_t>(where.at + at),
                    static_cast<std::uint32_t>(row.body.size()),
                    crc32c(0, row.body)});
    if (row.what == keep::row::kind::gone)
      deleted += before - book_.used();
  };
  auto warm = [&](partition_key key) { book_.warm(key); };
  auto warm_end = [&](partition_key key) { book_.warm_end(key); };
  std::lock_guard guard{mutex_}; // others ask for names meanwhile
  if (!keep::each_row(rows, add, warm, warm_end))
    return refusal{errc::corrupt, "a row of a partition makes no sense; no "
                                  "version of troupe writes this: report it"};
  if (deleted > 0)
    forget_use(deleted);
  return {};
}

// Once more what was found damaged, if it is `in` that, or anywhere.
result<void> event_log::read_damaged(const keep::chain* in) const {
  std::unique_lock guard{mutex_};
  auto where = damaged_;
  guard.unlock();
  auto has_it = [&](auto& places) {
    return std::ranges::find(places, where) != places.end();
  };
  if (where.file == 0 || (in && !has_it(in->state.pieces) && !has_it(in->rows)))
    return {};
  place_reader again{*this};
  auto read = again.read(where);
  if (!read && read.error().code != errc::not_found)
    return read.error();
  guard.lock();
  if (damaged_ == where)
    damaged_ = {};
  return {};
}

std::string event_log::damage() const {
  auto read = read_damaged();
  if (read)
    return {};
  auto& why = read.error().what; // an older copy would look like a remedy
  return why.substr(0, why.rfind("; "));
}

std::vector<partition_key> event_log::partitions() const {
  std::lock_guard guard{mutex_};
  return book_.partitions();
}

keep::row_name event_log::last(partition_key key) const {
  std::lock_guard guard{mutex_};
  return book_.last(key);
}

keep::outline event_log::names(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto* chain = book_.find(key);
  return chain ? chain->names : keep::outline{};
}

std::uint64_t event_log::bytes(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto* chain = book_.find(key);
  return chain ? chain->state.bytes + chain->rows_bytes : 0;
}

// What `read` reads may move to the end of the log meanwhile: then it is there.
template <class F>
auto event_log::read_whole(partition_key key, F read) const {
  for (int tries = 0;; ++tries) {
    std::unique_lock guard{mutex_};
    auto* found = book_.find(key);
    auto what = found ? *found : keep::chain{};
    guard.unlock();
    auto out = read(what);
    if (out || tries == 3)
      return out;
    guard.lock();
    found = book_.find(key);
    auto first = [](const keep::chain& x) {
      return x.rows.empty() ? keep::place{} : x.rows.front();
    };
    if (found && found->state.pieces == what.state.pieces
        && first(*found) == first(what))
      return out;
  }
}

result<std::optional<std::string>> event_log::state(partition_key key) const {
  using found = std::optional<std::string>;
  return read_whole(key, [&](const keep::chain& what) -> result<found> {
    if (what.names.last().number == 0)
      return found{};
    gathering all{key, what, what.names.last().number};
    auto budget = ~std::uint64_t{0};
    auto done = gather(all, budget);
    return done ? result<found>{found{std::move(all.bytes)}} : done.error();
  });
}

// Goes on as far as the budget allows. True: it is whole.
result<bool> event_log::gather(gathering& state, std::uint64_t& budget) const {
  auto& what = state.of;
  auto& out = state.bytes;
  if (state.next == 0)
    out.reserve(what.state.bytes + what.rows_bytes + 8 * what.rows.size() + 32);
  place_reader in{*this};
  auto pieces = what.state.pieces.size();
  auto end = pieces + state.upto - what.names.state_number();
  for (auto& i = state.next; i < end; ++i) {
    if (budget == 0)
      return false;
    auto& place = i < pieces ? what.state.pieces[i] : what.rows[i - pieces];
    if (i >= pieces && place.bytes == 0)
      continue;
    budget -= std::min<std::uint64_t>(budget, place.bytes + near_bytes);
    auto bytes = in.read(place);
    if (!bytes)
      return bytes.error();
    if (i >= pieces) {
      out.push_back(events_tag);
      put_varint(bytes->size(), out);
    }
    out += *bytes;
  }
  if (state.is_copy && end == pieces)
    return true; // it has both, and would grow with each turn of the log
  out.push_back(number_tag);
  put_varint(state.upto, out);
  out.push_back(epoch_tag);
  put_varint(what.names.epoch_of(state.upto).value, out);
  return true;
}

result<std::vector<std::string>>
event_log::rows_behind(partition_key key,
                       const std::vector<keep::row_name>& has,
                       std::uint64_t upto) const {
  return read_whole(key, [&](const keep::chain& what) {
    return read_behind(key, what, has, upto);
  });
}

result<std::vector<std::string>>
event_log::read_behind(partition_key key, const keep::chain& what,
                       const std::vector<keep::row_name>& has,
                       std::uint64_t upto) const {
  using keep::row;
  std::vector<std::string> out(1);
  place_reader in{*this};
  auto put = [&](row one, const keep::place& where) -> result<void> {
    auto bytes = in.read(where);
    if (!bytes)
      return bytes.error();
    one.body = *bytes;
    if (out.back().size() >= keep::piece_bytes)
      out.emplace_back();
    keep::write(one, out.back());
    return {};
  };
  auto& names = what.names;
  auto begin = names.state_number();
  auto common = names.common(has);
  if (common == 0 && begin > 0) {
    row piece{row::kind::anew, key, names.epoch_of(begin), begin};
    piece.total = what.state.bytes;
    for (auto& one : what.state.pieces) {
      if (auto read = put(piece, one); !read)
        return read.error();
      piece.offset += one.bytes;
    }
    common = begin;
  } else if (!has.empty() && has.back().number > common) {
    keep::write({row::kind::cut, key, names.last().epoch, common + 1},
                out.back());
  }
  upto = std::min(upto, names.last().number);
  for (auto number = common + 1; number <= upto; ++number) {
    row one{row::kind::events, key, names.epoch_of(number), number};
    one.before = names.epoch_of(number - 1);
    one.kept = std::min(names.kept(), number - 1);
    if (auto read = put(one, what.rows[number - begin - 1]); !read)
      return read.error();
  }
  return out;
}

} // namespace troupe::disk
