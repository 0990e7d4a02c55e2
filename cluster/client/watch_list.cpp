#include <troupe/cluster/client/watch_list.hpp>

namespace troupe::clients {

void watch_list::add(watch_id id, std::string_view region, std::string key,
                     std::optional<v1::Subscribe> request) {
  if (watches_.size() >= protocol::watches_max)
    return out_.watched(id, false,
                        {errc::overloaded,
                         {},
                         "a client can have 16384 watches and subscriptions"});
  watches_[id] = {regions_.find(region).name, std::move(key),
                  std::move(request)};
  unsent_.emplace(time{}, id);
}

void watch_list::remove(watch_id id) {
  if (auto found = watches_.extract(id))
    links_.cancel_watch(found.mapped().link, found.mapped().request);
}

void watch_list::flush(time now) {
  for (; !unsent_.empty() && unsent_.begin()->first <= now;
       unsent_.erase(unsent_.begin())) {
    auto found = watches_.find(unsent_.begin()->second);
    if (found == watches_.end())
      continue;
    auto& [id, one] = *found;
    one.link = links_.choose(now, regions_.find(one.region), 0);
    if (one.link == 0)
      return;
    auto& request = links_.add_request(
        one.link, {open_request::kind::watch, one.region, id});
    if (one.subscription) {
      *request.mutable_subscribe() = *one.subscription;
      request.mutable_subscribe()->set_key(one.key);
    } else {
      request.mutable_watch()->set_key(one.key);
    }
    one.request = request.id();
  }
}

// A watch that was opened again begins with a state that may be known.
void watch_list::received(watch_id id, const v1::State& state) {
  auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  auto& one = found->second;
  one.failures = 0;
  if (std::exchange(one.awaits_state, false))
    out_.stale_changed(id, false);
  links_.resume_watch(one.link, one.request);
  if (one.last && one.last->first == state.stored()
      && one.last->second == state.payload())
    return;
  one.last.emplace(state.stored(), state.payload());
  out_.watched(id, state.stored(), {errc::none, state.type(), state.payload()});
}

void watch_list::received(watch_id id, const v1::Items& items) {
  auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  auto& one = found->second;
  one.failures = 0;
  links_.resume_watch(one.link, one.request);
  for (auto& item : items.items())
    pass_on(id, one, item);
}

// Only a stream that has begun can have a gap.
void watch_list::pass_on(watch_id id, watch& one, const v1::Item& item) {
  bool is_gap = item.kind() == v1::Item::GAP;
  if (std::exchange(one.awaits_state, is_gap) != is_gap)
    out_.stale_changed(id, is_gap);
  else if (is_gap)
    return;
  out_.published(id, item);
}

void watch_list::received(link_id from, const v1::StaleWatches& stale) {
  std::set requests(stale.requests().begin(), stale.requests().end());
  for (auto& [id, one] : watches_)
    if (one.link == from && !one.awaits_state && !one.subscription)
      out_.stale_changed(id, requests.contains(one.request));
}

void watch_list::failed(time now, watch_id id, const failure& why) {
  auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  if (protocol::is_transient(why.code) || why.code == errc::outcome_unknown) {
    v1::Item gap;
    gap.set_kind(v1::Item::GAP);
    if (found->second.subscription)
      pass_on(id, found->second, gap);
    found->second.link = 0;
    found->second.awaits_state = true;
    out_.stale_changed(id, true);
    unsent_.emplace(now + retry_pause(++found->second.failures), id);
    return;
  }
  watches_.erase(found);
  out_.watched(id, false, {why.code, {}, why.detail});
}

void watch_list::fail_all(const failure& why) {
  for (auto& [id, one] : std::exchange(watches_, {}))
    out_.watched(id, false, {why.code, {}, why.detail});
}

} // namespace troupe::clients
