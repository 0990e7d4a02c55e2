#include "follower.hpp"

#include "workload.hpp"

namespace firm {

using namespace troupe::ctl;

void follower::add_cut(deployment& site) {
  cluster_look now{
      std::chrono::floor<std::chrono::milliseconds>(site.cluster.now()),
      site.cluster_time_ms()};
  cuts_.push_back(cuts_.empty()
                      ? cut_name{"chain", 1, now.cluster_time_ms, true}
                      : next_increment(cuts_.back(), last_look_, now, 5s));
  last_look_ = now;
  site.cluster.run_for(2ms); // no two cuts have the same time
}

void follower::add_meant_cut(deployment& site) {
  meant_ = cuts_.size();
  add_cut(site);
}

// Two days later, no cut is in the future any more.
void follower::audit(deployment& site) {
  add_cut(site);
  for (std::chrono::milliseconds delay : {0h, 48h}) {
    timeline times{cuts_, site.cluster_time_ms() + delay.count()};
    auto found = times.find(cuts_[meant_].time_ms).last;
    if (found != meant_)
      throw violation{"commands", "restore",
                      found > meant_ ? "it loads later changes"
                                     : "it lacks earlier changes"};
  }
}

} // namespace firm
