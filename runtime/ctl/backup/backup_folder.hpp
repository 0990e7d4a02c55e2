#pragma once

#include <troupe/runtime/ctl/backup/cluster_chains.hpp>

namespace troupe::ctl {

/// What the operator has asked for.
struct cut_choice {
  std::optional<std::uint64_t> time_ms{};
  std::string file{};    // of one cut
  std::string cluster{}; // its id, or the start of that
};

struct chosen_cut {
  saved_cut files;
  std::vector<std::string> notices{};
  /// It is well before the chosen time, and why; empty: it is not.
  std::string shortfall{};
};

/// A folder with a single backup, or with the chains of any clusters.
///
/// Errors: throws `failure`.
class backup_folder {
public:
  explicit backup_folder(store_ptr store);

  const std::vector<backup_chain>& chains() const { return chains_; }
  /// The tags of the clusters whose id begins so, the most recent last. Fails
  /// if there is none.
  std::vector<std::string> clusters(const std::string& id) const;
  /// Fails unless that is one cluster.
  cluster_chains chains_of(const std::string& id) const;
  chosen_cut open(const cut_choice& choice) const;
  /// Names the files *.cut that belong to no chain.
  std::vector<std::string> strays() const;
  /// As `stored_file::archive`, for a file that the folder has.
  const std::string& archive_of(const std::string& name) const {
    return std::ranges::lower_bound(files_, name, {}, &stored_file::name)
        ->archive;
  }

private:
  chosen_cut open_single(const cut_choice& choice) const;
  chosen_cut open_file(const std::string& name) const;
  [[noreturn]] void refuse_as_too_early(std::uint64_t first_ms) const;

  const store_ptr store_;
  const std::vector<stored_file> files_;
  const std::vector<backup_chain> chains_;
};

} // namespace troupe::ctl
