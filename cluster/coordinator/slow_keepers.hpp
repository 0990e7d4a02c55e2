#pragma once

#include <algorithm>
#include <map>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Nodes that are up, and that owners of durable partitions no longer waited
/// for. They get no copies for a while, a longer one each time: answers would
/// wait for them again.
class slow_keepers {
public:
  void left_out(boot_time now, node_id who) {
    auto& one = all_[who];
    if (now < one.until)
      return; // another partition says the same
    bool again = now < one.until + 2 * one.pause;
    one.pause = again ? std::min(2 * one.pause, longest) : shortest;
    one.until = now + one.pause;
    if (now >= one.doubted_until + doubt_max) // it has long been well
      one.doubt = {};
    if (now >= one.doubted_until) // else it is for the same reason
      one.doubt = std::clamp(2 * one.doubt, doubt_min, doubt_max);
    one.doubted_until = now + one.doubt;
  }

  template <class IsGone>
  void forget(IsGone is_gone) {
    auto of_one = [&](const auto& one) { return is_gone(one.first); };
    std::erase_if(all_, of_one);
    std::erase_if(said_slow_, of_one);
    std::erase_if(said_full_, of_one);
  }

  /// An owner says that its disk is much slower than others, as it does with
  /// each heartbeat for as long as that is so.
  void said_slow(boot_time now, node_id who) { said_slow_[who] = now; }
  bool is_slow(boot_time now, node_id who) const {
    return is_within(said_slow_, now, who, std::chrono::seconds{1});
  }
  /// Nobody would know better before it has got copies again.
  bool was_slow(boot_time now, node_id who) const {
    return is_within(said_slow_, now, who, doubt_min);
  }

  /// It may have room only because it has lost its copies.
  void said_full(boot_time now, node_id who) { said_full_[who] = now; }
  bool was_full(boot_time now, node_id who) const {
    return is_within(said_full_, now, who, doubt_min);
  }

  bool rests(boot_time now, node_id who) const {
    auto one = all_.find(who);
    return one != all_.end() && now < one->second.until;
  }

  template <class ByNode>
  void drop_resting(boot_time now, ByNode& all) const {
    std::erase_if(all, [&](const auto& one) { return rests(now, one.first); });
  }

  /// It is to get only copies that are needed: it may soon lose them again.
  bool is_doubted(boot_time now, node_id who) const {
    auto one = all_.find(who);
    return (one != all_.end() && now < one->second.doubted_until)
           || was_slow(now, who);
  }

private:
  using last_said = std::map<node_id, boot_time>;

  static bool is_within(const last_said& all, boot_time now, node_id who,
                        boot_time span) {
    auto last = all.find(who);
    return last != all.end() && now - last->second < span;
  }

  static constexpr boot_time doubt_min = std::chrono::minutes{10};
  static constexpr boot_time doubt_max = std::chrono::hours{24};
  static constexpr boot_time shortest = std::chrono::seconds{1};
  static constexpr boot_time longest = std::chrono::seconds{30};

  struct rest {
    boot_time pause{0};
    boot_time until{0};
    boot_time doubt{0};
    boot_time doubted_until{0};
  };
  std::map<node_id, rest> all_;
  last_said said_slow_;
  last_said said_full_;
};

} // namespace troupe
