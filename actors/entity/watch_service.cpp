#include <troupe/actors/entity/watch_service.hpp>

#include <utility>
#include <vector>

#include <troupe/actors/entity/entity_client.hpp>

namespace troupe::entities {

class watch_service::handle final : public key_watch {
public:
  handle(watch_service& service, watch_hub::watcher_id id)
      : service_(service), id_(id) {}

  ~handle() override {
    lock guard{service_.mutex_};
    service_.hub_->remove(id_);
    auto callback = service_.callbacks_.extract(id_);
    guard.unlock();
  }

  void resume() override {
    lock guard{service_.mutex_};
    service_.hub_->resume(id_);
    service_.schedule(std::move(guard));
  }

  bool is_stale() override {
    lock guard{service_.mutex_};
    return service_.hub_->is_stale(service_.plane_.now(), id_);
  }

private:
  watch_service& service_;
  watch_hub::watcher_id id_;
};

key_layout watch_service::layout_of(std::string_view region) {
  auto* found = plane_.find(region);
  return found ? found->layout() : key_layout{0, 0};
}

std::unique_ptr<key_watch> watch_service::add(std::string_view region,
                                              std::string key,
                                              watch_callback callback) {
  lock guard{mutex_};
  if (!hub_)
    hub_.emplace(run_id_of(plane_), static_cast<directory&>(*this));
  if (hub_->size() >= watches_max) {
    guard.unlock();
    callback(std::make_shared<watched_state>(watched_state{
        errc::overloaded, false, "this node has too many watches"}));
    return std::make_unique<handle>(*this, 0);
  }
  auto id = hub_->add(region, std::move(key));
  callbacks_[id] = std::make_shared<watch_callback>(std::move(callback));
  schedule(std::move(guard));
  return std::make_unique<handle>(*this, id);
}

void watch_service::schedule(lock guard) {
  if (stopped_)
    return;
  bool flushes = hub_->has_polls() && !std::exchange(flush_posted_, true);
  bool ticks = !hub_->is_idle() && !std::exchange(tick_posted_, true);
  guard.unlock();
  if (flushes)
    requests_.loop().post([this] { flush(); });
  if (ticks)
    requests_.loop().after(std::chrono::milliseconds{100}, [this] { tick(); });
}

void watch_service::flush() {
  lock guard{mutex_};
  flush_posted_ = false;
  if (stopped_)
    return;
  auto polls = hub_->take_polls();
  schedule(std::move(guard));
  for (auto& one : polls)
    requests_.request(
        one.region, one.partition, request_kind::watch, std::move(one.bytes),
        [this, id = one.id, region = one.region](const outcome& result) {
          finished(id, region, result);
        });
}

void watch_service::tick() {
  lock guard{mutex_};
  tick_posted_ = false;
  hub_->tick(plane_.now());
  schedule(std::move(guard));
}

void watch_service::finished(std::uint64_t id, std::string_view region,
                             const outcome& result) {
  auto* known = result.code == errc::none ? nullptr : plane_.find(region);
  lock guard{mutex_};
  watch_hub::deliveries states;
  if (result.code == errc::none)
    states = hub_->answered(plane_.now(), id, result.bytes);
  else
    hub_->failed(plane_.now(), id);
  if (known && known->deleted)
    states = hub_->discard(region);
  std::vector<std::shared_ptr<watch_callback>> callbacks;
  for (auto& [watcher, state] : states)
    callbacks.push_back(callbacks_.at(watcher));
  schedule(std::move(guard));
  for (std::size_t i = 0; i < states.size(); ++i)
    (*callbacks[i])(std::move(states[i].second));
}

void watch_service::stop() {
  lock guard{mutex_};
  stopped_ = true;
}

} // namespace troupe::entities
