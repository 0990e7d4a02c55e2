#include <troupe/actors/subscriber/subscription_service.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/subscriber/batch_maker.hpp>
#include <troupe/actors/subscriber/subscription_checks.hpp>
#include <troupe/cluster/entity/format/limits.hpp>

namespace troupe::topics {

namespace {

using request_kind = subscription_request::kind;

failure node_is_stopping() {
  return {errc::stopping, "this node is stopping", {}};
}

} // namespace

class subscription_service::handle final : public calls::stream_handle {
public:
  handle(subscription_service& service, subscriber_ptr one)
      : service_(service), post_(service.poster()), one_(std::move(one)) {}
  ~handle() override {
    post_([&service = service_, actor = one_->actor] {
      service.remove_actor(actor, false);
    });
  }

  void resume() override { one_->resume(); }

private:
  subscription_service& service_;
  const actor_watches::poster post_;
  const subscriber_ptr one_;
};

subscription_service::subscription_service(data_plane& plane)
    : plane_(plane), watches_(plane, poster()), requests_(plane) {
  context_->renew = [this, post = poster()](subscriber_ptr one) {
    post([this, one = std::move(one)] {
      if (one->has_ended())
        return;
      one->reopen();
      hub_.renew(*one);
    });
  };
  plane.addresses().on_subscriber_exit = [this, post = poster()](auto actor) {
    post([this, actor] { remove_actor(actor, true); });
  };
}

actor_watches::poster subscription_service::poster() {
  return [this, lifetime = plane_.lifetime()](std::function<void()> task) {
    if (rundown::use node{*lifetime})
      requests_.loop().post([this, task = std::move(task)] {
        task();
        schedule();
      });
  };
}

// -- subscribing --------------------------------------------------------------

void subscription_service::submit(subscription_request&& request) {
  if (!request.actor || remote_sender::of(request.actor))
    throw std::invalid_argument{
        "only an actor of this process can subscribe through this node"};
  if (auto* partition = partition_endpoint::find(request.actor))
    partition->submit(std::move(request));
  else
    perform(std::move(request));
}

void subscription_service::perform(hub_request&& request,
                                   calls::completion done) {
  requests_.loop().post(
      [this, request = std::move(request), done = std::move(done)]() mutable {
        send_to_table(requests_, std::move(request), std::move(done));
      });
}

void subscription_service::perform(subscription_request&& request) {
  requests_.loop().post([this, request = std::move(request)]() mutable {
    early_.push_back(std::move(request));
    if (early_.size() == 1)
      run_all();
  });
}

// The plane's configuration may be read only once the node has started.
void subscription_service::run_all() {
  if (!plane_.is_attached() && !is_stopped_)
    return requests_.loop().after(std::chrono::milliseconds{20},
                                  [this] { run_all(); });
  for (auto& request : std::exchange(early_, {}))
    run(request);
  schedule();
}

void subscription_service::run(subscription_request& request) {
  auto* region = plane_.find(request.region);
  if (!region)
    return request.refuse(errc::unknown_region,
                          "this node neither hosts nor proxies the region '"
                              + std::string{request.region} + "'");
  auto actor =
      plane_.addresses().senders().remember(plane_.system(), request.actor);
  if (!plane_.addresses().senders().mark_subscriber(actor))
    return;
  switch (request.what) {
  case request_kind::subscribe:
    return add(*region, request.key,
               new actor_subscriber{context_, actor, request.type,
                                    std::move(request.payload), request.actor});
  case request_kind::unsubscribe:
    return drop(hub_.remove(region->name, request.key, actor));
  case request_kind::watch:
    return watch(actor, request);
  case request_kind::unwatch:
    return watches_.remove(actor, request);
  }
}

void subscription_service::watch(std::uint64_t actor,
                                 subscription_request& request) {
  auto why = above_limit(errc::key_too_long, "the key", request.key.size(),
                         entities::key_bytes_max);
  if (is_stopped_)
    why = node_is_stopping();
  else if (!plane_.find(request.region)->gateway)
    why = {errc::unknown_region,
           "this node neither hosts nor proxies the entity type '"
               + std::string{request.region} + "'",
           {}};
  if (why)
    return request.refuse(why.code, why.detail);
  watches_.add(actor, std::move(request));
}

std::unique_ptr<calls::stream_handle>
subscription_service::subscribe(const region_plane& region, std::string key,
                                std::string_view type, std::string request,
                                item_callback callback) {
  subscriber_ptr one{
      new outside_subscriber{context_, outsider_bit | ++last_outsider_, type,
                             std::move(request), std::move(callback)}};
  poster()(
      [this, &region, key = std::move(key), one] { add(region, key, one); });
  return std::make_unique<handle>(*this, std::move(one));
}

void subscription_service::add(const region_plane& region,
                               const std::string& key,
                               const subscriber_ptr& one) {
  drop(hub_.remove(region.name, key, one->actor));
  ++region.meter->subscriptions;
  auto why = is_stopped_
                 ? node_is_stopping()
                 : check_subscription(plane_, region, key, *one, hub_.size());
  if (!why)
    return hub_.add(region.name, key, one);
  auto last = end_item(why);
  const auto* item = &last;
  subscription* to = one.get();
  deliver(region.name, key, {&item, 1}, {&to, 1});
}

void subscription_service::drop(const topic_hub::removal& removed) {
  if (!removed.one)
    return;
  --plane_.find(removed.region)->meter->subscriptions;
  static_cast<subscriber&>(*removed.one).skip();
  static_cast<subscriber&>(*removed.one).release();
}

void subscription_service::remove_actor(std::uint64_t actor, bool has_exited) {
  for (auto& one : hub_.remove_actor(actor, has_exited))
    drop(one);
  watches_.remove_actor(actor);
}

void subscription_service::count(const region_plane& region,
                                 std::optional<std::string> key,
                                 count_callback done) {
  poster()([this, &region, key = std::move(key), done = std::move(done)] {
    count_in_tables(requests_, region, key, done);
  });
}

void subscription_service::stop() {
  requests_.loop().post([this] {
    is_stopped_ = true;
    run_all();
    tick();
    watches_.end_all(node_is_stopping());
  });
  requests_.stop();
}

// -- hub_environment ----------------------------------------------------------

node_start subscription_service::self() {
  return {plane_.cfg().self, plane_.cfg().started};
}

key_layout subscription_service::layout_of(std::string_view region) {
  return usable_layout(plane_, *plane_.find(region));
}

void subscription_service::deliver(
    std::string_view region, std::string_view key,
    std::span<const proto::TopicItem* const> items,
    std::span<subscription* const> to) {
  auto& from = *plane_.find(region);
  auto made = make_batch(plane_, from, key, items, to, context_);
  made->number = ++last_batch_;
  auto kind = items.front()->kind();
  made->is_last = kind == proto::TopicItem::END;
  batch_ptr next = std::move(made);
  auto* unit = requests_.loop().context();
  for (auto* one : to) {
    auto& target = static_cast<subscriber&>(*one);
    target.push(next, unit);
    if (next->is_last) {
      --from.meter->subscriptions;
      target.release();
    }
  }
  if (kind == proto::TopicItem::GAP)
    from.meter->gaps += to.size();
  else if (kind != proto::TopicItem::END)
    from.meter->deliveries += items.size() * to.size();
  if (context_->bytes > node_queue_bytes_max)
    shed_backlogs();
}

// Those who have waited longest go first. [INV-TOPIC-4]
void subscription_service::shed_backlogs() {
  std::vector<std::pair<std::uint64_t, subscriber*>> behind;
  for (auto& one : hub_.subscriptions())
    if (auto oldest = static_cast<subscriber&>(one).oldest_batch())
      behind.emplace_back(oldest, &static_cast<subscriber&>(one));
  std::ranges::stable_sort(behind, {}, [](auto& one) { return one.first; });
  for (auto [oldest, one] : behind)
    if (context_->bytes > node_queue_bytes_max / 4 * 3)
      one->shed();
}

// -- requests -----------------------------------------------------------------

void subscription_service::schedule() {
  constexpr std::chrono::milliseconds tick_period{100};
  if (is_stopped_ || hub_.is_idle())
    return;
  if (hub_.has_requests() && !std::exchange(has_flush_, true))
    requests_.loop().post([this] { flush(); });
  auto now = plane_.now();
  auto due = std::min(now + tick_period, hub_.next_retry());
  if (due >= next_tick_)
    return;
  next_tick_ = due;
  requests_.loop().after(std::max(due - now, boot_time{}), [this, due] {
    if (next_tick_ == due)
      tick();
  });
}

void subscription_service::flush() {
  has_flush_ = false;
  for (auto& request : hub_.take_requests()) {
    auto done = [this, to = request.to,
                 id = request.id](const calls::outcome& result) {
      hub_.finished(plane_.now(), to, id, result.code, result.bytes);
      schedule();
    };
    send_to_table(requests_, std::move(request), std::move(done));
  }
}

void subscription_service::tick() {
  next_tick_ = boot_time::max();
  auto now = plane_.now();
  for (auto name : hub_.regions()) {
    auto& region = *plane_.find(name);
    if (auto why = is_stopped_ ? node_is_stopping() : check_region(region))
      hub_.end(name, why);
    region.meter->stalled_sessions = hub_.stalled_sessions(now, name);
  }
  hub_.tick(now);
  schedule();
}

} // namespace troupe::topics
