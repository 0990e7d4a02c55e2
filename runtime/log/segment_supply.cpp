#include <troupe/runtime/log/segment_supply.hpp>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/log/segment.hpp>

namespace troupe::disk {

namespace {

// Syncing as it goes keeps the log's own sync from waiting behind all of it.
constexpr std::uint64_t fill_bytes = 1u << 20;

result<std::unique_ptr<file>>
fill_zero_file(file_system& fs, const std::string& path, std::uint64_t bytes) {
  auto out = fs.open(path, open_mode::create);
  if (out.error != 0)
    return failed_call("create", path, out.error);
  alignas(4096) static char nothing[fill_bytes]; // never written: no memory
  std::string_view zeros{nothing, fill_bytes};
  for (std::uint64_t at = 0; at < bytes; at += zeros.size()) {
    auto part =
        zeros.substr(0, std::min<std::uint64_t>(zeros.size(), bytes - at));
    // Pages of the cache would take longer than the disk, and be dropped.
    auto count = out.handle->write_durable(part, at);
    if (count < 0)
      return failed_call("write", path, static_cast<int>(count));
    if (static_cast<std::size_t>(count) == part.size())
      continue;
    if (auto ok = write_fully(*out.handle, path, part, at); !ok)
      return ok.error();
    if (auto rc = out.handle->fsync(); rc != 0)
      return failed_call("sync", path, rc);
  }
  return std::move(out.handle);
}

// Durable, and in one step.
result<void> name_file(file_system& fs, const std::string& from,
                       const std::string& to) {
  if (auto rc = fs.rename(from, to); rc != 0)
    return failed_call("rename", from, rc);
  return sync_directory(fs, parent_directory(to));
}

} // namespace

result<std::unique_ptr<file>>
make_zero_file(file_system& fs, const std::string& path, std::uint64_t bytes) {
  auto temporary = path + ".tmp";
  auto filled = fill_zero_file(fs, temporary, bytes);
  if (!filled) {
    fs.unlink(temporary);
    return filled;
  }
  if (auto ok = name_file(fs, temporary, path); !ok)
    return ok.error();
  return filled;
}

segment_supply::segment_supply(file_system& fs, std::string directory,
                               std::uint64_t segment_bytes, bool background)
    : fs_(fs),
      directory_(std::move(directory)),
      segment_bytes_(segment_bytes),
      background_(background) {
  if (background_)
    thread_ = std::thread{[this] { run(); }};
}

segment_supply::~segment_supply() {
  {
    std::unique_lock lock{mutex_};
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable())
    thread_.join();
}

void segment_supply::adopt(std::uint64_t seq, std::unique_ptr<file> ready) {
  std::unique_lock lock{mutex_};
  ready_seq_ = seq;
  ready_ = std::move(ready);
}

void segment_supply::request(std::uint64_t seq) {
  std::unique_lock lock{mutex_};
  if (wanted_ == seq || (ready_ && ready_seq_ == seq))
    return;
  wanted_ = seq;
  if (background_)
    changed_.notify_all();
  else
    fill(lock);
}

result<std::unique_ptr<file>> segment_supply::take(std::uint64_t seq) {
  std::unique_lock lock{mutex_};
  changed_.wait(lock, [&] { return wanted_ != seq; });
  if (failure_)
    return *failure_;
  auto ready = ready_seq_ == seq ? std::move(ready_) : nullptr;
  lock.unlock();
  // It may have waited for weeks, and look like an old log to who tidies up.
  auto path = directory_ + "/" + segment_name(seq);
  if (ready && fs_.open(path, open_mode::read).error != -ENOENT)
    return ready;
  ready.reset(); // its room is needed
  return make(seq);
}

bool segment_supply::starved() const {
  std::unique_lock lock{mutex_};
  return starved_;
}

std::optional<refusal> segment_supply::failure() const {
  std::unique_lock lock{mutex_};
  return failure_;
}

result<void> segment_supply::use_again(const std::string& path) {
  constexpr std::size_t old_max = 8;
  std::unique_lock lock{mutex_};
  bool wanted = old_.size() < old_max;
  // Recovery deletes what has such a name.
  auto name = directory_ + "/old-" + std::to_string(++old_count_) + ".log.tmp";
  lock.unlock();
  bool renamed = wanted && fs_.rename(path, name) == 0; // a name may need room
  if (auto rc = renamed ? 0 : fs_.unlink(path); rc != 0 && rc != -ENOENT)
    return failed_call("delete", path, rc);
  // Until then a power failure may give it its name back.
  if (auto ok = sync_directory(fs_, directory_); !ok)
    return ok;
  lock.lock();
  if (renamed)
    old_.push_back(std::move(name));
  return {};
}

void segment_supply::give_room() {
  std::unique_lock lock{mutex_};
  for (auto& one : std::exchange(old_, {}))
    fs_.unlink(one);
}

result<std::unique_ptr<file>> segment_supply::make(std::uint64_t seq) {
  auto path = directory_ + "/" + segment_name(seq);
  std::unique_lock lock{mutex_};
  while (!old_.empty()) {
    auto old = std::move(old_.back());
    old_.pop_back();
    lock.unlock();
    auto used = make_of(old, path);
    if (used && *used)
      return used;
    fs_.unlink(old);
    if (!used)
      return used;
    lock.lock();
  }
  lock.unlock();
  return make_zero_file(fs_, path, segment_bytes_);
}

// Null: it has another size, or was deleted.
result<std::unique_ptr<file>> segment_supply::make_of(const std::string& old,
                                                      const std::string& path) {
  auto out = fs_.open(old, open_mode::write);
  if (out.error != 0 && out.error != -ENOENT)
    return failed_call("open", old, out.error);
  if (out.error != 0
      || out.handle->size() != static_cast<std::int64_t>(segment_bytes_))
    return std::unique_ptr<file>{};
  std::string zeros(sector_bytes, '\0');
  if (auto ok = write_fully(*out.handle, old, zeros, 0); !ok)
    return ok.error();
  if (auto rc = out.handle->fsync(); rc != 0)
    return failed_call("sync", old, rc);
  if (auto ok = name_file(fs_, old, path); !ok)
    return ok.error();
  return std::move(out.handle);
}

void segment_supply::fill(std::unique_lock<std::mutex>& lock) {
  auto seq = wanted_;
  lock.unlock();
  auto made = make(seq);
  if (made)
    (*made)->drop_cache(); // it is to be written past it
  lock.lock();
  starved_ = !made && made.error().code == errc::no_space;
  if (!made && !starved_ && !made.error().for_descriptors)
    failure_ = made.error();
  ready_ = made ? std::move(*made) : nullptr;
  ready_seq_ = made ? seq : 0;
  wanted_ = 0;
  changed_.notify_all();
}

void segment_supply::run() {
  name_thread("troupe.prealloc");
  std::unique_lock lock{mutex_};
  for (;;) {
    changed_.wait(lock, [&] { return stopping_ || wanted_ != 0; });
    if (stopping_)
      return;
    fill(lock);
  }
}

} // namespace troupe::disk
