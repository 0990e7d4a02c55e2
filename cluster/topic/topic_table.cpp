#include <troupe/cluster/topic/topic_table.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/assert.hpp>

namespace troupe::topics {

namespace {

using proto::TopicAnswer;
using proto::TopicItem;

std::string answer_with(TopicAnswer::Status status, std::string text = {}) {
  TopicAnswer out;
  out.set_status(status);
  out.set_text(std::move(text));
  return out.SerializeAsString();
}

node_start node_of(const proto::TopicSession& id) {
  return {node_id{id.node()}, incarnation{id.incarnation()}};
}

} // namespace

// -- requests -----------------------------------------------------------------

void topic_table::respond(std::uint64_t ticket, std::string bytes) {
  answers_.push_back({ticket, std::move(bytes)});
  may_answer_ = true;
}

void topic_table::respond(std::uint64_t ticket, TopicAnswer::Status status) {
  respond(ticket, answer_with(status));
}

std::string topic_table::retry_answer() {
  return answer_with(TopicAnswer::RETRY);
}

void topic_table::set_epoch(epoch current) {
  if (std::exchange(epoch_, current.value) != current.value)
    may_answer_ = may_answer_ || !sessions_.empty();
}

void topic_table::set_modulus(std::uint32_t modulus) {
  if (std::exchange(modulus_, modulus) == modulus)
    return;
  for (auto& [node, one] : sessions_)
    if (one.poll != 0)
      respond(std::exchange(one.poll, 0), TopicAnswer::RETRY);
}

auto topic_table::find(const proto::TopicSession& id) const -> const session* {
  auto found = sessions_.find(node_id{id.node()});
  return found != sessions_.end()
                 && found->second.started.value == id.incarnation()
                 && found->second.serial == id.serial()
             ? &found->second
             : nullptr;
}

// Until its hub has acknowledged this epoch, a session would continue with an
// older copy of the table. So nobody joins or leaves before. [INV-TOPIC-5]
bool topic_table::is_current(const session& one) const {
  return one.epochs.front() == epoch_;
}

void topic_table::handle(std::uint64_t ticket, std::string_view request) {
  proto::TopicRequest next;
  if (!next.ParseFromArray(request.data(), static_cast<int>(request.size()))
      || modulus_ == 0 || next.modulus() != modulus_)
    return respond(ticket, TopicAnswer::RETRY);
  if (next.has_count()) {
    TopicAnswer out;
    subscribers_.count(next.count(), *out.mutable_count());
    out.mutable_count()->set_queued_bytes(queued_bytes_);
    return respond(ticket, out.SerializeAsString());
  }
  if (next.has_open())
    return open(ticket, next.session());
  if (!find(next.session()))
    return respond(ticket, TopicAnswer::LOST);
  if (next.has_poll())
    return poll(ticket, sessions_.at(node_of(next.session()).node),
                next.poll());
  if (!is_current(*find(next.session())))
    return respond(ticket, TopicAnswer::RETRY);
  leave(next);
  respond(ticket, TopicAnswer::DONE);
}

// A session begins at a new number. A late copy of this request therefore
// cannot revive one that has ended. [INV-TOPIC-2]
void topic_table::open(std::uint64_t ticket, const proto::TopicSession& id) {
  auto [node, started] = node_of(id);
  auto old = sessions_.find(node);
  if (is_gone_({node, started})
      || (old != sessions_.end()
          && std::pair{old->second.started, old->second.serial}
                 >= std::pair{started, id.serial()}))
    return respond(ticket, TopicAnswer::RETRY);
  if (old != sessions_.end())
    end(old);
  auto& opened = sessions_[node] = {started, id.serial(), ++last_number_};
  opened.poll = ticket;
  answer_poll(opened, 0);
}

// A hub that has an answer from another epoch has seen a history that this
// table lacks. [INV-TOPIC-2]
void topic_table::poll(std::uint64_t ticket, session& in,
                       const proto::TopicPosition& at) {
  auto seen = std::ranges::find(in.epochs, at.epoch());
  if (seen == in.epochs.end() || at.number() < in.acknowledged)
    return respond(ticket, TopicAnswer::LOST);
  in.epochs.erase(in.epochs.begin(), seen);
  in.acknowledged = at.number();
  while (!in.items.empty() && in.items.front()->number <= in.acknowledged)
    release(in.items.pop_front()); // [INV-TOPIC-1]
  if (auto older = std::exchange(in.poll, ticket))
    respond(older, TopicAnswer::RETRY);
  in.waited = in.absent = {};
  may_answer_ = may_answer_ || !in.items.empty() || !is_current(in);
}

void topic_table::answer_poll(session& in, std::size_t bytes_max) {
  std::string bytes;
  auto last = in.acknowledged;
  for (auto& next : in.items) {
    if (!bytes.empty() && bytes.size() + next->bytes.size() > bytes_max)
      break;
    TROUPE_ASSERT(next->number > last, "[INV-TOPIC-1] item {} follows {}",
                  next->number, last);
    bytes += next->bytes;
    last = next->number;
  }
  TopicAnswer head;
  head.set_after(in.acknowledged);
  head.mutable_position()->set_epoch(epoch_);
  head.mutable_position()->set_number(last);
  (void)head.AppendToString(&bytes);
  if (in.epochs.empty() || in.epochs.back() != epoch_)
    in.epochs.push_back(epoch_);
  in.waited = {};
  respond(std::exchange(in.poll, 0), std::move(bytes));
}

auto topic_table::take_answers(bool ends_polls) -> std::vector<answer> {
  for (auto& [node, one] : sessions_)
    if (one.poll != 0
        && (ends_polls || !one.items.empty() || one.waited >= poll_time
            || !is_current(one)))
      answer_poll(one, limits_.answer_bytes);
  may_answer_ = false;
  return std::exchange(answers_, {});
}

void topic_table::leave(const proto::TopicRequest& request) {
  for (auto& one : request.leave().entries())
    subscribers_.remove(one.key(),
                        {node_of(request.session()), one.actor(), one.id()},
                        one.has_exited() ? proto::PresenceChange::EXITED
                                         : proto::PresenceChange::UNSUBSCRIBED);
}

auto topic_table::end(session_map::iterator one) -> session_map::iterator {
  auto& ended = one->second;
  if (ended.poll != 0)
    respond(ended.poll, TopicAnswer::LOST);
  while (!ended.items.empty())
    release(ended.items.pop_front());
  subscribers_.remove_node(one->first); // [INV-TOPIC-5]
  return sessions_.erase(one);
}

void topic_table::tick(time elapsed) {
  for (auto one = sessions_.begin(); one != sessions_.end();) {
    auto& in = one->second;
    node_start hub{one->first, in.started};
    (in.poll == 0 && is_absent(hub) ? in.absent : in.waited) += elapsed;
    may_answer_ = may_answer_ || in.waited >= poll_time;
    bool has_ended = is_gone_(hub) || in.absent >= absent_session_lifetime
                     || (in.poll == 0 && in.waited >= session_lifetime);
    one = has_ended ? end(one) : std::next(one);
  }
}

void topic_table::end_stalled() {
  constexpr std::chrono::seconds patience{1};
  for (auto one = sessions_.begin(); one != sessions_.end();) {
    auto& in = one->second;
    bool is_stalled =
        in.poll == 0 && !in.items.empty() && in.waited + in.absent > patience;
    one = is_stalled ? end(one) : std::next(one);
  }
}

// -- subscriptions ------------------------------------------------------------

std::optional<std::string> topic_table::check_join(const proto::TopicJoin& join,
                                                   std::string_view key) const {
  auto* in = find(join.session());
  if (modulus_ == 0 || join.modulus() != modulus_ || !in || !is_current(*in)
      || subscribers_.change_count() >= limits_.subscribers)
    return retry_answer();
  // Welcomes must not overflow the queue. [INV-TOPIC-4]
  if (!in->items.empty() && queued_bytes_ > limits_.queue_bytes / 2)
    return retry_answer();
  if (auto* known = subscribers_.find(key);
      known
      && known->contains({node_of(join.session()), join.actor(), join.id()}))
    return std::nullopt;
  if (subscribers_.size() >= limits_.subscribers)
    return answer_with(TopicAnswer::FULL,
                       "the key's partition has "
                           + std::to_string(limits_.subscribers)
                           + " subscribers, which is the limit");
  if (subscribers_.bytes() >= limits_.subscriber_bytes)
    return answer_with(TopicAnswer::FULL,
                       "the keys and requests of the partition's subscribers "
                       "have reached the limit of "
                           + std::to_string(limits_.subscriber_bytes)
                           + " bytes");
  return std::nullopt;
}

// The handler may have waited, so the conditions are checked again.
std::string topic_table::add(const proto::TopicJoin& join, std::string_view key,
                             encoded_message request, encoded_message welcome) {
  if (auto refusal = check_join(join, key))
    return *refusal;
  if (queued_bytes_ + key.size() + welcome.type.size() + welcome.bytes.size()
          + 2 * item_overhead_bytes
      > limits_.queue_bytes)
    return retry_answer();
  subscriber_id who{node_of(join.session()), join.actor(), join.id()};
  subscribers_.add(key, who, request.type, std::string{request.bytes});
  enqueue(who.node.node, make_item(TopicItem::WELCOME, key, welcome, who));
  return answer_with(TopicAnswer::DONE);
}

// -- items --------------------------------------------------------------------

auto topic_table::make_item(TopicItem::Kind kind, std::string_view key,
                            encoded_message message, const subscriber_id& to)
    -> item_ptr {
  thread_local TopicAnswer reused; // its strings keep their memory
  auto& next =
      reused.items().empty() ? *reused.add_items() : *reused.mutable_items(0);
  next.set_kind(kind);
  next.mutable_key()->assign(key);
  next.mutable_type()->assign(message.type);
  next.mutable_payload()->assign(message.bytes);
  next.set_actor(to.actor);
  next.set_id(to.id);
  publications_ += kind == TopicItem::PUBLICATION || kind == TopicItem::DIRECT;
  auto made =
      std::make_shared<item>(item{++last_number_, reused.SerializeAsString()});
  queued_bytes_ += made->bytes.size() + item_overhead_bytes;
  return made;
}

void topic_table::enqueue(node_id node, const item_ptr& next) {
  auto found = sessions_.find(node);
  TROUPE_ASSERT(found != sessions_.end(),
                "[INV-TOPIC-5] node {} has a subscriber, but no session",
                node.value);
  found->second.items.push_back(next);
  may_answer_ = may_answer_ || found->second.poll != 0;
}

void topic_table::release(item_ptr done) {
  if (done.use_count() == 1)
    queued_bytes_ -= done->bytes.size() + item_overhead_bytes;
  done.reset();
}

void topic_table::publish(std::string_view key, encoded_message message) {
  broadcast(TopicItem::PUBLICATION, key, message);
}

void topic_table::interrupt(std::string_view key) {
  broadcast(TopicItem::GAP, key, {}); // [INV-TOPIC-2]
}

void topic_table::broadcast(TopicItem::Kind kind, std::string_view key,
                            encoded_message message) {
  auto* all = subscribers_.find(key);
  if (!all)
    return;
  auto next = make_item(kind, key, message, {});
  for (auto one = all->begin(); one != all->end();) {
    auto node = one->first.node.node;
    enqueue(node, next);
    one = all->lower_bound({{node_id{node.value + 1}, {}}});
  }
  next.reset();
  shrink_to(limits_.queue_bytes);
}

void topic_table::publish_to(std::string_view key, const Address& to,
                             encoded_message message) {
  auto* all = subscribers_.find(key);
  if (!all || to.cluster() != subscribers_.cluster())
    return;
  node_start node{node_id{to.node()}, incarnation{to.incarnation()}};
  for (auto one = all->lower_bound({node, to.actor()});
       one != all->end() && one->first.node == node
       && one->first.actor == to.actor();
       ++one)
    enqueue(node.node, make_item(TopicItem::DIRECT, key, message, one->first));
  shrink_to(limits_.queue_bytes);
}

// The publisher never waits for a subscriber. [INV-TOPIC-4]
void topic_table::shrink_to(std::size_t bytes) {
  auto oldest_item = [](auto& one) {
    auto& items = one.second.items;
    return items.empty() ? ~std::uint64_t{0} : items.front()->number;
  };
  while (queued_bytes_ > bytes) {
    TROUPE_ASSERT(!sessions_.empty(),
                  "[INV-TOPIC-4] {} bytes are queued for no session",
                  queued_bytes_);
    end(std::ranges::min_element(sessions_, {}, oldest_item));
  }
}

} // namespace troupe::topics
