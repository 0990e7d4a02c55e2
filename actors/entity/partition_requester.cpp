#include <troupe/actors/entity/partition_requester.hpp>

#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/actors/router/router.hpp>

namespace troupe::entities {

// Only a safeguard: the loss of an owner is reported as an error.
static constexpr std::chrono::seconds request_timeout{10};
static constexpr std::chrono::seconds expiry_period{1};

partition_requester::partition_requester(caf::actor_system& system,
                                         data_plane& plane)
    : plane_(plane),
      loop_(system, [this](auto id, auto& reply) { on_reply(id, reply); }) {
}

void partition_requester::request(std::string_view region,
                                  partition_id partition, std::uint8_t version,
                                  std::string bytes, completion done) {
  std::unique_lock guard{mutex_};
  auto id = ++last_id_;
  auto deadline = plane_.now() + request_timeout;
  open_.emplace_hint(open_.end(), id, open_request{deadline, std::move(done)});
  bool needs_timer = !stopped_ && !std::exchange(has_timer_, true);
  auto sender = stopped_ ? nullptr : loop_.address();
  guard.unlock();
  if (needs_timer)
    loop_.after(expiry_period, [this] { expire(plane_.now()); });
  auto* to = plane_.find(region);
  auto code = !sender                       ? errc::stopping
              : !to || to->deleted          ? errc::unknown_region
              : partition >= to->partitions ? errc::partition_out_of_range
                                            : errc::none;
  if (code == errc::none)
    code = plane_.sender().accept_at(
        *to, partition,
        caf::make_mailbox_element(std::move(sender), caf::make_message_id(id),
                                  {}, std::string{}, version, std::move(bytes)),
        loop_.context(), {}, overload::is_kept);
  if (code != errc::none)
    loop_.post([this, id, code, partition] {
      finish(id, {code, {}, "partition " + std::to_string(partition)});
    });
}

void partition_requester::on_reply(std::uint64_t id,
                                   caf::type_erased_tuple& reply) {
  if (reply.match_elements<std::string>())
    return finish(id, {errc::none, {}, reply.get_as<std::string>(0)});
  if (!reply.match_elements<caf::error>())
    return finish(id,
                  {errc::outcome_unknown, {}, "the region has no entities"});
  auto& error = reply.get_as<caf::error>(0);
  auto code = code_of(error);
  finish(
      id,
      {code == errc::none ? errc::outcome_unknown : code, {}, text_of(error)});
}

void partition_requester::finish(std::uint64_t id, const outcome& result) {
  std::unique_lock guard{mutex_};
  auto found = open_.extract(id);
  guard.unlock();
  if (found && found.mapped().done)
    found.mapped().done(result);
}

void partition_requester::expire(boot_time now) {
  std::unique_lock guard{mutex_};
  while (!open_.empty() && open_.begin()->second.deadline <= now) {
    auto id = open_.begin()->first;
    guard.unlock();
    finish(id, {errc::outcome_unknown, {}, "the partition does not reply"});
    guard.lock();
  }
  bool needs_timer = has_timer_ = !open_.empty() && !stopped_;
  guard.unlock();
  if (needs_timer)
    loop_.after(expiry_period, [this] { expire(plane_.now()); });
}

void partition_requester::stop() {
  std::unique_lock guard{mutex_};
  stopped_ = true;
  guard.unlock();
  loop_.stop([this] { expire(boot_time::max()); });
}

} // namespace troupe::entities
