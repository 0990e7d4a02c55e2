// Passes a topic table to the next owner, or a part of it to a split's child.

#include <troupe/cluster/topic/topic_table.hpp>

#include <utility>

namespace troupe::topics {

bool topic_table::has_key(const item& one, const key_filter& includes) {
  proto::TopicAnswer parsed;
  return parsed.ParseFromString(one.bytes) && includes(parsed.items(0).key());
}

std::string topic_table::save(const key_filter& includes) const {
  if (is_idle())
    return {};
  proto::SavedTopics out;
  out.set_cluster(subscribers_.cluster());
  out.set_last_number(last_number_);
  out.set_incoming(incoming_);
  subscribers_.save(includes, out);
  std::map<std::uint64_t, bool> is_saved; // by number; sessions share items
  for (auto& [node, one] : sessions_) {
    auto& saved = *out.add_sessions();
    saved.mutable_id()->set_node(node.value);
    saved.mutable_id()->set_incarnation(one.started.value);
    saved.mutable_id()->set_serial(one.serial);
    saved.set_acknowledged(one.acknowledged);
    saved.mutable_epochs()->Assign(one.epochs.begin(), one.epochs.end());
    for (auto& next : one.items) {
      auto [known, is_new] = is_saved.try_emplace(next->number);
      if (is_new && (known->second = has_key(*next, includes))) {
        auto& added = *out.add_items();
        added.set_number(next->number);
        added.set_answer(next->bytes);
      }
      if (known->second)
        saved.add_items(next->number); // [INV-TOPIC-1]
    }
  }
  return out.SerializeAsString();
}

// A backup may have a table, whose nodes the restored cluster does not have.
void topic_table::load(std::string_view saved) {
  proto::SavedTopics from;
  if (!from.ParseFromArray(saved.data(), static_cast<int>(saved.size()))
      || from.cluster() != subscribers_.cluster())
    return;
  last_number_ = from.last_number();
  incoming_ = std::move(*from.mutable_incoming());
  subscribers_.load(from);
  std::map<std::uint64_t, item_ptr> items;
  for (auto& one : *from.mutable_items()) {
    queued_bytes_ += one.answer().size() + item_overhead_bytes;
    items[one.number()] = std::make_shared<item>(
        item{one.number(), std::move(*one.mutable_answer())});
  }
  for (auto& one : from.sessions()) {
    auto& loaded = sessions_[node_id{one.id().node()}];
    loaded = {incarnation{one.id().incarnation()},
              one.id().serial(),
              one.acknowledged(),
              {one.epochs().begin(), one.epochs().end()}};
    for (auto number : one.items())
      loaded.items.push_back(items.at(number));
  }
}

void topic_table::erase(const key_filter& includes) {
  subscribers_.erase(includes);
  for (auto& [node, one] : sessions_)
    for (auto left = one.items.size(); left > 0; --left)
      if (auto next = one.items.pop_front(); has_key(*next, includes))
        release(std::move(next));
      else
        one.items.push_back(std::move(next));
}

// A child that has crashed lacks the earlier pieces. [INV-TOPIC-2]
void topic_table::receive_piece(std::size_t offset, std::string_view piece) {
  if (offset != incoming_.size())
    incoming_.clear();
  if (offset == incoming_.size())
    incoming_ += piece;
}

void topic_table::load_pieces(std::size_t total_bytes) {
  if (auto saved = std::exchange(incoming_, {}); saved.size() == total_bytes)
    load(saved);
}

} // namespace troupe::topics
