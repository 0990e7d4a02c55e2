#pragma once

#include <troupe/runtime/ctl/backup/cluster_chains.hpp>
#include <troupe/runtime/ctl/client/session.hpp>

/// All of these throw `failure`.
namespace troupe::ctl {

saved_cut create_backup(session& with, const store_ptr& store);

struct follow_options {
  std::chrono::milliseconds interval = std::chrono::seconds{5};
  std::chrono::milliseconds full_interval = std::chrono::hours{24};
  bool begins_full = false;
  bool is_once = false;
  std::optional<std::chrono::milliseconds> kept_span; // none: it does not prune
};

/// Adds cuts to a chain. Unless it `is_once`, it retries after failures, and
/// ends at SIGTERM or SIGINT.
void follow_cluster(session& with, const store_ptr& store,
                    const follow_options& options);

/// Fails if the cut lacks records that its own totals count.
void require_intact(const saved_cut& files);

struct pruned {
  std::size_t cuts = 0;
  std::uint64_t bytes = 0;
  std::uint64_t from_ms = 0; // the time of the oldest full cut that is needed
  bool are_kept = false;     // by the store, as old versions
};
inline constexpr auto kept_versions_text =
    "the bucket has versioning, so it keeps the pruned cuts with any erased "
    "data in them; add a lifecycle rule with NoncurrentVersionExpiration";
/// Deletes the cuts that no restore to this time or a later one needs. It first
/// checks the cut for that time.
pruned prune_before(const cluster_chains& chains, std::uint64_t time_ms);

struct restore_options {
  bool holds = false;
  bool is_forced = false;
};

struct restore_result {
  std::vector<std::string> notices;   // for the operator
  std::vector<std::string> omissions; // what it has not restored
};
restore_result restore_backup(session& with, const saved_cut& files,
                              restore_options options);

using region_counts = std::map<std::string, std::uint64_t>;
std::string describe_counts(const region_counts& counts);

/// What a compaction has left as it is, although it may have erased data.
struct kept_copies {
  region_counts jobs;
  region_counts steps; // of transactions
  region_counts replies;
};

kept_copies compact_cluster(session& with, bool is_forced);

} // namespace troupe::ctl
