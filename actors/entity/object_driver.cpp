#include <troupe/actors/entity/object_driver.hpp>

#include <algorithm>

#include <caf/send.hpp>

#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/actors/plane/data_plane.hpp>

namespace troupe::entities {

object_driver::object_driver(partition& self, const entity_type& type,
                             std::optional<partition_key> stored,
                             entity_runtime& runtime, data_plane& plane)
    : self_(self),
      stored_(stored),
      runtime_(runtime),
      plane_(plane),
      limit_(
          object_budget::limit_within(plane.cfg().settings.entity_memory / 2)),
      notify_(std::make_shared<std::function<void(std::uint64_t)>>(
          [weak = caf::weak_actor_ptr{self.ctrl()}](std::uint64_t ticket) {
            if (auto actor = weak.lock())
              caf::anon_send(caf::actor_cast<caf::actor>(actor),
                             done_atom::value, ticket);
          })),
      account_(runtime.object_memory(), [this] { (*notify_)(0); }) {
  constexpr std::size_t counted_bytes_min = 16u << 20;
  counted_bytes_max = std::max(limit_ / 2, counted_bytes_min);
  if (runtime.check_replay)
    check_replay = std::bind_front(runtime.check_replay, std::cref(type));
}

void object_driver::run_aside(std::size_t bytes, std::function<void()> work,
                              std::function<void()> done) {
  std::uint64_t ticket = done ? ++last_ticket_ : 0;
  if (done)
    waiting_.emplace(ticket, std::move(done));
  if (runtime_.is_simulated) {
    work();
    if (ticket != 0)
      self_.event_based_actor::delayed_send(
          &self_, std::chrono::milliseconds{1}, done_atom::value, ticket);
    return;
  }
  // The other views of the description have static storage.
  auto call = user_code_level::current().value_or(user_call{});
  runtime_.post_object_work(bytes, [call, region = std::string{call.region},
                                    key = std::string{call.key.value_or("")},
                                    ticket, work = std::move(work),
                                    weak = std::weak_ptr{notify_}] {
    if (weak.expired())
      return;
    user_code running{[&](user_call& shown) {
      shown = call;
      shown.region = region;
      shown.key = key;
    }};
    work();
    if (auto notify = weak.lock(); notify && ticket != 0)
      (*notify)(ticket);
  });
}

void object_driver::after_commit(std::function<void()> done) {
  waiting_.emplace(after_commit_.emplace_back(++last_ticket_), std::move(done));
}

void object_driver::finish(std::uint64_t ticket) {
  if (auto found = waiting_.extract(ticket))
    found.mapped()();
}

std::optional<std::chrono::nanoseconds>
object_driver::end_step(object_keeper& objects) {
  using namespace std::chrono_literals;
  constexpr int evictions_max = 4096;
  for (auto ticket : std::exchange(after_commit_, {}))
    self_.when_kept([notify = notify_, ticket] { (*notify)(ticket); });
  auto& node = runtime_.object_memory();
  auto publish = [&] {
    account_.set(objects.cache().counted_bytes(), objects.oldest_use());
  };
  publish();
  if (node.used() <= limit_)
    return std::nullopt;
  for (int left = evictions_max; node.used() > limit_ - limit_ / 32;) {
    auto horizon = account_.eviction_horizon(plane_.now());
    auto may_evict = [&] {
      auto used_at = objects.oldest_use();
      return horizon && used_at && *used_at <= *horizon && left > 0
             && node.used() > limit_ - limit_ / 32;
    };
    if (!may_evict())
      break;
    for (; may_evict(); --left) {
      objects.evict_oldest();
      publish();
    }
  }
  return node.used() > limit_ && objects.cache().size() > 0
             ? std::optional<std::chrono::nanoseconds>{50ms}
             : std::nullopt;
}

std::unique_ptr<record_source> object_driver::open_records() {
  return stored_ ? runtime_.records().open(*stored_) : nullptr;
}

bool object_driver::is_blocked() {
  return plane_.blocklist().blocks_current();
}

std::chrono::nanoseconds object_driver::read_clock() {
  return plane_.now();
}

} // namespace troupe::entities
