#include <troupe/runtime/store/rocks/fault_listener.hpp>

#include <cstdlib>
#include <utility>

namespace troupe::storage {

static std::uint64_t number_at(const std::string& text, std::size_t offset) {
  return offset < text.size() ? std::strtoull(&text[offset], nullptr, 10) : 0;
}

// RocksDB reports most unknown formats as corruption, so only the text tells
// them apart. An implausible number comes from a damaged footer.
bool is_unknown_format(const rocksdb::Status& status) {
  if (!status.IsCorruption())
    return status.IsNotSupported();
  auto text = status.ToString();
  for (auto [part, limit] : {std::pair{"unsupported format_version", 100u},
                             {"unsupported checksum type", 10u}})
    if (auto at = text.find(part); at != text.npos) {
      auto number = number_at(text, text.find_first_of("0123456789", at));
      return number > 0 && number < limit;
    }
  for (auto* part :
       {"Unsupported compression", "unknown tag", "custom field not supported"})
    if (text.contains(part))
      return true;
  return false;
}

bool is_damage(const rocksdb::Status& status) {
  return (status.IsCorruption() && !is_unknown_format(status))
         || status.IsPathNotFound() || status.IsNotFound();
}

void fault_listener::add(const rocksdb::Status& error) {
  std::lock_guard guard{mutex_};
  if (is_damage(error)) {
    if (damage_.ok())
      damage_ = error;
  } else if (error.IsIOError()) {
    ++counts_->io_errors;
    auto text = error.ToString();
    if (auto end = text.rfind(".sst"); end != text.npos)
      suspects_.insert(number_at(text, text.rfind('/', end) + 1));
  }
}

rocksdb::Status fault_listener::damage() const {
  std::lock_guard guard{mutex_};
  return damage_;
}

std::set<std::uint64_t> fault_listener::take_suspects() {
  std::lock_guard guard{mutex_};
  return std::exchange(suspects_, {});
}

rocksdb::Status fault_listener::failure() const {
  std::lock_guard guard{mutex_};
  return failure_;
}

// RocksDB recovers by itself from lesser errors, such as a lack of space.
void fault_listener::OnBackgroundError(rocksdb::BackgroundErrorReason,
                                       rocksdb::Status* error) {
  add(*error);
  if (error->severity() >= rocksdb::Status::kFatalError)
    set_failure(*error);
}

void fault_listener::set_failure(const rocksdb::Status& error) {
  std::lock_guard guard{mutex_};
  failure_ = error;
}

void fault_listener::OnStallConditionsChanged(
    const rocksdb::WriteStallInfo& info) {
  if (info.condition.prev == rocksdb::WriteStallCondition::kNormal)
    ++counts_->write_stalls;
}

} // namespace troupe::storage
