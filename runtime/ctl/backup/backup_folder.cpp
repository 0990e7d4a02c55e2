#include <troupe/runtime/ctl/backup/backup_folder.hpp>

#include <algorithm>
#include <filesystem>
#include <set>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/backup/backup_files.hpp>
#include <troupe/runtime/ctl/backup/chain_folder.hpp>
#include <troupe/runtime/ctl/backup/timeline.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>

namespace troupe::ctl {

static std::string distance_text(std::uint64_t cut_ms, std::uint64_t time_ms) {
  return "the last cut up to that time is of " + exact_utc_text(cut_ms) + ", "
         + std::to_string((time_ms - cut_ms) / 1000) + " s earlier";
}

backup_folder::backup_folder(store_ptr store)
    : store_(std::move(store)),
      files_(store_->list()),
      chains_(chains_in(store_, files_)) {
}

std::vector<std::string> backup_folder::clusters(const std::string& id) const {
  std::set<std::string> found;
  for (auto& one : chains_)
    if (one.cluster.starts_with(cluster_tag(id)))
      found.insert(one.cluster);
  if (found.empty())
    throw failure{exit_code::refused,
                  store_->location() + " holds no backup chain"
                      + (id.empty() ? "" : " of the cluster " + id),
                  "troupectl backup follow makes one"};
  std::vector<std::string> tags{found.begin(), found.end()};
  std::ranges::stable_sort(tags, {}, [&](auto& tag) {
    return cluster_chains{chains_, tag}.latest_time_ms();
  });
  return tags;
}

cluster_chains backup_folder::chains_of(const std::string& id) const {
  auto found = clusters(id);
  if (found.size() == 1)
    return {chains_, found[0]};
  for (auto& tag : found)
    tag += " (until " + utc_text(cluster_chains{chains_, tag}.latest_time_ms())
           + ')';
  throw failure{exit_code::refused,
                store_->location() + " holds the chains of several clusters: "
                    + list_of(found),
                "choose one with --cluster ID; a restore or a recovery gives a "
                "cluster a new id"};
}

std::vector<std::string> backup_folder::strays() const {
  std::vector<std::string> names;
  for (auto& one : files_)
    if (one.name.ends_with(".cut") && !cut_name::parse(one.name))
      names.push_back(one.name);
  return names;
}

void backup_folder::refuse_as_too_early(std::uint64_t first_ms) const {
  throw failure{
      exit_code::refused,
      store_->location() + " has no cut before " + exact_utc_text(first_ms),
      "see troupectl backup list --all, and choose a file with --cut"};
}

chosen_cut backup_folder::open_single(const cut_choice& choice) const {
  chosen_cut out{backup_files{store_}.open(files_)};
  auto made_ms = out.files.manifest.time_ms();
  auto time_ms = choice.time_ms.value_or(made_ms);
  if (time_ms < made_ms)
    refuse_as_too_early(made_ms);
  if (std::chrono::milliseconds{time_ms - made_ms}
      > idle_interval + time_tolerance)
    out.shortfall = distance_text(made_ms, time_ms) + ": it is a single backup";
  return out;
}

chosen_cut backup_folder::open_file(const std::string& name) const {
  for (auto& chain : chains_)
    if (auto found = std::ranges::find(chain.cuts, name, &cut_name::file);
        found != chain.cuts.end())
      return {chain.open(found - chain.cuts.begin())};
  throw failure{exit_code::refused, "no chain has " + store_->path_of(name),
                "see troupectl backup list --all"};
}

chosen_cut backup_folder::open(const cut_choice& choice) const {
  if (!choice.file.empty())
    return open_file(std::filesystem::path{choice.file}.filename());
  if (files_.empty())
    throw failure{exit_code::refused,
                  store_->location()
                      + " holds no backup: manifest.json is missing, and there "
                        "is no chain",
                  "check the location"};
  if (chains_.empty())
    return open_single(choice);
  auto own = chains_of(choice.cluster);
  auto found = choice.time_ms ? own.find(*choice.time_ms) : own.latest();
  if (!found) {
    auto& first = *own.chains().front();
    refuse_as_too_early(first.index_at(0).cut.manifest().time_ms());
  }
  chosen_cut out{found->open()};
  if (own.chains().size() > 1)
    out.notices.push_back(
        "the cluster has " + std::to_string(own.chains().size())
        + " chains here, of which " + found->name().file()
        + " is the latest cut" + (choice.time_ms ? " up to that time" : ""));
  if (!choice.time_ms)
    return out;
  auto distance = distance_text(found->name().time_ms, *choice.time_ms);
  if (auto doubt = own.doubt(*found, *choice.time_ms); !doubt.empty())
    out.shortfall = distance + ": " + doubt;
  else if (std::chrono::milliseconds{*choice.time_ms - found->name().time_ms}
           > time_tolerance)
    out.notices.push_back(distance);
  return out;
}

} // namespace troupe::ctl
