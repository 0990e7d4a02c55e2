#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Who has asked a partition over HTTP and has no answer yet, by when it
/// expires.
///
/// Threads: any.
class open_asks {
public:
  /// When it expires, and a number of its own.
  using key = std::pair<boot_time, std::uint64_t>;
  struct ask {
    caf::strong_actor_ptr who;
    std::string region;

    ask_sink& sink() const { return *static_cast<ask_sink*>(who->get()); }
  };

  key next(boot_time expires) { return {expires, ++count_}; }

  /// True: whoever looks for those that expire rests, and has to be woken.
  bool add(key which, ask what) {
    std::lock_guard guard{mutex_};
    asks_.emplace(which, std::move(what));
    return std::exchange(resting_, false);
  }

  void remove(key which) {
    decltype(asks_)::node_type done; // ends behind the lock
    std::lock_guard guard{mutex_};
    done = asks_.extract(which);
  }

  /// There is none: who looks for those that expire may rest.
  bool rest() {
    std::lock_guard guard{mutex_};
    return resting_ = asks_.empty();
  }

  /// Those that expire until then.
  std::vector<ask> until(boot_time end) const {
    std::lock_guard guard{mutex_};
    std::vector<ask> out;
    for (auto& [key, one] : asks_) {
      if (key.first > end)
        break;
      out.push_back(one);
    }
    return out;
  }

private:
  std::atomic<std::uint64_t> count_{0};
  mutable std::mutex mutex_;
  std::map<key, ask> asks_; // guarded by it
  bool resting_ = true;     // too
};

} // namespace troupe
