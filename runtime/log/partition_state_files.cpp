#include <troupe/runtime/log/partition_state_files.hpp>

#include <cctype>
#include <cerrno>
#include <set>

#include <troupe/runtime/log/bytes.hpp>
#include <troupe/runtime/log/crc32c.hpp>

namespace troupe::disk {

namespace {

// magic | u32 version | u32 crc32c of what follows | u64 epoch | u32 partition
// | u32 bytes of the region's name | the name | the state
constexpr std::string_view state_magic = "troupePS";
constexpr std::uint32_t state_version = 1;
constexpr std::size_t checked_at = 16;
constexpr std::size_t fixed_bytes = 32;
constexpr std::size_t region_bytes_max = 200;
constexpr std::string_view suffix = ".state";

// Letters, digits and what else no file system minds; the rest as %xx. Upper
// case is escaped too, for file systems that do not tell it apart.
std::string stem_of(std::string_view region) {
  std::string to;
  for (unsigned char c : region) {
    if ((c >= 'a' && c <= 'z') || std::isdigit(c) || c == '_' || c == '-')
      to += static_cast<char>(c);
    else
      to += "%" + to_hex(std::string(1, static_cast<char>(c)));
  }
  return to;
}

std::string file_name(std::string_view region, partition_id partition) {
  return stem_of(region) + "." + std::to_string(partition)
         + std::string{suffix};
}

bool sum_holds(std::string_view all) {
  return get<std::uint32_t>(all.data() + checked_at - 4)
         == crc32c(0, all.substr(checked_at));
}

// All of the file, if its checksum holds.
result<std::string> read_sound(file_system& fs, const std::string& file) {
  auto bytes = read_file(fs, file);
  if (!bytes)
    return bytes;
  std::string_view all{*bytes};
  if (all.size() < fixed_bytes || !all.starts_with(state_magic))
    return refusal{errc::foreign, file + ": is not a partition's state"};
  if (!sum_holds(all))
    return refusal{errc::corrupt, file + ": is damaged"};
  if (get<std::uint32_t>(all.data() + state_magic.size()) != state_version)
    return refusal{errc::foreign,
                   file + ": was written by another version of troupe"};
  return bytes;
}

} // namespace

partition_state_files::partition_state_files(file_system& fs,
                                             std::string directory)
    : fs_(&fs), directory_(std::move(directory)) {
}

result<partition_state_files>
partition_state_files::open(const directory_lock& lock) {
  auto directory = lock.directory() + "/partitions";
  if (auto ok = make_directory(lock.fs(), directory); !ok)
    return ok.error();
  return partition_state_files{lock.fs(), std::move(directory)};
}

std::string partition_state_files::path(std::string_view region,
                                        partition_id partition) const {
  return directory_ + "/" + file_name(region, partition);
}

result<void> partition_state_files::save(std::string_view region,
                                         partition_id partition, epoch which,
                                         std::string_view bytes) {
  if (file_name(region, partition).size() > region_bytes_max)
    return refusal{errc::invalid, "the region's name is too long for a file "
                                  "name; its partitions cannot be saved"};
  std::string to{state_magic};
  put(to, state_version);
  put(to, std::uint32_t{0});
  put(to, which.value);
  put(to, partition);
  put(to, static_cast<std::uint32_t>(region.size()));
  to.append(region).append(bytes);
  put(to.data() + checked_at - 4,
      crc32c(0, std::string_view{to}.substr(checked_at)));
  changed_ = true;
  return replace_file(*fs_, path(region, partition), to);
}

result<std::optional<partition_state>>
partition_state_files::load(std::string_view region,
                            partition_id partition) const {
  return read(path(region, partition), region, partition);
}

result<std::optional<partition_state>>
partition_state_files::read(const std::string& file, std::string_view region,
                            partition_id partition) const {
  auto bytes = read_sound(*fs_, file);
  if (!bytes && bytes.error().code == errc::not_found)
    return std::optional<partition_state>{};
  if (!bytes)
    return bytes.error();
  std::string_view all{*bytes};
  partition_state to;
  to.epoch.value = get<std::uint64_t>(all.data() + checked_at);
  to.partition = get<std::uint32_t>(all.data() + checked_at + 8);
  auto name_bytes = get<std::uint32_t>(all.data() + checked_at + 12);
  to.region = all.substr(fixed_bytes, name_bytes);
  if (to.region != region || to.partition != partition)
    return refusal{errc::foreign, file + ": is another partition's state"};
  to.bytes = all.substr(fixed_bytes + name_bytes);
  return std::optional<partition_state>{std::move(to)};
}

namespace {

std::string aside_of(const std::string& file, epoch which) {
  return file + ".unread-" + std::to_string(which.value);
}

} // namespace

// What cannot be read may be of any epoch.
bool partition_state_files::is_of(const std::string& file, epoch which) const {
  auto in = fs_->open(file, open_mode::read);
  if (in.error != 0)
    return failed_call("open", file, in.error).code != errc::not_found;
  auto head = read_fully(*in.handle, file, 0, fixed_bytes);
  if (!head || head->size() < fixed_bytes || !head->starts_with(state_magic)
      || get<std::uint64_t>(head->data() + checked_at) == which.value)
    return true;
  auto all = read_file(*fs_, file); // its epoch may be what is damaged
  if (!all || all->size() < fixed_bytes)
    return all || all.error().code != errc::not_found;
  put(all->data() + checked_at, which.value);
  return sum_holds(*all);
}

bool partition_state_files::has(std::string_view region, partition_id partition,
                                epoch which) const {
  auto file = path(region, partition);
  return is_of(file, which)
         || fs_->open(aside_of(file, which), open_mode::read).error != -ENOENT;
}

result<std::optional<partition_state>>
partition_state_files::find(std::string_view region, partition_id partition,
                            epoch which) {
  auto file = path(region, partition);
  auto aside = aside_of(file, which);
  if (is_of(file, which)) {
    auto found = read(file, region, partition);
    if (found && *found)
      return found;
    changed_ = true;
    if (!found && (fs_->rename(file, aside) != 0 || !sync()))
      return found;
  }
  auto mended = read(aside, region, partition);
  if (mended && *mended) {
    auto& state = **mended;
    state.epoch = which; // whoever put it there wants it, however old it is
    if (save(region, partition, which, state.bytes) && fs_->unlink(aside) == 0)
      (void)sync();
  }
  return mended;
}

result<std::size_t> partition_state_files::verify() const {
  std::vector<std::string> names;
  if (auto rc = fs_->list(directory_, names); rc != 0)
    return failed_call("list", directory_, rc);
  std::erase_if(names, [](auto& name) { return !name.ends_with(suffix); });
  for (auto& name : names)
    if (auto bytes = read_sound(*fs_, directory_ + "/" + name); !bytes)
      return bytes.error();
  return names.size();
}

result<void> partition_state_files::remove(std::string_view region,
                                           partition_id partition) {
  auto file = path(region, partition);
  if (auto rc = fs_->unlink(file); rc != 0) {
    auto why = failed_call("delete", file, rc);
    if (why.code != errc::not_found)
      return why;
  } else {
    changed_ = true;
  }
  return {};
}

result<void> partition_state_files::remove_all() {
  changed_ = true;
  std::vector<std::string> names;
  if (auto rc = fs_->list(directory_, names); rc != 0)
    return failed_call("list", directory_, rc);
  for (auto& name : names)
    if (auto rc = fs_->unlink(directory_ + "/" + name); rc != 0)
      return failed_call("delete", directory_ + "/" + name, rc);
  return {};
}

result<void>
partition_state_files::remove_except(const std::vector<std::string>& regions) {
  changed_ = true;
  std::set<std::string> stems;
  for (auto& region : regions)
    stems.insert(stem_of(region));
  std::vector<std::string> names;
  if (auto rc = fs_->list(directory_, names); rc != 0)
    return failed_call("list", directory_, rc);
  for (auto& name : names) {
    auto dot = name.find('.');
    auto end = name.find_first_not_of("0123456789", dot + 1);
    if (dot == name.npos || end == name.npos || end == dot + 1
        || !std::string_view{name}.substr(end).starts_with(suffix)
        || stems.contains(name.substr(0, dot)))
      continue;
    if (auto rc = fs_->unlink(directory_ + "/" + name); rc != 0)
      return failed_call("delete", directory_ + "/" + name, rc);
  }
  return {};
}

result<void> partition_state_files::sync() {
  if (!changed_)
    return {};
  auto synced = sync_directory(*fs_, directory_);
  changed_ = !synced;
  return synced;
}

} // namespace troupe::disk
