#pragma once

#include <map>
#include <utility>

#include <caf/response_promise.hpp>

#include <troupe/actors/error.hpp>

namespace troupe {

/// Requests that a partition answers in a later step, by their tickets.
///
/// Threads: none of its own; used inside one actor.
class waiting_requests {
public:
  std::size_t size() const { return promises_.size(); }
  bool empty() const { return promises_.empty(); }

  /// The ticket that `add` will return. It is never 0.
  std::uint64_t next_ticket() const { return last_ticket_ + 1; }
  std::uint64_t add(caf::response_promise promise) {
    promises_.emplace(++last_ticket_, std::move(promise));
    return last_ticket_;
  }
  /// Delivers the result of `make`, unless the request has ended already.
  void answer(std::uint64_t ticket, auto make) {
    if (auto found = promises_.extract(ticket))
      found.mapped().deliver(make());
  }
  void refuse_all(const caf::error& why) {
    for (auto& [ticket, promise] : std::exchange(promises_, {}))
      promise.deliver(why);
  }
  void clear() { promises_.clear(); }

private:
  std::map<std::uint64_t, caf::response_promise> promises_;
  std::uint64_t last_ticket_ = 0;
};

} // namespace troupe
