#include <troupe/cluster/topic/subscriber_table.hpp>

#include <algorithm>
#include <utility>

namespace troupe::topics {

namespace {

void note_key(std::string_view key, std::uint64_t subscribers,
              proto::TopicCount& to) {
  constexpr int largest_max = 20;
  auto& largest = *to.mutable_largest();
  if (largest.size() == largest_max) {
    if (subscribers <= largest.rbegin()->subscribers())
      return;
    largest.RemoveLast();
  }
  auto& added = *largest.Add();
  added.mutable_key()->assign(key);
  added.set_subscribers(subscribers);
  for (int i = largest.size() - 1;
       i > 0 && largest[i - 1].subscribers() < subscribers; --i)
    largest.SwapElements(i - 1, i);
}

std::size_t bytes_of(const proto::PresenceChange& change) {
  return change.key().size() + change.request().size();
}

} // namespace

void add_count(const proto::TopicCount& one, proto::TopicCount& sum) {
  sum.set_subscribers(sum.subscribers() + one.subscribers());
  sum.set_keys(sum.keys() + one.keys());
  sum.set_queued_bytes(sum.queued_bytes() + one.queued_bytes());
  for (auto& key : one.largest())
    note_key(key.key(), key.subscribers(), sum);
}

auto subscriber_table::find(std::string_view key) const -> const subscribers* {
  auto found = topics_.find(key);
  return found == topics_.end() ? nullptr : &found->second;
}

Address subscriber_table::address_of(const subscriber_id& who) const {
  Address out;
  out.set_cluster(cluster_);
  out.set_node(who.node.node.value);
  out.set_incarnation(who.node.started.value);
  out.set_actor(who.actor);
  return out;
}

void subscriber_table::each(std::string_view key, std::string_view type,
                            const subscriber_visitor& visit) const {
  if (auto* all = find(key))
    for (auto& [who, one] : *all)
      if (*one.type == type)
        visit(address_of(who), one.request);
}

std::vector<std::string> subscriber_table::keys() const {
  std::vector<std::string> all;
  for (auto& [key, members] : topics_)
    all.push_back(key);
  return all;
}

void subscriber_table::count(const proto::TopicRequest::Count& which,
                             proto::TopicCount& out) const {
  auto [first, last] = which.has_key()
                           ? topics_.equal_range(which.key())
                           : std::pair{topics_.begin(), topics_.end()};
  for (; first != last; ++first) {
    out.set_keys(out.keys() + 1);
    out.set_subscribers(out.subscribers() + first->second.size());
    note_key(first->first, first->second.size(), out);
  }
}

// -- joining and leaving ------------------------------------------------------

auto subscriber_table::insert(std::string_view key, const subscriber_id& who,
                              std::string_view type, std::string request)
    -> const subscriber* {
  auto known_type = types_.find(type);
  if (known_type == types_.end())
    known_type = types_.emplace(type).first;
  auto bytes = key.size() + request.size();
  auto [added, is_new] = topics_[std::string{key}].try_emplace(
      who, subscriber{&*known_type, std::move(request)});
  if (!is_new)
    return nullptr;
  ++size_;
  bytes_ += bytes;
  return &added->second;
}

void subscriber_table::add(std::string_view key, const subscriber_id& who,
                           std::string_view type, std::string request) {
  if (auto* added = insert(key, who, type, std::move(request)))
    record(key, who, *added, proto::PresenceChange::JOINED);
}

auto subscriber_table::remove(topic_map::iterator topic,
                              subscribers::iterator one, change_kind why)
    -> subscribers::iterator {
  --size_;
  bytes_ -= topic->first.size() + one->second.request.size();
  record(topic->first, one->first, one->second, why);
  return topic->second.erase(one);
}

void subscriber_table::remove(std::string_view key, const subscriber_id& who,
                              change_kind why) {
  auto topic = topics_.find(key);
  if (topic == topics_.end())
    return;
  if (auto one = topic->second.find(who); one != topic->second.end())
    remove(topic, one, why);
  if (topic->second.empty())
    topics_.erase(topic);
}

void subscriber_table::remove_node(node_id node) {
  for (auto topic = topics_.begin(); topic != topics_.end();) {
    auto& all = topic->second;
    for (auto one = all.lower_bound({{node, {}}});
         one != all.end() && one->first.node.node == node;)
      one = remove(topic, one, proto::PresenceChange::LOST);
    topic = all.empty() ? topics_.erase(topic) : std::next(topic);
  }
}

// -- changes ------------------------------------------------------------------

void subscriber_table::record(std::string_view key, const subscriber_id& who,
                              const subscriber& one, change_kind kind) {
  if (!reported_.contains(*one.type))
    return;
  proto::PresenceChange change;
  change.set_kind(kind);
  change.mutable_key()->assign(key);
  *change.mutable_address() = address_of(who);
  change.set_type(*one.type);
  change.set_request(one.request);
  add_change(std::move(change));
}

void subscriber_table::add_change(proto::PresenceChange change) {
  bytes_ += bytes_of(change);
  changes_.push_back(std::move(change));
}

proto::PresenceChange subscriber_table::take_change() {
  bytes_ -= bytes_of(changes_.front());
  return changes_.pop_front();
}

// -- moves and splits ---------------------------------------------------------

void subscriber_table::save(const key_filter& includes,
                            proto::SavedTopics& to) const {
  to.mutable_types()->Assign(types_.begin(), types_.end());
  for (auto& [key, all] : topics_) {
    if (!includes(key))
      continue;
    auto& topic = *to.add_topics();
    topic.set_key(key);
    for (auto& [who, one] : all) {
      auto& saved = *topic.add_subscribers();
      saved.set_node(who.node.node.value);
      saved.set_incarnation(who.node.started.value);
      saved.set_actor(who.actor);
      saved.set_id(who.id);
      saved.set_type(static_cast<std::uint32_t>(
          std::distance(types_.begin(), types_.find(*one.type))));
      saved.set_request(one.request);
    }
  }
  for (auto& change : changes_)
    if (includes(change.key()))
      *to.add_changes() = change;
}

void subscriber_table::load(proto::SavedTopics& saved) {
  for (auto& topic : *saved.mutable_topics())
    for (auto& one : *topic.mutable_subscribers())
      insert(topic.key(),
             {{node_id{one.node()}, incarnation{one.incarnation()}},
              one.actor(),
              one.id()},
             saved.types().at(static_cast<int>(one.type())),
             std::move(*one.mutable_request()));
  for (auto& change : *saved.mutable_changes())
    add_change(std::move(change));
}

void subscriber_table::erase(const key_filter& includes) {
  std::erase_if(topics_, [&](auto& topic) {
    if (!includes(topic.first))
      return false;
    size_ -= topic.second.size();
    for (auto& [who, one] : topic.second)
      bytes_ -= topic.first.size() + one.request.size();
    return true;
  });
  for (auto left = changes_.size(); left > 0; --left)
    if (auto change = take_change(); !includes(change.key()))
      add_change(std::move(change));
}

} // namespace troupe::topics
