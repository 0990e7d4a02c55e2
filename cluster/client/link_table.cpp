#include <troupe/cluster/client/link_table.hpp>

#include <algorithm>
#include <utility>

namespace troupe::clients {

using namespace std::chrono_literals;

namespace {

constexpr time dial_time_max = 5s;
/// While other seeds have not had their turn.
constexpr time first_dial_time_max = 2s;
/// After a longer gap between ticks, frames may be waiting to be read.
constexpr time own_pause = 500ms;
/// A link that ends sooner counts as a failed attempt.
constexpr time stable_time = 1s;

} // namespace

link_table::link_table(std::string client_id, std::vector<std::string> seeds,
                       dial_filter may_dial, ports& out)
    : client_id_(std::move(client_id)),
      seeds_(std::move(seeds)),
      may_dial_(std::move(may_dial)),
      out_(out) {
}

// -- choosing -----------------------------------------------------------------

bool link_table::is_usable(link_id id) const {
  auto found = links_.find(id);
  return found != links_.end() && found->second.now == stage::open;
}

link_id link_table::link_to(std::uint64_t node) const {
  auto found = by_node_.find(node);
  return found != by_node_.end() && is_usable(found->second) ? found->second
                                                             : 0;
}

link_id link_table::choose(time now, const region_view& region,
                           std::uint64_t owner) {
  if (auto direct = link_to(owner))
    return direct;
  dial_host(now, region, owner);
  if (is_usable(seed_link_))
    return seed_link_;
  for (auto& [node, id] : by_node_)
    if (is_usable(id) && (!region.is_known() || region.hosts.contains(node)))
      return id;
  for (auto& [node, address] : region.hosts)
    dial_host(now, region, node);
  return 0;
}

link_id link_table::dial(time now, const std::string& address,
                         std::uint64_t node) {
  auto id = ++last_link_;
  links_[id] = {address, node, stage::dialing, now, now};
  out_.dial(id, address);
  return id;
}

void link_table::dial_host(time now, const region_view& region,
                           std::uint64_t node) {
  auto host = region.hosts.find(node);
  if (host != region.hosts.end() && !by_node_.contains(node)
      && may_dial_(host->second) && now >= host_attempts_[node].next_at)
    by_node_[node] = dial(now, host->second, node);
}

// -- sending ------------------------------------------------------------------

v1::ClientFrame& link_table::frame_of(link& to) {
  if (!to.frame) {
    to.frame = v1::ClientFrame::default_instance().New(&arena_);
    if (!std::exchange(to.has_sent_id, true))
      to.frame->set_client_id(client_id_);
  }
  return *to.frame;
}

void link_table::send_frame(link_id id, link& to) {
  to.frame_bytes = 0;
  out_.send(id, std::exchange(to.frame, nullptr)->SerializeAsString());
}

v1::Request& link_table::add_request(link_id id, open_request request) {
  auto& to = links_.at(id);
  if (to.frame) {
    to.frame_bytes += to.frame->requests().rbegin()->ByteSizeLong()
                      + entities::item_overhead_bytes;
    if (to.frame_bytes >= protocol::frame_bytes_full)
      send_frame(id, to);
  }
  to.watches += request.is == open_request::kind::watch ? 1 : 0;
  to.open.emplace_hint(to.open.end(), ++last_request_, request);
  auto& added = *frame_of(to).add_requests();
  added.set_id(last_request_);
  added.set_region(std::string{request.region});
  return added;
}

void link_table::resume_watch(link_id id, std::uint64_t request) {
  if (is_usable(id))
    links_.at(id).resume.push_back(request);
}

void link_table::cancel_watch(link_id id, std::uint64_t request) {
  if (is_usable(id) && links_.at(id).open.erase(request) > 0) {
    links_.at(id).cancel.push_back(request);
    --links_.at(id).watches;
  }
}

void link_table::flush(time now) {
  for (auto next = links_.begin(); next != links_.end();) {
    auto& [id, one] = *next++;
    for (auto request : std::exchange(one.resume, {}))
      frame_of(one).add_resume(request);
    for (auto request : std::exchange(one.cancel, {}))
      frame_of(one).add_cancel(request);
    if (one.frame)
      send_frame(id, one);
    if (one.now == stage::leaving && one.open.empty()) {
      out_.close(id);
      links_.erase(link_id{id});
    }
  }
  arena_.Reset();
  if (seed_link_ == 0 && now >= seed_attempts_.next_at)
    seed_link_ = dial(now, seeds_[next_seed_++ % seeds_.size()], 0);
}

void link_table::announce_close() {
  for (auto& [id, one] : links_)
    if (one.now == stage::open && one.has_sent_id) {
      frame_of(one).set_closing(true);
      send_frame(id, one);
    }
}

// -- receiving ----------------------------------------------------------------

bool link_table::received(time now, link_id id, const v1::NodeFrame& frame,
                          lost_requests& lost) {
  auto found = links_.find(id);
  if (found == links_.end()
      || (found->second.now == stage::dialing
          && !welcome(now, id, frame.welcome(), lost)))
    return false;
  auto& from = found->second;
  from.heard_at = now;
  clock_offset_ =
      1ms
      * (std::clamp<std::int64_t>(frame.time_ms(), 0, 1LL << 42) - now / 1ms);
  newest_map_version_ = std::max(newest_map_version_, frame.map_version());
  if (!frame.has_goodbye())
    return true;
  auto& goodbye = frame.goodbye();
  if (from.now != stage::leaving)
    retire(now, id, {errc::stopping, goodbye.error().text(), {}});
  std::erase_if(from.open, [&](auto& one) {
    bool is_void = one.first > goodbye.last_request() // [INV-CLIENT-3]
                   || one.second.is == open_request::kind::watch;
    if (is_void)
      lost.push_back({one.second, errc::stopping, goodbye.error().text()});
    return is_void;
  });
  return true;
}

void link_table::heard(time now, link_id id) {
  if (auto found = links_.find(id);
      found != links_.end() && found->second.now != stage::dialing)
    found->second.heard_at = now;
}

// An advertised address may lead to another process than it does for the nodes.
bool link_table::welcome(time now, link_id id, const v1::Welcome& hello,
                         lost_requests& lost) {
  auto& from = links_.at(id);
  if (hello.node_id() == 0
      || (!is_seed(id)
          && (hello.cluster_id() != cluster_id_ || hello.node_id() != from.node
              || hello.caller() != caller_))) {
    drop(now, id, {errc::no_owner, "it is not the expected node", {}}, lost);
    return false;
  }
  if (caller_
      && (hello.caller() != caller_ || hello.cluster_id() != cluster_id_)) {
    for (auto next = links_.begin(); next != links_.end();)
      if (auto other = next++->first; other != id)
        drop(now, other,
             {errc::no_owner, "the cluster or the caller has changed", {}},
             lost);
    has_caller_changed_ = hello.caller() != caller_;
    host_attempts_.clear();
    newest_map_version_ = 0;
    ++cluster_changes_;
  }
  cluster_id_ = hello.cluster_id();
  caller_ = hello.caller();
  from.now = stage::open;
  from.node = hello.node_id();
  from.patience = 1ms * hello.patience_ms();
  by_node_.emplace(from.node, id);
  if (is_seed(id))
    refusal_ = {};
  return true;
}

std::optional<open_request>
link_table::take_request(link_id id, const v1::Response& response) {
  auto& open = links_.at(id).open;
  auto found = open.find(response.id());
  if (found == open.end())
    return std::nullopt;
  auto request = found->second;
  bool is_watch = request.is == open_request::kind::watch;
  if (!is_watch || !(response.has_state() || response.has_items())) {
    open.erase(found);
    links_.at(id).watches -= is_watch ? 1 : 0;
  }
  return request;
}

// -- ending -------------------------------------------------------------------

// The link takes no new requests, and another one may replace it.
void link_table::retire(time now, link_id id, const failure& why) {
  auto& one = links_.at(id);
  bool was_stable = std::exchange(one.now, stage::leaving) == stage::open
                    && now - one.dialed_at >= stable_time;
  one.resume.clear();
  one.cancel.clear();
  if (auto found = by_node_.find(one.node);
      found != by_node_.end() && found->second == id)
    by_node_.erase(found);
  auto& tried = is_seed(id) ? seed_attempts_ : host_attempts_[one.node];
  tried.failures = was_stable ? 1 : tried.failures + 1;
  tried.next_at =
      now
      + (is_seed(id) ? entities::backoff(tried.failures, 5ms, 1s)
                     : entities::backoff(tried.failures, 250ms, 30s));
  if (!is_seed(id))
    return;
  seed_link_ = 0;
  last_error_ = one.address + ": " + why.detail;
  if (why.code == errc::unauthenticated || why.code == errc::forbidden)
    refusal_ = {why.code, last_error_, {}};
}

void link_table::drop(time now, link_id id, const failure& why,
                      lost_requests& lost) {
  auto found = links_.find(id);
  if (found == links_.end())
    return;
  auto& one = found->second;
  if (one.now != stage::leaving)
    retire(now, id, why);
  for (auto& [number, request] : one.open)
    lost.push_back(
        {request, errc::outcome_unknown, one.address + ": " + why.detail});
  links_.erase(found);
  out_.close(id);
}

// The patience doubles with each departure, because the network may only be
// slow.
bool link_table::is_overdue(time now, const link& one) const {
  return one.now == stage::open && one.patience > time{}
         && now - std::max(one.heard_at, one.idle_at) >= entities::backoff(
                departures_.failures + 1, one.patience, protocol::silence_max);
}

// The link stays for the requests that cannot be repeated.
void link_table::leave_silent(time now, link_id id, lost_requests& lost) {
  const failure why{errc::no_owner, "the node does not respond", {}};
  retire(now, id, why);
  auto& from = links_.at(id);
  std::erase_if(from.open, [&](auto& one) {
    if (one.second.is_repeatable)
      lost.push_back({one.second, errc::outcome_unknown,
                      from.address + ": " + why.detail});
    return one.second.is_repeatable;
  });
  departures_ = {departures_.failures + 1, now + 2 * protocol::silence_max};
}

void link_table::tick(time now, lost_requests& lost) {
  bool has_paused = now - std::exchange(ticked_at_, now) > own_pause;
  if (now >= departures_.next_at)
    departures_.failures = 0;
  for (auto next = links_.begin(); next != links_.end();) {
    auto& [id, one] = *next++;
    if (has_paused || one.open.size() == one.watches)
      one.idle_at = now;
    bool has_other_seeds = is_seed(id) && !has_paused
                           && seed_attempts_.failures + 1 < seeds_.size();
    time limit = one.now != stage::dialing ? protocol::silence_max
                 : has_other_seeds         ? first_dial_time_max
                                           : dial_time_max;
    if (now - one.heard_at >= limit)
      drop(now, id, {errc::no_owner, "the node does not respond", {}}, lost);
    else if (is_overdue(now, one))
      leave_silent(now, id, lost);
  }
}

// One seed may be misconfigured, so all must have had their turn.
failure link_table::take_refusal() {
  if (!refusal_ || seed_attempts_.failures < seeds_.size()
      || std::ranges::any_of(by_node_,
                             [&](auto& one) { return is_usable(one.second); }))
    return {};
  return std::exchange(refusal_, {});
}

} // namespace troupe::clients
