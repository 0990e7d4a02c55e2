#include <troupe/actors/partition/own_subscriptions.hpp>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <caf/detail/scope_guard.hpp>

#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/subscriber/batch_maker.hpp>
#include <troupe/actors/subscriber/delivery_element.hpp>
#include <troupe/actors/subscriber/subscription_checks.hpp>
#include <troupe/cluster/topic/partition_hubs.hpp>

namespace troupe {

namespace {

using record_kind = moving_records::kind;
using wish = subscription_request::kind;

constexpr std::uint64_t hub_actor = 1; // the only one of a partition's hub
constexpr std::chrono::milliseconds hub_tick_period{500};
/// A larger hub is not handed over, which is a gap.
constexpr std::size_t saved_hub_bytes_max = 128u << 20;
/// A subscription may keep this much even on a full node.
constexpr std::size_t backlog_bytes_min = 64u << 10;

std::string record_name(record_kind what, std::string_view region,
                        std::string_view key) {
  return moving_records::name_of(what, region).append(1, '\0').append(key);
}

std::size_t backlog_bytes_of(const proto::TopicItem& item) {
  return item.key().size() + item.payload().size() + 256;
}

} // namespace

// A base, so that it is built before the subscription that points into it.
struct request_type_name {
  std::string stored_type;
};

struct own_subscriptions::member : request_type_name, topics::subscription {
  member(region_plane& of, std::string to, std::string request_type,
         std::string bytes)
      : request_type_name{std::move(request_type)},
        subscription(hub_actor, stored_type, std::move(bytes)),
        region(of),
        key(std::move(to)) {}

  std::string name() const {
    return record_name(record_kind::subscription, region.name, key);
  }

  region_plane& region;
  const std::string key;
  fifo<proto::TopicItem> backlog;
  std::size_t backlog_bytes = 0;
  bool has_skipped = false;
  bool is_ready = false; // it is in `ready_`, or waits for its key's turn
  bool is_removed = false;
  bool is_resting = false; // after a failure; its timer makes it ready
};

own_subscriptions::own_subscriptions(partition_runtime& self,
                                     moving_records& records)
    : self_(self), records_(records) {
}

own_subscriptions::~own_subscriptions() = default;

// -- the actor's wishes -------------------------------------------------------

void own_subscriptions::submit(const subscription_request& request) {
  proto::SavedSubscription row;
  row.mutable_region()->assign(request.region);
  row.set_key(request.key);
  row.mutable_type()->assign(request.type);
  row.set_request(request.payload);
  row.set_is_singleton(request.is_singleton);
  auto what = request.what;
  bool is_watch = what == wish::watch || what == wish::unwatch;
  self_.registered()->when_loaded(
      [=, this, value = row.SerializeAsString(),
       name = record_name(is_watch ? record_kind::watch
                                   : record_kind::subscription,
                          request.region, request.key)] {
        bool is_known = records_.find(name) != nullptr;
        if (what == wish::subscribe || what == wish::watch)
          records_.put(name, value);
        else
          records_.erase(name);
        if (is_watch && has_watched_)
          watch(what, value);
        else if (!is_watch && is_active_)
          follow(name, false);
        else if (what == wish::subscribe)
          renewed_.try_emplace(name, is_known);
      });
}

// The node's watches need names that outlive the actor.
void own_subscriptions::watch(wish what, const std::string& value) {
  proto::SavedSubscription row;
  (void)row.ParseFromString(value);
  auto* region = self_.plane().find(row.region());
  auto* type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
          row.type());
  subscription_request request{what, self_.address(), row.region(), row.key()};
  if (!region || (!type && what == wish::watch))
    return request.refuse(errc::unknown_region,
                          "this program does not know the entity type '"
                              + row.region() + "'");
  request.region = region->name;
  if (type)
    request.type = type->full_name();
  self_.plane().subscriptions().perform(std::move(request));
}

void own_subscriptions::watch_ended(const unsubscribed& notice,
                                    std::string_view key) {
  if (notice.code != errc::stopping)
    records_.erase(record_name(record_kind::watch, notice.region, key));
}

// Makes the hub agree with one record. The same request again gets a welcome,
// and misses nothing.
void own_subscriptions::follow(const std::string& name, bool has_missed) {
  auto* value = records_.find(name);
  proto::SavedSubscription row;
  if (value)
    (void)row.ParseFromString(*value);
  if (auto found = members_.find(name); found != members_.end()) {
    auto one = found->second;
    if (value && one->type == row.type() && one->request == row.request()
        && !one->has_ended())
      return hub_->repeat(*one);
    remove_member(*one);
  }
  if (!value)
    return;
  auto* region = self_.plane().find(row.region());
  if (!region) {
    subscription_request{wish::subscribe, self_.address(), row.region(),
                         row.key(), row.is_singleton()}
        .refuse(errc::unknown_region,
                "this node neither hosts nor proxies the region '"
                    + row.region() + "'");
    return records_.erase(name);
  }
  auto others = members_.size();
  auto one = add_member(*region, row.key(), row.type(), row.request());
  if (auto why = topics::check_subscription(self_.plane(), *region, one->key,
                                            *one, others))
    return push(*one, topics::end_item(why));
  if (!hub_)
    hub_ = std::make_unique<topics::topic_hub>(
        static_cast<hub_environment&>(*this));
  hub_->add(region->name, one->key, one);
  if (has_missed) { // [INV-TOPIC-2]
    one->has_skipped = true;
    make_ready(*one);
  }
}

