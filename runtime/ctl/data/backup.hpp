#pragma once

#include <troupe/runtime/ctl/client/session.hpp>
#include <troupe/runtime/ctl/disk/saved_cut.hpp>

/// All of these throw `failure`.
namespace troupe::ctl {

saved_cut create_backup(session& with, const std::string& directory);

struct follow_options {
  std::chrono::milliseconds interval = std::chrono::seconds{5};
  std::chrono::milliseconds full_interval = std::chrono::hours{24};
  bool begins_full = false;
  bool is_once = false;
};

/// Adds cuts to a chain. Unless it `is_once`, it retries after failures, and
/// ends only if the directory does not fit the cluster.
void follow_cluster(session& with, const std::string& directory,
                    const follow_options& options);

struct restore_options {
  bool holds = false;
  bool is_forced = false;
};

/// Returns the notices for the operator.
std::vector<std::string> restore_backup(session& with, const saved_cut& files,
                                        restore_options options);

using job_counts = std::map<std::string, std::uint64_t>; // by region
std::string describe_jobs(const job_counts& jobs);

/// Returns the unfinished jobs, whose journals it has left as they are.
job_counts compact_cluster(session& with, bool is_forced);

} // namespace troupe::ctl
