#include <troupe/cluster/topic/hub_session.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>

namespace troupe::topics {

namespace {

using proto::TopicAnswer;
using proto::TopicItem;

time retry_delay(unsigned failures) {
  constexpr time first = std::chrono::milliseconds{10};
  return first * (1 << std::min(failures - 1, 6u));
}

// After any other error, the same request may succeed later.
bool is_final(errc code) {
  switch (code) {
  case errc::malformed_message:
  case errc::unknown_type:
  case errc::key_too_long:
  case errc::message_too_large:
  case errc::handler_failed:
  case errc::rejected:
    return true;
  default:
    return false;
  }
}

TopicItem gap_item() {
  TopicItem gap;
  gap.set_kind(TopicItem::GAP);
  return gap;
}

} // namespace

// -- subscriptions ------------------------------------------------------------

std::vector<subscription_ptr> hub_session::subscriptions() const {
  std::vector<subscription_ptr> all;
  for (auto& [key, one] : topics_)
    all.insert(all.end(), one.members.begin(), one.members.end());
  return all;
}

void hub_session::add(const subscription_ptr& one, const std::string& key) {
  auto& [stored_key, to] = *topics_.try_emplace(key).first;
  to.session = this;
  to.key = &stored_key;
  to.region = name_.first;
  one->topic_ = &to;
  one->place_ = to.members.size();
  to.members.push_back(one);
  bool is_new = index_.insert(*one).second;
  TROUPE_ASSERT(is_new, "actor {} subscribes to a key twice", one->actor);
  one->id_ = ++last_id_;
  waiting_.push_back(one);
}

void hub_session::remove(subscription& one, bool has_exited) {
  index_.erase(index_.iterator_to(one));
  auto& from = *std::exchange(one.topic_, nullptr);
  one.is_live_ = false;
  if (position_ && one.has_joined_)
    add_leave(*from.key, one.actor, one.id_, has_exited);
  from.members.back()->place_ = one.place_;
  std::swap(from.members[one.place_], from.members.back());
  from.members.pop_back();
  if (from.members.size() < from.members.capacity() / 4)
    from.members.shrink_to_fit();
  if (from.members.empty())
    topics_.erase(topics_.find(*from.key));
  // Without an open session, nothing else would remove the ended ones.
  if (++removed_ > waiting_.size() / 2 + joins_max)
    forget_ended();
}

void hub_session::forget_ended() {
  removed_ = 0;
  for (auto& one : std::exchange(waiting_, {}))
    if (!one->has_ended())
      waiting_.push_back(std::move(one));
}

void hub_session::add_leave(std::string_view key, std::uint64_t actor,
                            std::uint64_t id, bool has_exited) {
  proto::TopicRequest::Leave::Entry entry;
  entry.mutable_key()->assign(key);
  entry.set_actor(actor);
  entry.set_id(id);
  entry.set_has_exited(has_exited);
  leaves_.push_back(std::move(entry));
}

void hub_session::renew(subscription& one) {
  deliver(one, gap_item()); // [INV-TOPIC-2]
  if (one.is_live_)
    waiting_.push_back(&one);
  one.is_live_ = false;
}

void hub_session::repeat(subscription& one) {
  if (one.needs_welcome())
    return;
  one.repeats_ = true;
  waiting_.push_back(&one);
}

void hub_session::renew_all(topic& of) {
  for (auto& one : of.members)
    if (one->is_live_)
      renew(*one);
}

void hub_session::restart() {
  auto gap = gap_item();
  const auto* run = &gap;
  for (auto& [key, one] : topics_) {
    deliver_to_all(one, {&run, 1}); // [INV-TOPIC-2]
    for (auto& member : one.members)
      member->is_live_ = false;
  }
  position_.reset();
  leaves_ = {};
  repeat_requests();
}

// Their results are ignored from now on.
void hub_session::repeat_requests() {
  poll_id_ = leave_id_ = 0;
  joins_.clear();
  delayed_.clear();
  waiting_ = {};
  for (auto& one : subscriptions())
    if (one->needs_welcome())
      waiting_.push_back(std::move(one));
}

// -- moves of the hub ---------------------------------------------------------

void hub_session::save(proto::SavedHub::Session& to,
                       const member_saver& add) const {
  to.set_partition(name_.second);
  to.set_incarnation(started_.value);
  to.set_serial(serial_);
  if (position_)
    *to.mutable_position() = *position_;
  to.mutable_leaves()->Assign(leaves_.begin(), leaves_.end());
  for (auto& one : subscriptions()) {
    auto& member = *to.add_members();
    member.set_key(*one->topic_->key);
    member.mutable_type()->assign(one->type);
    member.set_request(one->request);
    member.set_id(one->id_);
    member.set_is_live(one->is_live_);
    member.set_has_joined(one->has_joined_);
    member.set_repeats(one->repeats_);
    add(*one, member);
  }
}

// The next poll has the saved position, so no item is missed. [INV-TOPIC-6]
void hub_session::load(proto::SavedHub::Session& from,
                       const member_loader& make) {
  started_ = incarnation{from.incarnation()};
  serial_ = from.serial();
  if (from.has_position())
    position_ = from.position();
  for (auto& entry : *from.mutable_leaves())
    leaves_.push_back(std::move(entry));
  for (auto& member : *from.mutable_members()) {
    auto one = make(name_.first, member);
    add(one, member.key());
    one->id_ = member.id();
    one->is_live_ = member.is_live();
    one->has_joined_ = member.has_joined();
    one->repeats_ = member.repeats();
  }
  repeat_requests();
}

// -- splits -------------------------------------------------------------------

// An answer that is on its way may have items for keys that have left.
void hub_session::set_modulus(std::uint32_t modulus) {
  modulus_ = modulus;
  repeat_requests();
}

void hub_session::inherit(const hub_session& parent) {
  started_ = parent.started_;
  serial_ = parent.serial_;
  position_ = parent.position_;
}

void hub_session::divide(
    const std::function<hub_session&(std::string_view)>& owner_of) {
  for (auto next = topics_.begin(); next != topics_.end();) {
    auto one = next++;
    if (auto& to = owner_of(one->first); &to != this) {
      one->second.session = &to;
      to.topics_.insert(topics_.extract(one));
    }
  }
  for (auto& one : std::exchange(leaves_, {})) {
    auto& to = owner_of(one.key());
    to.leaves_.push_back(std::move(one));
  }
}

// -- requests -----------------------------------------------------------------

proto::TopicSession hub_session::id() const {
  proto::TopicSession out;
  out.set_node(environment_.self().node.value);
  out.set_incarnation(started_.value);
  out.set_serial(serial_);
  return out;
}

hub_request hub_session::make_request(proto::TopicRequest& request) {
  *request.mutable_session() = id();
  request.set_modulus(modulus_);
  return {name_, ++last_id_, request.SerializeAsString()};
}

void hub_session::take_requests(std::vector<hub_request>& out) {
  constexpr std::size_t leaves_max = 128;
  if (modulus_ == 0 || resume_at_ != time::max())
    return;
  proto::TopicRequest request;
  if (poll_id_ == 0 && (position_ || !topics_.empty())) {
    if (position_) {
      *request.mutable_poll() = *position_;
    } else {
      request.mutable_open();
      started_ = environment_.self().started;
      serial_ = ++last_id_;
    }
    poll_id_ = out.emplace_back(make_request(request)).id;
  }
  if (!position_)
    return;
  if (leave_id_ == 0 && !leaves_.empty()) {
    leaves_in_flight_ = std::min(leaves_.size(), leaves_max);
    request.mutable_leave()->mutable_entries()->Assign(
        leaves_.begin(), leaves_.begin() + leaves_in_flight_);
    leave_id_ = out.emplace_back(make_request(request)).id;
  }
  take_joins(out);
}

void hub_session::take_joins(std::vector<hub_request>& out) {
  while (!waiting_.empty() && joins_.size() < joins_max) {
    auto one = waiting_.pop_front();
    if (one->has_ended() || !one->needs_welcome())
      continue;
    proto::TopicJoin join;
    *join.mutable_session() = id();
    join.set_modulus(modulus_);
    join.set_actor(one->actor);
    join.set_id(one->id_);
    one->has_joined_ = true;
    out.push_back(
        {name_, ++last_id_, join.SerializeAsString(), one, *one->topic_->key});
    joins_.emplace(last_id_, std::move(one));
  }
}

auto hub_session::finished(time now, std::uint64_t id, errc code,
                           std::string_view bytes) -> refusals {
  thread_local TopicAnswer reused; // small items keep their memory
  TopicAnswer large;
  auto& answer = bytes.size() <= 64u << 10 ? reused : large;
  if (code != errc::none
      || !answer.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    answer.set_status(TopicAnswer::RETRY);
  refusals out;
  if (auto join = joins_.extract(id)) {
    failure why;
    if (answer.status() == TopicAnswer::FULL)
      why = {errc::overloaded, answer.text(), {}};
    else if (is_final(code) && !may_be_anothers(code, *join.mapped()))
      why = {code, std::string{bytes}, {}};
    if (auto& one = join.mapped(); !why)
      join_finished(now, one, answer.status() == TopicAnswer::DONE);
    else if (!one->has_ended() && one->needs_welcome())
      out.emplace_back(one, why);
  } else if (id == leave_id_) {
    leave_finished(now, answer);
  } else if (id == poll_id_) {
    if (code == errc::unknown_type && !position_)
      for (auto& one : subscriptions())
        out.emplace_back(one, failure{code,
                                      "the program of the partition's owner "
                                      "declares no subscriptions",
                                      {}});
    poll_finished(now, answer, code == errc::unknown_type);
  }
  return out;
}

// An actor that ends fails all its open requests, so only a second failure in a
// row is the request's own.
bool hub_session::may_be_anothers(errc code, subscription& one) {
  bool is_first = code == errc::handler_failed && !one.has_failed_;
  one.has_failed_ = true;
  return is_first;
}

// Other subscriptions do not wait for one that has failed.
void hub_session::join_finished(time now, const subscription_ptr& one,
                                bool has_succeeded) {
  if (has_succeeded) {
    join_failures_ = 0;
    return;
  }
  delayed_.push_back(one);
  if (rejoin_at_ == time::max())
    rejoin_at_ = now + retry_delay(++join_failures_);
}

void hub_session::leave_finished(time now, const TopicAnswer& answer) {
  leave_id_ = 0;
  if (answer.status() == TopicAnswer::RETRY)
    return back_off(now);
  for (; leaves_in_flight_ > 0; --leaves_in_flight_)
    leaves_.pop_front();
}

// A failed poll is repeated unchanged. [INV-TOPIC-1]
void hub_session::poll_finished(time now, const TopicAnswer& answer,
                                bool is_unknown) {
  poll_id_ = 0;
  if (answer.status() == TopicAnswer::LOST || (is_unknown && position_))
    return restart();
  if (answer.status() != TopicAnswer::DONE) {
    if (leaves_.size() > stalled_leaves_max
        && answered_at_ < now - session_lifetime) // [INV-TOPIC-4]
      restart();
    return back_off(now);
  }
  TROUPE_ASSERT(!position_ || answer.after() == position_->number(),
                "[INV-TOPIC-1] an answer begins after item {}, not {}",
                answer.after(), position_->number());
  position_ = answer.position();
  failures_ = 0;
  answered_at_ = now;
  deliver(answer);
}

void hub_session::back_off(time now) {
  if (resume_at_ == time::max())
    resume_at_ = now + retry_delay(++failures_);
}

void hub_session::tick(time now) {
  answered_at_ = std::min(answered_at_, now);
  if (!topics_.empty() || used_at_ == time::max())
    used_at_ = now;
  if (now >= resume_at_)
    resume_at_ = time::max();
  if (now < rejoin_at_)
    return;
  rejoin_at_ = time::max();
  for (auto& one : std::exchange(delayed_, {}))
    waiting_.push_back(std::move(one));
}

bool hub_session::is_stalled(time now) const {
  constexpr std::chrono::seconds patience{3};
  return !topics_.empty() && answered_at_ < now - poll_time - patience;
}

// It stays a little longer, for a join that succeeds after its leave. Its
// partition then ends it for lack of polls.
bool hub_session::is_unused(time now) const {
  return topics_.empty() && joins_.empty() && leaves_.empty()
         && used_at_ < now - poll_time;
}

// -- deliveries ---------------------------------------------------------------

// A subscriber gets consecutive publications of its key in one piece.
void hub_session::deliver(const TopicAnswer& answer) {
  struct run {
    topic* of;
    std::vector<const TopicItem*> items;
  };
  thread_local std::vector<run> runs; // beyond `count`, only their memory
  std::size_t count = 0;
  topic* to = nullptr;
  for (auto& item : answer.items()) {
    if (!to || *to->key != item.key()) {
      auto found = topics_.find(item.key());
      to = found == topics_.end() ? nullptr : &found->second;
    }
    if (item.kind() != TopicItem::PUBLICATION) {
      if (to && to->run != 0)
        deliver_to_all(*to, std::exchange(runs[to->run - 1].items, {}));
      if (item.kind() != TopicItem::GAP)
        deliver_single(item);
      else if (to)
        renew_all(*to);
    } else if (to) {
      if (to->run == 0) {
        to->run = ++count;
        runs.resize(std::max(runs.size(), count));
        runs[count - 1].of = to;
      }
      runs[to->run - 1].items.push_back(&item);
    }
  }
  for (auto& one : std::span{runs}.first(count)) {
    one.of->run = 0;
    deliver_to_all(*one.of, one.items);
    one.items.clear();
  }
}

// A request that has run twice has two welcomes. Each is a valid beginning.
void hub_session::deliver_single(const TopicItem& item) {
  auto found = index_.find({item.actor(), item.key(), name_.first});
  auto* one = found == index_.end() ? nullptr : &*found;
  bool is_welcome = item.kind() == TopicItem::WELCOME;
  if (!one || one->id_ != item.id()) {
    if (is_welcome)
      add_leave(item.key(), item.actor(), item.id(), false); // [INV-TOPIC-5]
  } else if (is_welcome ? one->needs_welcome() : one->is_live_) {
    one->is_live_ = true;
    one->repeats_ = one->repeats_ && !is_welcome;
    one->has_failed_ = false;
    deliver(*one, item);
  }
}

void hub_session::deliver_to_all(topic& to, items run) {
  thread_local std::vector<subscription*> live;
  live.clear();
  for (auto& one : to.members)
    if (one->is_live_)
      live.push_back(one.get());
  if (!live.empty() && !run.empty())
    environment_.deliver(name_.first, *to.key, run, live);
}

void hub_session::deliver(subscription& to, const TopicItem& item) {
  const auto* run = &item;
  auto* one = &to;
  environment_.deliver(name_.first, *to.topic_->key, {&run, 1}, {&one, 1});
}

} // namespace troupe::topics