auto own_subscriptions::add_member(region_plane& region, const std::string& key,
                                   const std::string& type,
                                   const std::string& request) -> member_ptr {
  member_ptr one{new member{region, key, type, request}};
  ++region.meter->subscriptions;
  return members_[one->name()] = one;
}

void own_subscriptions::remove_member(member& one) {
  member_ptr alive{&one};
  if (!one.has_ended())
    hub_->remove(one.region.name, one.key, hub_actor);
  clear_backlog(one);
  one.is_removed = true;
  --one.region.meter->subscriptions;
  members_.erase(one.name());
}

// -- moves --------------------------------------------------------------------

// The saved hub counts once: after a crash it would be outdated. [INV-TOPIC-6]
void own_subscriptions::resume() {
  if (!std::exchange(has_watched_, true))
    for (auto& [name, value] : records_.all(record_kind::watch))
      watch(wish::watch, value);
  if (std::exchange(is_active_, true))
    return;
  auto hub_name = moving_records::name_of(record_kind::hub);
  if (auto* saved = records_.find(hub_name))
    load_hub(*saved);
  records_.erase(hub_name);
  std::set<std::string> names;
  for (auto& [name, value] : records_.all(record_kind::subscription))
    if (!members_.contains(name) || renewed_.contains(name))
      names.insert(name);
  for (auto& [name, one] : members_)
    if (!records_.find(name))
      names.insert(name);
  for (auto& name : names) {
    bool is_new = renewed_.contains(name) && !renewed_.at(name);
    follow(name, !is_new && !members_.contains(name));
  }
  renewed_.clear();
}

void own_subscriptions::load_hub(const std::string& saved) {
  proto::SavedHub from;
  if (!from.ParseFromString(saved))
    return;
  hub_ =
      std::make_unique<topics::topic_hub>(static_cast<hub_environment&>(*this));
  hub_->load(
      from,
      [this](std::string_view name) -> std::string_view {
        auto* region = self_.plane().find(name);
        return region ? std::string_view{region->name} : "";
      },
      [this](std::string_view region, proto::SavedHub::Member& row) {
        auto one = add_member(*self_.plane().find(region), row.key(),
                              row.type(), row.request());
        for (auto& item : row.backlog())
          push(*one, item);
        if (row.has_skipped()) {
          one->has_skipped = true;
          make_ready(*one);
        }
        return one;
      });
}

void own_subscriptions::hand_over() {
  if (hub_ && !hub_->is_idle()) {
    auto add = [](const topics::subscription& of, proto::SavedHub::Member& to) {
      auto& one = static_cast<const member&>(of);
      to.mutable_backlog()->Assign(one.backlog.begin(), one.backlog.end());
      to.set_has_skipped(one.has_skipped);
    };
    if (auto saved = hub_->save(add);
        saved.ByteSizeLong() <= saved_hub_bytes_max)
      records_.put(moving_records::name_of(record_kind::hub),
                   saved.SerializeAsString());
  }
  end();
}

void own_subscriptions::end() {
  is_active_ = false;
  ++generation_;
  next_tick_ = boot_time::max();
  count_stalled(true);
  hub_.reset();
  ready_ = {};
  for (auto& [name, one] : std::exchange(members_, {})) {
    clear_backlog(*one);
    one->is_removed = true;
    --one->region.meter->subscriptions;
  }
}

// -- the hub ------------------------------------------------------------------

node_start own_subscriptions::self() {
  return {topics::hub_of(self_.key()), incarnation{self_.epoch().value}};
}

key_layout own_subscriptions::layout_of(std::string_view region) {
  return topics::usable_layout(self_.plane(), *self_.plane().find(region));
}

void own_subscriptions::after_message() {
  if (!hub_ || hub_->is_idle())
    return;
  if (hub_->has_requests())
    for (auto& request : hub_->take_requests()) {
      auto done = [this, actor = caf::weak_actor_ptr{self_.address()},
                   generation = generation_, to = request.to,
                   id = request.id](const calls::outcome& result) {
        mailbox_adapter::post_to(actor, [=, this, code = result.code,
                                         bytes = std::string{result.bytes}] {
          if (generation == generation_)
            hub_->finished(self_.plane().now(), to, id, code, bytes);
        });
      };
      self_.plane().subscriptions().perform(std::move(request),
                                            std::move(done));
    }
  auto now = self_.plane().now();
  auto due = std::min(now + hub_tick_period, hub_->next_retry());
  if (due >= next_tick_)
    return;
  next_tick_ = due;
  self_.mailbox.post_after(std::max(due - now, boot_time{}), [this, due] {
    if (next_tick_ == due)
      tick();
  });
}

