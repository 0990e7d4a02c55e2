#include <set>
#include <thread>
#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/storage_client.hpp>
#include <troupe/runtime/ctl/output/show.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/warn.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

// Returns the merged replies, and adds the members that it has missed.
static proto::StorageReply run_everywhere(storage_client& cluster,
                                          proto::StorageRequest::Step step,
                                          const proto::StorageRequest& request,
                                          std::set<std::string>& missed) {
  for (auto& [id, node] : cluster.map().nodes())
    if (node.is_member() && node.liveness != liveness::up && node.incarnation)
      missed.insert(printable(node.name));
  proto::StorageReply all;
  for (auto busy = cluster.running_nodes(); !busy.empty();) {
    std::erase_if(busy, [&](node_id node) {
      auto reply = cluster.ask(step, node, request);
      all.MergeFrom(reply);
      return reply.is_done();
    });
    if (!busy.empty())
      std::this_thread::sleep_for(std::chrono::seconds{1});
  }
  return all;
}

// Counts those without a journal. Returns false if a partition did not answer.
static bool count_jobs(session& with, const std::string& region,
                       region_counts& jobs) {
  auto target = "/v1/regions/" + http::percent_encode(region)
                + "/pending/count?kind=effects&cursor=";
  std::string cursor;
  bool is_complete = true;
  do {
    auto page = with.get(target + http::percent_encode(cursor));
    is_complete = is_complete && !page.contains("missed");
    for (auto& group : rows_of(page, "groups"))
      if (auto count = number_of(group, "unjournalled_jobs"))
        jobs[region] += count;
    cursor = text_of(page, "next");
  } while (!cursor.empty());
  return is_complete;
}

std::string describe_counts(const region_counts& counts) {
  std::vector<std::string> parts;
  for (auto& [region, count] : counts)
    parts.push_back(std::to_string(count) + " in " + printable(region));
  return list_of(parts);
}

static void check_jobs(session& with, storage_client& cluster, bool is_forced) {
  region_counts others;
  cluster.ask(proto::StorageRequest::DESCRIBE);
  std::vector<std::string> unknown;
  for (auto& [id, region] : cluster.map().regions())
    try {
      if (region.growth.layout.base > 0
          && !count_jobs(with, region.settings.name, others))
        unknown.push_back(region.settings.name);
    } catch (const failure& error) {
      if (is_denied(error))
        throw;
      unknown.push_back(region.settings.name);
    }
  if (!unknown.empty() && !is_forced)
    throw failure{
        exit_code::refused,
        "the jobs of " + list_of(unknown)
            + " cannot be counted, because some partitions did not answer",
        "erased data may remain; check troupectl health, then compact again"};
  if (!others.empty() && !is_forced)
    throw failure{exit_code::refused,
                  "unfinished jobs without a journal may need the replies of "
                  "erased entities: "
                      + describe_counts(others),
                  "wait until they have ended; with --force, those that need "
                  "such a reply fail"};
}

static kept_copies kept_in(const proto::StorageReply& reply) {
  kept_copies sum;
  for (auto& one : reply.kept())
    for (auto [counts, more] : {std::pair{&sum.jobs, one.jobs()},
                                {&sum.steps, one.steps()},
                                {&sum.replies, one.replies()}})
      if (more > 0)
        (*counts)[one.region()] += more;
  return sum;
}

kept_copies compact_cluster(session& with, bool is_forced) {
  using step = proto::StorageRequest;
  storage_client cluster{
      with,
      "erased data may remain; check troupectl health, then compact again"};
  check_jobs(with, cluster, is_forced);
  auto count_partitions = [&] {
    cluster.ask(step::DESCRIBE);
    std::size_t count = 0;
    for (auto& [id, region] : cluster.map().regions())
      count += region.partitions.size();
    return count;
  };
  step purge;
  kept_copies kept;
  std::set<std::string> missed;
  // A split may have copied erased data into a partition that the step missed.
  for (std::size_t count = count_partitions(), covered = 0; covered != count;
       covered = std::exchange(count, count_partitions())) {
    with.progress("taking snapshots");
    auto all = run_everywhere(cluster, step::SNAPSHOT, {}, missed);
    *purge.mutable_marks() = all.marks();
    kept = kept_in(all);
  }
  with.progress("rewriting files");
  run_everywhere(cluster, step::PURGE, purge, missed);

  for (auto& [id, node] : cluster.map().nodes())
    if (node.liveness == liveness::left && node.keeps_disk)
      warn(node.name
           + " has left the cluster, so its files are unchanged: wipe "
             "its disk, or start it and compact again");
  std::map<region_id, std::set<partition_id>> compacted;
  for (auto& mark : purge.marks())
    compacted[region_id{mark.region()}].insert(mark.partition());
  std::vector<std::string> incomplete;
  for (auto& [id, region] : cluster.map().regions())
    if (region.settings.durable()
        && compacted[id].size() < region.partitions.size())
      incomplete.push_back(region.settings.name);
  std::string left, remedy;
  if (!incomplete.empty()) {
    left = "old events remain in " + list_of(incomplete)
           + ", because some partitions took no snapshot";
    remedy = "all partitions must be running, and partition actors need a "
             "working on_save";
  }
  if (!missed.empty()) {
    left += (left.empty() ? "" : "; ")
            + ("erased data may remain on the nodes that are not running: "
               + list_of({missed.begin(), missed.end()}));
    remedy += std::string{remedy.empty() ? "" : "; "}
              + "start those nodes and compact again, or forget them and wipe "
                "their disks";
  }
  if (!left.empty())
    throw failure{exit_code::refused, left, remedy};
  return kept;
}

} // namespace troupe::ctl
