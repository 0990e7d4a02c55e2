#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/raft/types.hpp>

namespace troupe::raft {

/// Which members of a group or an election answer, as one of them sees it.
class last_heard {
public:
  /// Who is silent for two times of an `election` does not answer.
  last_heard(member_id self, boot_time election)
      : self_(self), patience_(2 * election) {}

  void heard(member_id from, boot_time now) { at_[from] = now; }
  void forget(member_id id) { at_.erase(id); }
  /// At any time since it was last forgotten.
  bool was_heard(member_id id) const { return at_.contains(id); }

  bool answers(member_id id, boot_time now) const {
    auto last = at_.find(id);
    return id == self_ || (last != at_.end() && now - last->second < patience_);
  }

  /// Whether most of the other voters answer.
  bool decide_without(member_id gone, std::vector<member_id> voters,
                      boot_time now) const {
    std::erase(voters, gone);
    auto stay = std::ranges::count_if(
        voters, [&](member_id id) { return answers(id, now); });
    return 2 * stay > std::ssize(voters);
  }

private:
  member_id self_;
  boot_time patience_;
  std::map<member_id, boot_time> at_;
};

} // namespace troupe::raft
