#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/entity/mirror_guard.hpp>
#include <troupe/runtime/postgres/connection.hpp>

namespace troupe::postgres {

/// A mirror's table. It takes a change only if it belongs to the calling
/// mirror, and still has that partition's previous change.
///
/// Both facts are in the table itself, so they need no further privileges, and
/// share its fate. One row without a state names the owner. The checkpoint is
/// the key and version of a row of the previous change: PostgreSQL loses
/// commits only from the end of its log.
///
/// Errors:  throws the exceptions of `mirror_guard.hpp`, or
///          `std::runtime_error`.
/// Threads: any.
class guarded_table {
public:
  struct change {
    /// WITH queries. The one named `written` must change nothing unless
    /// `is_open`, and return each changed row's `key` and `is_erased`.
    std::string queries;
    /// An expression for a key that has `version` although it was not written.
    std::string earlier_key;
    std::string results; // further columns, each after a comma
    /// From $1 on. The first is the version that the changed rows get.
    std::vector<statement::parameter> parameters;
  };
  static constexpr auto is_open = "(SELECT is_open FROM guard)";

  /// The name is quoted.
  guarded_table(const std::string& connection,
                std::chrono::milliseconds timeout, std::string name);

  const std::string& name() const { return name_; }
  /// Creates the table if it is missing. Returns the `results`.
  std::vector<std::string> run(change request);

private:
  std::string checkpoint_in(const mirror_guard& guard) const;
  std::vector<std::string> run_creating(const statement& request,
                                        bool has_checkpoint = false);
  /// Returns the owner that the table should now have; 0: none.
  std::int64_t claim(const mirror_guard& guard);

  connection_pool pool_;
  const std::string name_;
  const std::string destination_; // names its checkpoints
};

} // namespace troupe::postgres
