#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <troupe/cluster/client/region_directory.hpp>

namespace troupe::clients {

/// A client's watches and subscriptions. Each is opened again after its link
/// has ended, which is a gap for a subscription.
///
/// Threads: none of its own.
class watch_list {
public:
  watch_list(link_table& links, region_directory& regions, ports& out)
      : links_(links), regions_(regions), out_(out) {}

  /// With a request, it is a subscription.
  void add(watch_id id, std::string_view region, std::string key,
           std::optional<v1::Subscribe> request = {});
  /// An unknown id is ignored.
  void remove(watch_id id);
  void flush(time now);
  void received(watch_id id, const v1::State& state);
  void received(watch_id id, const v1::Items& items);
  void received(link_id from, const v1::StaleWatches& stale);
  void failed(time now, watch_id id, const failure& why);
  void fail_all(const failure& why);

private:
  struct watch {
    std::string_view region;
    std::string key;
    std::optional<v1::Subscribe> subscription;
    link_id link = 0;
    std::uint64_t request = 0;
    unsigned failures = 0;
    bool awaits_state = true; // or a welcome; since it was last opened
    std::optional<std::pair<bool, std::string>> last{}; // stored, and the state
  };

  void pass_on(watch_id id, watch& one, const v1::Item& item);

  link_table& links_;
  region_directory& regions_;
  ports& out_;
  std::map<watch_id, watch> watches_;
  std::set<std::pair<time, watch_id>> unsent_; // by the time when it is due
};

} // namespace troupe::clients
