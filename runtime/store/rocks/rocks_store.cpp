// Each database is a numbered folder. The highest number is the current one,
// and lower numbers are damaged predecessors.
#include <troupe/runtime/store/rocks/rocks_store.hpp>

#include <filesystem>
#include <utility>

#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/store/rocks/rocks_database.hpp>
#include <troupe/runtime/store/rocks/rocks_options.hpp>

namespace troupe::storage {

namespace {

using database_ptr = std::shared_ptr<rocks_database>;

template <class T>
T on_disk(disk::result<T> outcome) {
  if (!outcome)
    throw storage_error{outcome.error().what};
  if constexpr (!std::is_void_v<T>)
    return std::move(*outcome);
}

// The copy has what a restart would find. Tables never change, so both folders
// share them.
void clone_folder(const std::string& from, const std::string& name) try {
  auto& files = disk::posix_file_system();
  auto to = name + ".tmp"; // a start must not find half a copy
  on_disk(make_directory(files, to));
  auto current = on_disk(read_file(files, from + "/CURRENT"));
  auto manifest = '/' + current.substr(0, current.find('\n'));
  on_disk(replace_file(files, to + manifest,
                       on_disk(read_file(files, from + manifest))));
  for (auto& one : std::filesystem::directory_iterator{from})
    if (one.is_regular_file() && one.path().extension() == ".sst")
      create_hard_link(one.path(), to / one.path().filename());
  on_disk(replace_file(files, to + "/CURRENT", current));
  on_disk(sync_directory(files, to));
  std::filesystem::rename(to, name);
  on_disk(sync_directory(files, disk::parent_directory(name)));
} catch (const std::filesystem::filesystem_error& error) {
  throw storage_error{error.what()};
}

class rocks_snapshot final : public ordered_view {
public:
  explicit rocks_snapshot(database_ptr of)
      : of_(std::move(of)),
        at_(of_->is_open() ? of_->db().GetSnapshot() : nullptr) {}
  rocks_snapshot(const rocks_snapshot&) = delete;
  rocks_snapshot& operator=(const rocks_snapshot&) = delete;
  ~rocks_snapshot() override {
    if (at_)
      of_->db().ReleaseSnapshot(at_);
  }

  bool get(std::string_view key, std::string& value) const override {
    return of_->get(at_, key, value);
  }
  void scan(std::string_view from, std::string_view until,
            const record_visitor& visit, scan_order order) const override {
    of_->scan(at_, from, until, visit, order);
  }

private:
  database_ptr of_;
  const rocksdb::Snapshot* at_;
};

class rocks_store final : public ordered_store {
public:
  rocks_store(std::string directory, std::size_t memory, rocks_access mode)
      : directory_(std::move(directory)), options_(rocks_options(memory)) {
    list_folders();
    if (!predecessors_.empty())
      number_ = predecessors_.extract(predecessors_.begin()).key();
    if (number_ == 0 && mode == rocks_access::write)
      current_ = create(++number_);
    else
      current_ = open(number_, options_, mode);
    // Only damage is a reason to replace a store.
    if (mode == rocks_access::read || current_->damage().empty())
      std::ignore = current_->db();
    if (mode == rocks_access::write)
      remove(number_ + 1); // an interrupted copy would pin old tables
  }

  bool get(std::string_view key, std::string& value) const override {
    return current()->get(nullptr, key, value);
  }
  void scan(std::string_view from, std::string_view until,
            const record_visitor& visit, scan_order order) const override {
    current()->scan(nullptr, from, until, visit, order);
  }
  std::shared_ptr<const ordered_view> snapshot() const override {
    return std::make_shared<rocks_snapshot>(current());
  }

  void write(std::span<const change> changes) override {
    current()->write(changes);
  }
  void flush() override { current()->flush(); }
  void compact() override { current()->compact(); }
  void cancel_compaction() override { current()->cancel_compaction(); }
  void erased(std::string from, std::string until,
              std::uint64_t bytes) override {
    current()->erased(std::move(from), std::move(until), bytes);
  }
  void purged(std::string_view first, std::string_view last) override {
    current()->purged(first, last);
  }
  void maintain(bool is_disk_full) override {
    current()->maintain(is_disk_full);
  }
  store_statistics statistics() const override {
    return {current()->disk_bytes(), counts_->io_errors, counts_->write_stalls,
            current()->has_stopped()};
  }

  std::string damage() override { return current()->damage(); }
  std::uint64_t scrub(std::uint64_t position) override {
    return current()->scrub(position);
  }

