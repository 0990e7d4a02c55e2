#include <troupe/runtime/ctl/backup/backup_chain.hpp>

#include <troupe/runtime/ctl/backup/file_spool.hpp>

namespace troupe::ctl {

void chain_state::add(std::size_t cut, cut_index index) {
  auto& manifest = index.cut.manifest();
  if (index.cut.base() == index.cut.number()) {
    *this = {{}, {}, manifest.time_ms(), index.file_bytes};
  } else {
    added_bytes += index.file_bytes;
    added_blocks += index.cut.blocks_size();
  }
  std::uint64_t offset = 0;
  for (auto& one : index.cut.blocks()) {
    auto& to = regions[manifest.regions(static_cast<int>(one.region())).name()]
                      [one.partition()];
    if (one.starts_state())
      to.blocks.clear();
    to.blocks.push_back({cut, offset, one.bytes(), one.crc32c()});
    to.last = {epoch{one.epoch()}, one.number()};
    offset += one.bytes();
  }
  newest = std::move(index);
}

// A restore chooses its cut by the name, so that must be the file's own.
cut_index backup_chain::index_in(std::size_t at, const cut_reader& file) const {
  auto index = file.index();
  auto& cut = index.cut;
  auto& name = cuts[at];
  if (cut.number() != name.number || cut.manifest().time_ms() != name.time_ms
      || (cut.base() == cut.number()) != name.is_full
      || cluster_tag(cut.cluster_id()) != cluster)
    refuse_backup(path_at(at), "holds another cut than its name says");
  return index;
}

cut_index backup_chain::index_at(std::size_t at) const {
  return index_in(at, {*store, file_at(at)});
}

failure backup_chain::missing_before(std::size_t at) const try {
  auto name = index_at(at).cut.previous_file();
  refuse_backup(store->path_of(name.empty()
                                   ? cut_name{{}, cuts[at].number - 1}.file()
                                   : name),
                "is missing, and " + cuts[at].file() + " needs it");
} catch (const failure& why) {
  return why;
}

std::size_t backup_chain::base_of(std::size_t at) const {
  while (!cuts[at].is_full && follows_directly(at))
    --at;
  return at;
}

void backup_chain::advance(chain_state& state, std::size_t at,
                           const cut_reader& file) const {
  auto index = index_in(at, file);
  auto& cut = index.cut;
  auto& name = cuts[at];
  if (!name.is_full
      && (!follows_directly(at)
          || (!cut.previous_file().empty()
              && cut.previous_file() != cuts[at - 1].file())))
    throw missing_before(at);
  if (!name.is_full
      && (cut.previous().empty() || cut.previous() != state.newest.digest))
    refuse_backup(path_at(at), "does not continue " + path_at(at - 1));
  state.add(at, std::move(index));
}

chain_state backup_chain::state_at(std::size_t at) const {
  chain_state state;
  for (auto next = base_of(at); next <= at; ++next)
    advance(state, next, {*store, file_at(next)});
  return state;
}

saved_cut backup_chain::open(std::size_t at) const {
  auto state = std::make_shared<chain_state>();
  auto spool = std::make_shared<file_spool>();
  for (auto next = base_of(at); next <= at; ++next) {
    cut_reader file{*store, file_at(next)};
    advance(*state, next, file);
    if (file.contents())
      spool->add(next, *file.contents());
  }
  auto manifest = state->newest.cut.manifest();
  for (auto& region : *manifest.mutable_regions())
    for (partition_id p = 0; p < region.settings().partitions(); ++p) {
      auto& blocks = state->regions[region.name()][p].blocks;
      if (blocks.empty())
        refuse_backup(path_at(at), "lacks a partition");
      auto& file = *region.add_files();
      for (auto& block : blocks)
        file.set_bytes(file.bytes() + block.bytes);
    }
  return {
      manifest, [*this, state, spool](int region, int partition, auto& sink) {
        auto& name = state->newest.cut.manifest().regions(region).name();
        for (auto& [cut, offset, bytes, checksum] :
             state->regions.at(name).at(partition).blocks) {
          auto block = spool->read(cut, offset, bytes);
          sink(checked_block(path_at(cut),
                             block
                                 ? std::move(*block)
                                 : store->read(cuts[cut].file(), offset, bytes),
                             bytes, checksum));
        }
      }};
}

std::optional<failure>
backup_chain::each_usable(depth how,
                          const std::function<void(std::size_t)>& visit) const {
  std::optional<failure> defect;
  chain_state state;
  bool has_begun = false; // a full cut has been seen
  bool is_usable = false; // the previous cut
  for (std::size_t at = 0; at < cuts.size(); ++at) {
    if (has_begun && !follows_directly(at) && !defect)
      defect = missing_before(at);
    bool may_be_full = cuts[at].is_full || cuts[at].time_ms == 0;
    has_begun = has_begun || may_be_full;
    is_usable = may_be_full || (is_usable && follows_directly(at));
    try {
      if (is_usable && (how != depth::names || cuts[at].time_ms == 0)) {
        cut_reader file{*store, file_at(at)};
        advance(state, at, file);
        std::uint64_t offset = 0;
        for (auto& block : state.newest.cut.blocks())
          offset +=
              how == depth::data
                  ? file.block(offset, block.bytes(), block.crc32c()).size()
                  : 0;
      }
    } catch (const failure& error) {
      defect = defect.value_or(error);
      is_usable = false;
    }
    if (is_usable)
      visit(at);
  }
  return defect;
}

} // namespace troupe::ctl
