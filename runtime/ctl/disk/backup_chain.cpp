#include <troupe/runtime/ctl/disk/backup_chain.hpp>

#include <algorithm>
#include <charconv>
#include <set>

#include <troupe/runtime/ctl/disk/disk_refusals.hpp>

namespace troupe::ctl {

static constexpr std::size_t name_digits = 12;

backup_chain::backup_chain(std::string directory)
    : directory_(std::move(directory)) {
  if (auto marks = numbers_with(".first"); !marks.empty())
    first_ = marks.back();
  for (auto* suffix : {".first", ".last", ".cut"})
    if (auto numbers = numbers_with(suffix); !numbers.empty())
      last_ = std::max(last_, numbers.back());
}

std::vector<std::uint64_t>
backup_chain::numbers_with(std::string_view suffix) const {
  std::vector<std::string> names;
  if (auto error = disk::posix_file_system().list(directory_, names);
      error != 0 && error != -ENOENT)
    refuse(disk::failed_call("list", directory_, error));
  std::vector<std::uint64_t> numbers;
  for (auto& name : names) {
    std::uint64_t number = 0;
    auto* end =
        std::from_chars(name.data(), name.data() + name.size(), number).ptr;
    if (end - name.data() == name_digits && end == suffix && number > 0)
      numbers.push_back(number);
  }
  return numbers;
}

std::string backup_chain::path_of(std::uint64_t number,
                                  const char* suffix) const {
  auto digits = std::to_string(number);
  digits.insert(0, name_digits - std::min(name_digits, digits.size()), '0');
  return directory_ + '/' + digits + suffix;
}

// -- reading ------------------------------------------------------------------

cut_index backup_chain::index_of(std::uint64_t number) const {
  auto index = read_cut_index(path_of(number));
  if (index.cut.number() != number)
    refuse_backup(path_of(number),
                  "holds cut " + std::to_string(index.cut.number()));
  return index;
}

void backup_chain::advance(chain_state& state, std::uint64_t number) const {
  auto index = index_of(number);
  auto& cut = index.cut;
  if (cut.base() == number) {
    state = {{}, {}, cut.manifest().time_ms(), index.file_bytes};
  } else if (!cut.previous().empty() && cut.previous() == state.newest.digest) {
    state.added_bytes += index.file_bytes;
    state.added_blocks += cut.blocks_size();
  } else {
    refuse_backup(path_of(number), "does not continue " + path_of(number - 1));
  }
  std::uint64_t offset = 0;
  for (auto& block : cut.blocks()) {
    auto& region = cut.manifest().regions(static_cast<int>(block.region()));
    auto& partition = state.regions[region.name()][block.partition()];
    if (block.starts_state())
      partition.blocks.clear();
    partition.blocks.push_back({number, offset, block.bytes(), block.crc32c()});
    partition.last = {epoch{block.epoch()}, block.number()};
    offset += block.bytes();
  }
  state.newest = std::move(index);
}

chain_state backup_chain::state_at(std::uint64_t number) const {
  chain_state state;
  for (auto next = index_of(number).cut.base(); next <= number; ++next)
    advance(state, next);
  return state;
}

// A defective file matters only if it might be the cut that is asked for.
std::optional<std::uint64_t> backup_chain::find(std::uint64_t time_ms) const {
  auto present = numbers_with(".cut");
  std::optional<std::uint64_t> found;
  for (; !found && !present.empty() && present.back() >= first_;
       present.pop_back())
    try {
      auto time = index_of(present.back()).cut.manifest().time_ms();
      if (time == time_ms)
        return present.back();
      if (time < time_ms)
        found = present.back();
    } catch (const failure&) {
      continue;
    }
  if (auto next = found ? *found + 1 : first_; next <= last_)
    index_of(next);
  return found;
}

saved_cut backup_chain::open(std::uint64_t number) const {
  auto state = std::make_shared<chain_state>(state_at(number));
  auto manifest = state->newest.cut.manifest();
  for (auto& region : *manifest.mutable_regions())
    for (partition_id p = 0; p < region.settings().partitions(); ++p) {
      std::uint64_t bytes = 0;
      for (auto& block : state->regions[region.name()][p].blocks)
        bytes += block.bytes;
      if (bytes == 0)
        refuse_backup(path_of(number), "lacks a partition");
      region.add_files()->set_bytes(bytes);
    }
  return {manifest, [*this, state](int region, int partition, auto& sink) {
            auto& name = state->newest.cut.manifest().regions(region).name();
            for (auto& block : state->regions.at(name).at(partition).blocks)
              sink(read_block(path_of(block.cut), block.offset, block.bytes,
                              block.checksum));
          }};
}

std::optional<failure> backup_chain::each_usable(
    const std::function<void(const cut_index&)>& visit) const {
  std::set<std::uint64_t> numbers{first_};
  for (auto number : numbers_with(".cut"))
    if (number >= first_)
      numbers.insert(
          {number, std::min(number + 1, last_)}); // and the start of each hole
  std::optional<failure> defect;
  for (chain_state state; auto number : numbers)
    try {
      advance(state, number);
      visit(state.newest);
    } catch (const failure& error) {
      defect = defect.value_or(error);
    }
  return defect;
}

std::string backup_chain::cluster_id() const {
  for (auto numbers = numbers_with(".cut"); !numbers.empty();
       numbers.pop_back())
    try {
      return index_of(numbers.back()).cut.cluster_id();
    } catch (const failure&) {
      continue;
    }
  return {};
}

void backup_chain::check_presence(std::uint64_t from) const {
  for (; from <= last_; ++from)
    open_backup_file(path_of(from));
}

void backup_chain::verify() const {
  chain_state state;
  for (auto number = first_; number <= last_; ++number) {
    advance(state, number);
    std::uint64_t offset = 0;
    for (auto& block : state.newest.cut.blocks())
      offset +=
          read_block(path_of(number), offset, block.bytes(), block.crc32c())
              .size();
  }
}

// -- changing -----------------------------------------------------------------

// If a crash leaves two markers, the higher one counts.
void backup_chain::move_marker(const char* suffix, std::uint64_t from,
                               std::uint64_t to) const {
  auto& files = disk::posix_file_system();
  if (files.rename(path_of(from, suffix), path_of(to, suffix)) != 0)
    write_new_file(path_of(to, suffix), {}, backup_file_mode);
  check(disk::sync_directory(files, directory_));
}

void backup_chain::extend() {
  ++last_;
  check(disk::sync_directory(disk::posix_file_system(),
                             directory_)); // [INV-STORE-9]
  move_marker(".last", last_ - 1, last_);
}

std::uint64_t backup_chain::prune(std::uint64_t first) {
  if (first > first_)
    move_marker(".first", std::exchange(first_, first), first);
  std::uint64_t bytes = 0;
  for (auto number : numbers_with(".cut")) {
    if (number >= first_)
      break;
    auto path = path_of(number);
    bytes += open_backup_file(path)->size();
    if (auto error = disk::posix_file_system().unlink(path); error != 0)
      refuse(disk::failed_call("unlink", path, error));
  }
  return bytes;
}

} // namespace troupe::ctl