  void reset(const switch_hook& before_switch) override {
    auto damaged = advance([&] { return create(number_ + 1); }, before_switch);
    predecessors_[number_ - 1] = std::move(damaged);
  }

  // In another folder, so that reads and snapshots of the failed database work
  // meanwhile. RocksDB's `Resume` is no alternative: it refuses most I/O
  // errors, and hangs if a flush was queued at the time of the error.
  void reopen(const switch_hook& before_switch) override {
    auto clone = [&] {
      scrub(1); // only the manifest: a copy of a bad one would lack tables
      clone_folder(path_of(number_), path_of(number_ + 1));
      auto next = open(number_ + 1, options_, rocks_access::write);
      if (!next->damage().empty()) // then the original needs a repair
        scrub_all(*this);
      return next;
    };
    advance(clone, before_switch);
    remove(number_ - 1);
  }

  std::vector<std::shared_ptr<const ordered_view>> predecessors() override {
    std::vector<std::shared_ptr<const ordered_view>> views;
    for (auto& [number, one] : predecessors_) {
      if (!one || !one->is_open())
        one = open(number, options_, rocks_access::read);
      views.push_back(std::make_shared<rocks_snapshot>(one));
    }
    return views;
  }

  void discard_predecessors() override {
    for (auto& [number, one] : std::exchange(predecessors_, {})) {
      one = nullptr;
      remove(number);
    }
  }

  void close() override {
    predecessors_.clear();
    replace(nullptr);
  }

private:
  std::string path_of(std::uint64_t number) const {
    return directory_ + '/' + std::to_string(number);
  }

  void list_folders() {
    std::error_code error;
    for (auto& one : std::filesystem::directory_iterator{directory_, error}) {
      std::string name = one.path().filename();
      auto number = std::strtoull(name.c_str(), nullptr, 10);
      if (name == std::to_string(number))
        predecessors_.emplace(number, nullptr);
    }
    if (error && error != std::errc::no_such_file_or_directory)
      throw storage_error{"cannot list " + directory_ + ": " + error.message()};
  }

  database_ptr open(std::uint64_t number, const rocksdb::Options& options,
                    rocks_access mode) const {
    return std::make_shared<rocks_database>(path_of(number), options, mode,
                                            counts_);
  }

  /// Switches to the next folder if that works, and returns the old database.
  database_ptr advance(const std::function<database_ptr()>& make,
                       const switch_hook& before_switch) try {
    remove(number_ + 1); // the remains of an earlier attempt
    auto next = make();
    next->touch();
    before_switch(rocks_snapshot{next});
    cancel_compaction();
    ++number_;
    return replace(std::move(next));
  } catch (const storage_error&) {
    remove(number_ + 1);
    throw;
  }

  // RocksDB does not sync the name of its own folder.
  database_ptr create(std::uint64_t number) const {
    for (auto& path : {directory_, path_of(number)})
      on_disk(make_directory(disk::posix_file_system(), path));
    auto options = options_;
    options.create_if_missing = true;
    return open(number, options, rocks_access::write);
  }

  void remove(std::uint64_t number) const {
    std::error_code ignored; // the next start tries again
    for (auto* suffix : {"", ".tmp"})
      std::filesystem::remove_all(path_of(number) + suffix, ignored);
  }

  database_ptr current() const {
    std::lock_guard guard{mutex_};
    if (!current_)
      throw storage_error{"the entity store is closed"};
    return current_;
  }

  database_ptr replace(database_ptr next) {
    std::lock_guard guard{mutex_};
    return std::exchange(current_, std::move(next));
  }

  const std::string directory_;
  const rocksdb::Options options_;
  const std::shared_ptr<fault_counts> counts_ =
      std::make_shared<fault_counts>();
  std::uint64_t number_ = 0; // of the current folder
  /// Null until one is needed.
  std::map<std::uint64_t, database_ptr, std::greater<>> predecessors_;
  mutable std::mutex mutex_; // guards the pointer below
  database_ptr current_;
};

} // namespace

std::shared_ptr<ordered_store> open_rocks(const std::string& directory,
                                          std::size_t memory) {
  return std::make_shared<rocks_store>(directory, memory, rocks_access::write);
}

std::shared_ptr<ordered_store> read_rocks(const std::string& directory) {
  return std::make_shared<rocks_store>(directory, 16u << 20,
                                       rocks_access::read);
}

} // namespace troupe::storage
