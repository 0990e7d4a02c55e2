#include <troupe/runtime/ctl/backup/backup_chain.hpp>

#include <troupe/runtime/ctl/backup/file_spool.hpp>

namespace troupe::ctl {

static void read_blocks(const backup_chain& chain, const file_spool& spool,
                        const std::vector<chain_state::block>& blocks,
                        const piece_sink& sink) {
  auto fetch = [&](const chain_state::block& one) {
    return chain.store->read(chain.cuts[one.cut].file(), one.offset, one.bytes);
  };
  std::vector<const chain_state::block*> absent;
  for (auto& one : blocks)
    if (!spool.has(one.cut))
      absent.push_back(&one);
  read_ahead<std::string> fetched{
      absent.size(),
      chain.store->is_remote() && absent.size() > 1 ? nested_reads : 1,
      [&](std::size_t index) { return fetch(*absent[index]); }};
  for (std::size_t taken = 0; auto& one : blocks) {
    auto bytes = spool.has(one.cut) ? spool.read(one.cut, one.offset, one.bytes)
                                    : fetched.take(taken++);
    sink(checked_block(chain.path_at(one.cut),
                       bytes ? std::move(*bytes) : fetch(one), one.bytes,
                       one.checksum));
  }
}

static void check_blocks(const cut_reader& file, const proto::ChainCut& cut,
                         bool is_remote) {
  std::vector<std::uint64_t> offsets{0};
  for (auto& block : cut.blocks())
    offsets.push_back(offsets.back() + block.bytes());
  auto count = offsets.size() - 1;
  read_ahead<std::size_t> checked{
      count, is_remote && !file.contents() ? parallel_reads : 1,
      [&](std::size_t index) {
        auto& block = cut.blocks(static_cast<int>(index));
        return file.block(offsets[index], block.bytes(), block.crc32c()).size();
      }};
  for (std::size_t index = 0; index < count; ++index)
    checked.take(index);
}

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
    to.is_doubtful = false;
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

read_ahead<cut_reader> backup_chain::readers(std::size_t first,
                                             std::size_t last,
                                             cut_reader::purpose why) const {
  return {last + 1 - first, store->is_remote() ? parallel_reads : 1,
          [=, this](std::size_t index) {
            return cut_reader{*store, file_at(first + index), why};
          }};
}

// The listing shows that the files in between exist, and their sizes.
chain_state backup_chain::state_at(std::size_t at,
                                   std::size_t increments_max) const {
  chain_state state;
  auto base = base_of(at);
  advance(state, base, {*store, file_at(base)});
  auto first = base + 1;
  if (store->is_remote() && at - base > increments_max) {
    first = at + 1 - increments_max;
    for (auto skipped = base + 1; skipped < first; ++skipped)
      state.added_bytes += sizes[skipped];
    for (auto& [name, partitions] : state.regions)
      for (auto& [number, one] : partitions)
        one.is_doubtful = true;
    state.newest = index_at(first - 1);
  }
  auto files = readers(first, at, cut_reader::purpose::index);
  for (auto next = first; next <= at; ++next)
    advance(state, next, files.take(next - first));
  if (first > base + 1) // an estimate
    state.added_blocks = state.added_blocks * (at - base) / increments_max;
  return state;
}

saved_cut backup_chain::open(std::size_t at) const {
  auto state = std::make_shared<chain_state>();
  auto spool = std::make_shared<file_spool>();
  auto base = base_of(at);
  auto files = readers(base, at, cut_reader::purpose::data);
  for (auto next = base; next <= at; ++next) {
    auto file = files.take(next - base);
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
  return {manifest,
          [*this, state, spool](int region, int partition, auto& sink) {
            auto& name = state->newest.cut.manifest().regions(region).name();
            read_blocks(*this, *spool,
                        state->regions.at(name).at(partition).blocks, sink);
          },
          store->is_remote() ? nested_reads : 1};
}

std::optional<failure>
backup_chain::each_usable(depth how,
                          const std::function<void(std::size_t)>& visit) const {
  std::optional<failure> defect;
  chain_state state;
  bool has_begun = false; // a full cut has been seen
  bool is_usable = false; // the previous cut
  auto files = readers(0, cuts.size() - 1,
                       how == depth::data ? cut_reader::purpose::data
                                          : cut_reader::purpose::index);
  for (std::size_t at = 0; at < cuts.size(); ++at) {
    if (has_begun && !follows_directly(at) && !defect)
      defect = missing_before(at);
    bool may_be_full = cuts[at].is_full || cuts[at].time_ms == 0;
    has_begun = has_begun || may_be_full;
    is_usable = may_be_full || (is_usable && follows_directly(at));
    try {
      if (is_usable && (how != depth::names || cuts[at].time_ms == 0)) {
        auto file = files.take(at);
        advance(state, at, file);
        if (how == depth::data)
          check_blocks(file, state.newest.cut, store->is_remote());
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
