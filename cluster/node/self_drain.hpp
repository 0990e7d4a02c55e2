#pragma once

#include <optional>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Drains a node whose disk or entity store keeps failing, so that healthy
/// replicas take its partitions, and undrains it once it has recovered. A node
/// that was already draining stays so.
///
/// Threads: none of its own.
class self_drain {
public:
  /// For a failure, for a recovery, and before a request is repeated.
  static constexpr std::chrono::seconds patience{15};

  /// Returns the intent to request.
  std::optional<intent> tick(boot_time now, bool is_failing,
                             const node_record& self) {
    auto wish = is_failing ? intent::drain : intent::none;
    if (wish != wish_) {
      wish_ = wish;
      due_ = now + patience;
    }
    if (now < due_)
      return std::nullopt;
    due_ = now + patience;
    if (self.intent == intent::none) {
      has_drained_ = is_failing;
      return is_failing ? std::optional{wish} : std::nullopt;
    }
    bool undrains = has_drained_ && !is_failing && !self.decommissioned
                    && self.intent == intent::drain;
    return undrains ? std::optional{wish} : std::nullopt;
  }

private:
  intent wish_ = intent::none;
  boot_time due_{};
  bool has_drained_ = false;
};

} // namespace troupe
