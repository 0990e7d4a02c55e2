#pragma once

#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/mirror_batch.hpp>

namespace troupe {

/// A mirror throws this, and stores nothing, if its destination lacks the
/// latest checkpoint. troupe then loads the destination again.
struct destination_behind : std::runtime_error {
  destination_behind()
      : runtime_error("the destination has lost acknowledged rows") {}
};

/// A mirror throws this, and stores nothing, if its destination belongs to
/// another mirror or cluster.
struct destination_taken : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Lets a mirror's function notice that its destination has lost rows, or is
/// not its own. Each partition has its own checkpoints.
///
/// Threads: that of the function's current call.
class mirror_guard {
public:
  /// What the mirror may take over. Each includes the earlier ones.
  enum class claim : std::uint8_t {
    nothing,
    empty,   // a destination without an owner and without rows
    unowned, // one without an owner
    lineage, // one whose owner has the same `lineage`
    any,
  };

  /// Null unless troupe has called the function on this thread.
  static mirror_guard* current();

  /// Names the cluster, the region and the mirror.
  std::string_view owner() const { return header_.owner; }
  /// The same, but it stays through restores and recoveries.
  std::string_view lineage() const { return header_.lineage; }
  claim may_take() const { return claim{header_.claim}; }

  /// By destination, as the earlier successful calls have set them.
  const auto& checkpoints() const { return before_.all; }
  /// Empty if there is none.
  std::string checkpoint(std::string_view destination) const;
  /// From now on, the function also gets regular batches without rows, so that
  /// it can check. A name and its value may have 4 KiB. Beyond 64 destinations,
  /// another one is forgotten.
  void set_checkpoint(std::string_view destination, std::string value);

  /// For troupe: runs a call with this guard, and returns its encoded result.
  static std::string run(const entities::mirror_header& header,
                         const std::function<std::string()>& call);

private:
  explicit mirror_guard(const entities::mirror_header& header);

  const entities::mirror_header& header_;
  const entities::mirror_checkpoints before_;
  entities::mirror_checkpoints after_;
};

/// A mirror throws this if its destination is up, but will not take some row of
/// the batch. troupe finds that row, and sets it apart.
struct row_refused : std::runtime_error {
  using runtime_error::runtime_error;
};

} // namespace troupe
