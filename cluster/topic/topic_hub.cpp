#include <troupe/cluster/topic/topic_hub.hpp>

#include <algorithm>
#include <utility>

namespace troupe::topics {

namespace {

partition_id partition_in(key_layout layout, std::string_view key) {
  return layout.count == 0 ? 0 : layout.partition_for(key);
}

std::uint32_t modulus_in(key_layout layout, partition_id partition) {
  return partition < layout.count ? layout.modulus_of(partition) : 0;
}

} // namespace

proto::TopicItem end_item(const failure& why) {
  proto::TopicItem last;
  last.set_kind(proto::TopicItem::END);
  last.set_code(static_cast<std::uint32_t>(why.code));
  last.set_payload(why.detail);
  return last;
}

// -- subscriptions ------------------------------------------------------------

void topic_hub::add(std::string_view region, const std::string& key,
                    const subscription_ptr& one) {
  session_of({region, partition_in(follow(region), key)}).add(one, key);
}

auto topic_hub::remove(std::string_view region, std::string_view key,
                       std::uint64_t actor) -> removal {
  auto found = all_.find({actor, key, region});
  if (found == all_.end())
    return {};
  subscription_ptr one{&*found};
  remove(*one, false);
  return {region, one};
}

auto topic_hub::remove_actor(std::uint64_t actor, bool has_exited)
    -> std::vector<removal> {
  std::vector<removal> removed;
  for (auto one = all_.lower_bound({actor, {}, {}});
       one != all_.end() && one->actor == actor; ++one)
    removed.push_back({one->topic_->region, &*one});
  for (auto& [region, one] : removed)
    remove(*one, has_exited);
  return removed;
}

void topic_hub::remove(subscription& one, bool has_exited) {
  auto& from = *one.topic_->session;
  changed_.insert(from.name());
  from.remove(one, has_exited);
}

void topic_hub::renew(subscription& one) {
  if (one.has_ended())
    return;
  changed_.insert(one.topic_->session->name());
  one.topic_->session->renew(one);
}

void topic_hub::repeat(subscription& one) {
  changed_.insert(one.topic_->session->name());
  one.topic_->session->repeat(one);
}

void topic_hub::end(subscription& one, const failure& why) {
  one.topic_->session->deliver(one, end_item(why)); // [INV-TOPIC-5]
  remove(one, false);
}

void topic_hub::end(std::string_view region, const failure& why) {
  for (auto* session : sessions_of(region)) {
    for (auto& one : session->subscriptions())
      end(*one, why);
    changed_.erase(session->name());
    sessions_.erase(partition_name{session->name()});
  }
  layouts_.erase(region);
}

// -- sessions -----------------------------------------------------------------

hub_session& topic_hub::session_of(const partition_name& name) {
  changed_.insert(name);
  auto [found, is_new] =
      sessions_.try_emplace(name, name, environment_, all_, last_id_);
  if (is_new)
    found->second.set_modulus(modulus_in(layouts_.at(name.first), name.second));
  return found->second;
}

std::vector<hub_session*> topic_hub::sessions_of(std::string_view region) {
  std::vector<hub_session*> found;
  for (auto one = sessions_.lower_bound({region, 0});
       one != sessions_.end() && one->first.first == region; ++one)
    found.push_back(&one->second);
  return found;
}

std::vector<std::string_view> topic_hub::regions() const {
  std::vector<std::string_view> names;
  for (auto& [name, layout] : layouts_)
    names.push_back(name);
  return names;
}

std::size_t topic_hub::stalled_sessions(time now,
                                        std::string_view region) const {
  return std::ranges::count_if(sessions_, [&](auto& one) {
    return one.first.first == region && one.second.is_stalled(now);
  });
}

// Only a split passes a session on, so any other change of the layout is a gap.
key_layout topic_hub::follow(std::string_view region) {
  auto next = environment_.layout_of(region);
  auto& known = layouts_.try_emplace(region, next).first->second;
  if (next == known || next.count == 0)
    return known;
  bool has_split =
      next.base > 0 && next.base == known.base && next.count > known.count;
  known = next;
  std::set<hub_session*> divided;
  for (auto* parent : sessions_of(region)) {
    if (has_split
        && parent->modulus() == modulus_in(next, parent->name().second))
      continue;
    if (!has_split)
      parent->restart();
    divided.insert(parent);
    changed_.insert(parent->name());
    parent->divide([&](std::string_view key) -> hub_session& {
      auto& child = session_of({region, next.partition_for(key)});
      if (divided.insert(&child).second && has_split)
        child.inherit(*parent); // [INV-TOPIC-1]
      return child;
    });
  }
  for (auto* one : sessions_of(region))
    if (divided.contains(one))
      one->set_modulus(modulus_in(next, one->name().second));
  return known;
}

// -- moves --------------------------------------------------------------------

proto::SavedHub topic_hub::save(const hub_session::member_saver& add) const {
  proto::SavedHub out;
  out.set_last_id(last_id_);
  for (auto& [name, layout] : layouts_) {
    auto& region = *out.add_regions();
    region.mutable_name()->assign(name);
    region.set_base(layout.base);
    region.set_count(layout.count);
    for (auto one = sessions_.lower_bound({name, 0});
         one != sessions_.end() && one->first.first == name; ++one)
      one->second.save(*region.add_sessions(), add);
  }
  return out;
}

void topic_hub::load(
    proto::SavedHub& from,
    const std::function<std::string_view(std::string_view)>& name_of,
    const hub_session::member_loader& make) {
  last_id_ = from.last_id();
  for (auto& region : *from.mutable_regions()) {
    auto name = name_of(region.name());
    if (name.empty())
      continue;
    layouts_[name] = {region.base(), region.count()};
    for (auto& session : *region.mutable_sessions())
      session_of({name, session.partition()}).load(session, make);
  }
}

// -- requests -----------------------------------------------------------------

std::vector<hub_request> topic_hub::take_requests() {
  std::vector<hub_request> out;
  for (auto& name : std::exchange(changed_, {}))
    sessions_.at(name).take_requests(out);
  return out;
}

void topic_hub::finished(time now, const partition_name& from, std::uint64_t id,
                         errc code, std::string_view bytes) {
  auto found = sessions_.find(from);
  if (found == sessions_.end())
    return;
  changed_.insert(from);
  for (auto& [one, why] : found->second.finished(now, id, code, bytes))
    end(*one, why);
  next_retry_ = std::min(next_retry_, found->second.next_retry());
}

void topic_hub::tick(time now) {
  for (auto region : regions())
    follow(region);
  next_retry_ = time::max();
  for (auto one = sessions_.begin(); one != sessions_.end();) {
    auto& [name, session] = *one;
    if (now >= session.next_retry())
      changed_.insert(name);
    session.tick(now);
    next_retry_ = std::min(next_retry_, session.next_retry());
    if (!session.is_unused(now)) {
      ++one;
      continue;
    }
    changed_.erase(name);
    one = sessions_.erase(one);
  }
  std::erase_if(layouts_, [this](auto& one) {
    auto first = sessions_.lower_bound({one.first, 0});
    return first == sessions_.end() || first->first.first != one.first;
  });
}

} // namespace troupe::topics