void own_subscriptions::tick() {
  next_tick_ = boot_time::max();
  auto& plane = self_.plane();
  for (auto name : hub_->regions())
    if (auto why = topics::check_region(*plane.find(name)))
      hub_->end(name, why);
  hub_->tick(plane.now());
  count_stalled(false);
}

void own_subscriptions::count_stalled(bool is_ending) {
  for (auto [region, count] : std::exchange(stalled_, {}))
    region->meter->stalled_partition_sessions -= count;
  if (is_ending)
    return;
  for (auto name : hub_->regions())
    if (auto count = hub_->stalled_sessions(self_.plane().now(), name)) {
      auto* region = self_.plane().find(name);
      region->meter->stalled_partition_sessions += stalled_[region] = count;
    }
}

// -- backlogs -----------------------------------------------------------------

void own_subscriptions::deliver(std::string_view, std::string_view,
                                std::span<const proto::TopicItem* const> items,
                                std::span<topics::subscription* const> to) {
  auto& one = static_cast<member&>(*to.front());
  auto& meter = *one.region.meter;
  for (auto* item : items) {
    if (item->kind() == proto::TopicItem::GAP)
      ++meter.gaps;
    else if (item->kind() != proto::TopicItem::END)
      ++meter.deliveries;
    push(one, *item);
  }
}

// The publisher never waits. [INV-TOPIC-4]
void own_subscriptions::push(member& to, const proto::TopicItem& item) {
  auto& node_bytes = self_.plane().counters().backlog_bytes;
  if (item.kind() == proto::TopicItem::END) {
    clear_backlog(to);
    to.has_skipped = false;
  } else if (to.backlog_bytes > (node_bytes > topics::node_queue_bytes_max
                                     ? backlog_bytes_min
                                     : topics::backlog_bytes_max)) {
    clear_backlog(to);
    to.has_skipped = true;
  }
  if (!to.has_skipped) {
    to.backlog.push_back(proto::TopicItem{item});
    to.backlog_bytes += backlog_bytes_of(item);
    node_bytes += backlog_bytes_of(item);
  }
  make_ready(to);
}

void own_subscriptions::clear_backlog(member& one) {
  one.backlog = {};
  self_.plane().counters().backlog_bytes -= std::exchange(one.backlog_bytes, 0);
}

void own_subscriptions::make_ready(member& one) {
  if (!std::exchange(one.is_ready, true))
    ready_.push_back(member_ptr{&one});
  self_.registered()->wake();
}

// An item for which a typed actor has an `on` waits for the turn of its key.
bool own_subscriptions::deliver_next() {
  if (ready_.empty())
    return false;
  auto one = ready_.pop_front();
  auto* turns = self_.turns();
  auto* handler = turns && !one->backlog.empty()
                      ? self_.mailbox.traits_of(one->backlog.front().type())
                      : nullptr;
  if (!handler
      || !turns->takes(
          self_.turn_key(one->key), [this, one] { run(one); }, handler))
    run(one);
  return true;
}

// An item leaves its backlog only when its handler runs. [INV-TOPIC-6]
void own_subscriptions::run(const member_ptr& one) {
  if (one->is_removed || one->is_resting)
    return;
  one->is_ready = false;
  if (self_.life.state() != life_state::running)
    return make_ready(*one);
  if (std::exchange(one->has_skipped, false))
    return hub_->renew(*one);
  if (one->backlog.empty())
    return;
  auto item = one->backlog.pop_front();
  one->backlog_bytes -= backlog_bytes_of(item);
  self_.plane().counters().backlog_bytes -= backlog_bytes_of(item);
  if (item.kind() == proto::TopicItem::END) {
    records_.erase(one->name());
    remove_member(*one);
  }
  auto message =
      topics::message_for(self_.plane(), one->region, one->key, item);
  if (item.kind() != proto::TopicItem::GAP)
    delivering_ = one.get();
  auto end_delivery =
      caf::detail::make_scope_guard([this] { delivering_ = nullptr; });
  bool is_handled = message.empty()
                    || message_runner::run_nested(
                        self_,
                        caf::mailbox_element_ptr{
                            new topics::delivery_element{std::move(message)}},
                        false);
  if (one->is_removed)
    return;
  if (!is_handled && item.kind() != proto::TopicItem::GAP)
    skip_after_failure(one);
  else if (!one->backlog.empty())
    make_ready(*one);
}

std::string own_subscriptions::delivering() const {
  return delivering_ ? delivering_->name() : "";
}

void own_subscriptions::handler_failed(const std::string& name) {
  if (auto found = members_.find(name); found != members_.end())
    skip_after_failure(found->second);
}

// The actor has missed that item. The pause slows a handler of the welcome that
// fails each time. [INV-TOPIC-2]
void own_subscriptions::skip_after_failure(const member_ptr& one) {
  clear_backlog(*one);
  one->has_skipped = one->is_ready = one->is_resting = true;
  self_.mailbox.post_after(std::chrono::seconds{1}, [this, one] {
    one->is_ready = one->is_resting = false;
    if (!one->is_removed)
      make_ready(*one);
  });
}

} // namespace troupe
