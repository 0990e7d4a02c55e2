#include <troupe/runtime/ctl/backup/chain_folder.hpp>

#include <algorithm>

#include <troupe/runtime/ctl/backup/timeline.hpp>

namespace troupe::ctl {

namespace {

void add_cut(backup_chain& to, cut_name name, std::uint64_t bytes) {
  to.cuts.push_back(std::move(name));
  to.sizes.push_back(bytes);
}

// Such names begin at 1 in each chain, so a copy may have mixed several.
void add_numbered(const backup_chain& files, std::vector<backup_chain>& to) {
  backup_chain chain{files.store, {}, {}, {}};
  std::uint64_t version = 0;
  auto readers =
      files.readers(0, files.cuts.size() - 1, cut_reader::purpose::index);
  for (std::size_t at = 0; at < files.cuts.size(); ++at) {
    auto name = files.cuts[at];
    try {
      auto cut = readers.take(at).index().cut;
      if (cut.number() != name.number)
        refuse_backup(files.path_at(at), "holds another cut");
      auto cluster = cluster_tag(cut.cluster_id());
      if (std::exchange(version, cut.manifest().map_version())
              > cut.manifest().map_version()
          || (!chain.cluster.empty() && chain.cluster != cluster))
        to.push_back(std::exchange(chain, {files.store, {}, {}, {}}));
      chain.cluster = cluster;
      name.time_ms = cut.manifest().time_ms();
      name.is_full = cut.base() == cut.number();
      name.follows_gap =
          !chain.cuts.empty()
          && name.time_ms > chain.cuts.back().time_ms
                                + (idle_interval + time_tolerance).count();
    } catch (const failure& why) {
      // A reader of that cut reports any other defect.
      if (why.code == exit_code::unreachable)
        throw;
    }
    add_cut(chain, name, files.sizes[at]);
  }
  to.push_back(std::move(chain));
}

// Of the files before `end` with the highest number, the one that `next` names.
std::size_t predecessor(const backup_chain& files, std::size_t end,
                        std::size_t next) try {
  auto last = end - 1;
  if (last == 0 || files.cuts[last - 1].number != files.cuts[last].number)
    return last;
  auto name = files.index_at(next).cut.previous_file();
  for (auto at = end;
       at-- > 0 && files.cuts[at].number == files.cuts[last].number;)
    if (files.cuts[at].file() == name)
      return at;
  return last;
} catch (const failure&) {
  return end - 1;
}

void add_branches(const backup_chain& files, std::vector<backup_chain>& to) {
  std::vector<bool> is_used(files.cuts.size());
  for (auto tip = files.cuts.size(); tip-- > 0;) {
    if (is_used[tip])
      continue;
    backup_chain chain{files.store, files.cluster, {}, {}};
    for (auto at = tip;;) {
      is_used[at] = true;
      add_cut(chain, files.cuts[at], files.sizes[at]);
      auto end = at;
      while (end > 0 && files.cuts[end - 1].number == files.cuts[at].number)
        --end;
      if (end == 0)
        break;
      at = predecessor(files, end, at);
    }
    std::ranges::reverse(chain.cuts);
    std::ranges::reverse(chain.sizes);
    to.push_back(std::move(chain));
  }
}

} // namespace

std::vector<backup_chain> chains_in(const store_ptr& store,
                                    const std::vector<stored_file>& files) {
  std::map<std::string, backup_chain> by_name;
  for (auto& file : files)
    if (auto name = cut_name::parse(file.name)) {
      auto& chain = by_name[name->chain];
      chain.store = store;
      chain.cluster = name->cluster();
      add_cut(chain, std::move(*name), file.bytes);
    }
  std::vector<backup_chain> all;
  for (auto& [name, chain] : by_name)
    name.empty() ? add_numbered(chain, all) : add_branches(chain, all);
  return all;
}

} // namespace troupe::ctl
