#include <troupe/actors/caller/open_requests.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
#include <troupe/actors/plane/message/reply_batch.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

static_assert(reply_batch::mark >> ticket_table<int>::ticket_bits == 1);

void complete_with_bytes(caf::type_erased_tuple& response,
                         const calls::completion& done) {
  if (response.match_elements<std::string>())
    return done({errc::none, {}, response.get_as<std::string>(0)});
  if (!response.match_elements<caf::error>())
    return done({errc::outcome_unknown, {}, "the region has no entities"});
  auto& error = response.get_as<caf::error>(0);
  auto code = code_of(error);
  done({code == errc::none ? errc::outcome_unknown : code, {}, text_of(error)});
}

template <class F>
void open_requests::contain(F callback) try {
  callback();
} catch (...) {
  plane_.listener().callback_failed(
      text_of(error_of(std::current_exception())));
}

open_requests::open_requests(data_plane& plane, response_reader* read)
    : plane_(plane),
      read_(read),
      loop_(
          plane.system(),
          [this](auto id, auto& response) {
            auto* wire = exactly<wire_element>(response);
            if (wire && read_ != complete_with_bytes)
              complete(id, wire->payload());
            else if (auto done = take(id))
              contain([&] { read_(response.content(), done); });
          },
          [this](const reply_batch& replies, const bool& is_destroyed) {
            std::unique_lock guard{mutex_};
            replies.each([&](auto id, auto) { open_.warm(id); });
            guard.unlock();
            replies.each([&](auto id, auto payload) {
              if (!is_destroyed)
                complete(id, payload);
            });
          }) {
  address_ = loop_.address();
}

// A typed reply stays encoded, because its completion knows its class.
TROUPE_IN_PLACE void open_requests::complete(std::uint64_t id,
                                             std::string_view payload) {
  auto done = take(id);
  if (!done)
    return;
  run_queue::handled(1);
  contain([&] {
    auto typed = read_ == complete_with_bytes ? std::nullopt
                                              : single_protobuf::in(payload);
    if (typed)
      return done({errc::none, typed->type, typed->bytes});
    read_(wire_element::make(plane_.system(), std::nullopt, payload)->content(),
          done);
  });
}

TROUPE_IN_PLACE caf::message_id open_requests::add(boot_time deadline,
                                                   calls::completion&& done,
                                                   shared_limit::user user,
                                                   const sent_on& stream) {
  shares_.add(user, 1);
  std::unique_lock guard{mutex_};
  auto [id, added] = open_.add();
  added.deadline = deadline;
  added.done.swap(done);
  added.user = user;
  added.stream = stream;
  size_.store(open_.size(), std::memory_order_relaxed);
  guard.unlock();
  if (!stream.at)
    watch(deadline);
  return caf::make_message_id(reply_batch::mark | id);
}

bool open_requests::forget_stream(std::uint64_t ticket) {
  std::lock_guard guard{mutex_};
  auto* found = open_.find(ticket & ~reply_batch::mark);
  return found && std::exchange(found->stream, {}).at;
}

std::vector<std::uint64_t> open_requests::forget_streams(
    const std::function<bool(const sent_on&)>& which) {
  std::lock_guard guard{mutex_};
  auto tickets = open_.select(
      [&](const entry& one) { return one.stream.at && which(one.stream); });
  for (auto& ticket : tickets) {
    open_.find(ticket)->stream = {};
    ticket |= reply_batch::mark;
  }
  return tickets;
}

void open_requests::send(region_plane* to, partition_id partition,
                         caf::mailbox_element_ptr message, overload mode,
                         boot_time timeout, calls::completion done,
                         time_limit limit) {
  auto id = add(plane_.now() + timeout, std::move(done));
  auto code = is_stopped_ || plane_.is_stopped() ? errc::stopping
              : !to                              ? errc::unknown_region
              : partition >= to->partitions      ? errc::partition_out_of_range
                                                 : errc::none;
  message->sender = address_;
  message->mid = mode == overload::is_ignored ? id.with_high_priority() : id;
  if (code == errc::none)
    code = plane_.sender().accept_at(*to, partition, std::move(message),
                                     loop_.context(), limit, mode);
  if (code != errc::none)
    fail(id, {code, "partition " + std::to_string(partition), {}});
}

void open_requests::request(std::string_view region, partition_id partition,
                            entities::request_kind kind, std::string bytes,
                            calls::completion done) {
  // Only a safeguard: the loss of an owner is reported as an error.
  constexpr std::chrono::seconds timeout{10};
  auto* to = plane_.find(region);
  send(to && !to->deleted ? to : nullptr, partition,
       caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                 std::string{}, static_cast<std::uint8_t>(kind),
                                 std::move(bytes)),
       overload::is_kept, timeout, std::move(done), {.began = plane_.now()});
}

void open_requests::fail(caf::message_id id, failure why) {
  if (auto done = take(id.request_id().integer_value()))
    fail(std::move(done), std::move(why));
}

void open_requests::fail(calls::completion done, failure why) {
  loop_.post([this, done = std::move(done), why = std::move(why)] {
    contain([&] { done({why.code, {}, why.detail}); });
  });
}

TROUPE_IN_PLACE calls::completion open_requests::take(std::uint64_t id) {
  std::lock_guard guard{mutex_};
  auto* found = open_.find(id &= ~reply_batch::mark);
  calls::completion done;
  if (found) {
    done.swap(found->done);
    shares_.remove(found->user, 1);
    open_.erase(id);
    size_.store(open_.size(), std::memory_order_relaxed);
  }
  return done;
}

// One timer serves all requests, since few of them time out.
void open_requests::check_at(std::unique_lock<small_mutex> guard,
                             boot_time due) {
  if (due >= next_check_.load() || is_stopped_)
    return;
  next_check_ = due;
  guard.unlock();
  loop_.after(std::max(due - plane_.now(), boot_time{}), [this, due] {
    std::unique_lock later{mutex_};
    if (next_check_.load() != due)
      return; // an earlier timer has replaced this one
    next_check_ = boot_time::max();
    later.unlock();
    expire(plane_.now(), "no reply before the timeout");
  });
}

void open_requests::expire(boot_time now, const char* why) {
  auto next = boot_time::max();
  std::unique_lock guard{mutex_};
  auto due = open_.select([&](const entry& one) {
    if (one.deadline > now)
      next = std::min(next, one.deadline);
    return one.deadline <= now;
  });
  // Each check reads all requests, so the checks of a long list are rarer.
  auto pause = std::chrono::microseconds{1000 + open_.size()};
  check_at(std::move(guard), next > now ? std::max(next, now + pause) : next);
  for (auto id : due)
    if (auto done = take(id))
      contain([&] { done({errc::outcome_unknown, {}, why}); });
}

void open_requests::stop() {
  std::unique_lock guard{mutex_};
  is_stopped_ = true;
  next_check_ = boot_time::max();
  guard.unlock();
  loop_.stop([this] {
    expire(boot_time::max(), "this node stopped before the reply arrived");
  });
}

} // namespace troupe
