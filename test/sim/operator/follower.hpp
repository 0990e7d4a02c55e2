#pragma once

#include <troupe/runtime/ctl/backup/timeline.hpp>

#include "deployment.hpp"

namespace firm {

/// Names cuts as `troupectl backup follow` does, and chooses among them as
/// `restore --at` does.
class follower {
public:
  /// Adds the cut to which the operator will want to return.
  void add_meant_cut(deployment& site);
  void add_cut(deployment& site);
  /// Throws `violation` unless a restore to its time would take that cut.
  void audit(deployment& site);

private:
  std::vector<troupe::ctl::cut_name> cuts_;
  std::optional<troupe::ctl::cluster_look> last_look_;
  std::size_t meant_ = 0;
};

} // namespace firm
