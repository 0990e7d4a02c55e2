#include <troupe/runtime/node/checks/outlet_tally.hpp>

#include <chrono>
#include <utility>

#include <troupe/cluster/text.hpp>

namespace troupe {

static constexpr boot_time delay_is_over = std::chrono::seconds{3};

outlet_tally::outlet_tally(metrics::registry& metrics,
                           const std::string& subject) {
  auto show = [&](const char* name, const char* help,
                  const std::atomic<std::uint64_t>& value) {
    gauges_.push_back(metrics.computed(
        name, help, [&value] { return static_cast<double>(value.load()); },
        {{"subject", subject}}));
  };
  show("troupe_outlet_waiting", "Outgoing messages not yet stored by a stream.",
       waiting);
  show("troupe_outlet_stored_total", "Outgoing messages stored by a stream.",
       stored);
  show("troupe_outlet_lost_total", "Outgoing messages rejected or abandoned.",
       lost_);
}

// Needs the lock. An attempt at a hanging server may outlast `delay_is_over`.
bool outlet_tally::is_delayed(boot_time now) const {
  return !delay_.why.empty()
         && (now - delay_.last < delay_is_over || stored_then_ == stored);
}

void outlet_tally::delayed(boot_time now, std::string why) {
  std::lock_guard guard{mutex_};
  delay_ = {std::move(why), is_delayed(now) ? delay_.since : now, now};
  stored_then_ = stored;
}

void outlet_tally::lose(boot_time now, std::string why) {
  ++lost_;
  std::lock_guard guard{mutex_};
  loss_ = {std::move(why), now, now};
  if (waiting == 0)
    delay_ = {};
}

void outlet_tally::check(boot_time now, const std::string& subject,
                         const std::string& node,
                         health::problems& found) const {
  std::lock_guard guard{mutex_};
  if (auto count = waiting.load();
      count > 0 && is_delayed(now)
      && delay_.last - delay_.since >= std::chrono::seconds{1})
    health::add<health::outlet_delayed>(found, count, subject, node,
                                        seconds_of(now - delay_.since),
                                        for_people(delay_.why));
  if (!loss_.why.empty() && now - loss_.last < std::chrono::minutes{1})
    health::add<health::outlet_lost>(found, subject, node,
                                     seconds_of(now - loss_.last),
                                     for_people(loss_.why));
}

} // namespace troupe
