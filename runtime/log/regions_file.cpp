#include <troupe/runtime/log/regions_file.hpp>

#include <troupe/runtime/log/bytes.hpp>
#include <troupe/runtime/log/crc32c.hpp>

namespace troupe::disk {

static std::string regions_head(const identity& who) {
  auto cluster = who.events_cluster();
  return "troupeRG" + std::string{cluster.begin(), cluster.end()};
}

static std::string regions_path(const directory_lock& lock) {
  return lock.directory() + "/regions";
}

result<void> store_regions(const directory_lock& lock, const identity& who,
                           const proto::MapSnapshot& list) {
  auto bytes = regions_head(who) + list.SerializeAsString();
  put(bytes, crc32c(0, bytes));
  auto written = replace_file(lock.fs(), regions_path(lock), bytes);
  return written ? sync_directory(lock.fs(), lock.directory()) : written;
}

std::optional<proto::MapSnapshot> load_regions(const directory_lock& lock,
                                               const identity& who) {
  auto head = regions_head(who);
  auto bytes = read_file(lock.fs(), regions_path(lock));
  if (!bytes || bytes->size() < head.size() + sizeof(std::uint32_t))
    return std::nullopt;
  std::string_view all{bytes->data(), bytes->size() - sizeof(std::uint32_t)};
  proto::MapSnapshot out;
  if (!all.starts_with(head)
      || crc32c(0, all) != get<std::uint32_t>(all.data() + all.size())
      || !out.ParseFromString(std::string{all.substr(head.size())}))
    return std::nullopt;
  return out;
}

} // namespace troupe::disk
