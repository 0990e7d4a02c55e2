#include <troupe/actors/partition/monitor_table.hpp>

#include <utility>
#include <vector>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>

namespace troupe {

// A child ends with this actor, so the next owner must not hear of it. A sender
// may be local by chance.
void monitor_table::add(const caf::strong_actor_ptr& whom,
                        caf::message_priority priority) {
  auto* proxy = remote_sender::of(whom);
  auto* scope = request_scope::current();
  bool moves = proxy ? proxy->sender() != 0
                     : scope && scope->request.caller == whom.get();
  auto name = moves ? name_of(whom) : "";
  if (moves && !moving_.emplace(name, whom.get()).second)
    return;
  auto [found, is_new] = all_.try_emplace(
      whom.get(),
      entry{caf::weak_actor_ptr{whom.get()}, proxy ? whom : nullptr, {}});
  if (moves) {
    found->second.name = name;
    self_.registered()->when_loaded([this, name] { records_.put(name, {}); });
  }
  if (is_new || found->second.name.empty())
    self_.actor().caf::local_actor::monitor(whom->get(), priority);
}

std::string monitor_table::name_of(const caf::strong_actor_ptr& whom) const {
  return moving_records::name_of(
      moving_records::kind::monitor,
      self_.plane().addresses().address_of(whom).SerializeAsString());
}

// A monitor that has moved here watches a proxy even if its actor is local.
void monitor_table::remove(caf::actor_addr whom) {
  auto actor = caf::actor_cast<caf::strong_actor_ptr>(whom);
  if (actor && !moving_.empty() && !all_.contains(actor.get()))
    if (auto found = moving_.find(name_of(actor)); found != moving_.end())
      whom = caf::actor_cast<caf::actor_addr>(all_.at(found->second).actor);
  self_.actor().caf::local_actor::demonitor(whom);
  forget(whom);
}

caf::strong_actor_ptr monitor_table::forget(const caf::actor_addr& whom) {
  auto found = all_.extract(caf::actor_cast<caf::weak_actor_ptr>(whom).get());
  if (!found)
    return nullptr;
  if (auto& name = found.mapped().name; moving_.erase(name) > 0)
    self_.registered()->when_loaded([this, name] { records_.erase(name); });
  return std::move(found.mapped().proxy);
}

// The proxy for an address of another cluster has no address of its own.
void monitor_table::resume() {
  std::vector<std::string> void_names;
  for (auto& [name, nothing] : records_.all(moving_records::kind::monitor)) {
    Address address;
    if (moving_.contains(name) || !address.ParseFromString(name.substr(1)))
      continue;
    auto proxy = self_.plane().addresses().resolve(address);
    entry next{caf::weak_actor_ptr{proxy.get()}, proxy, name};
    if (!all_.emplace(proxy.get(), std::move(next)).second) {
      void_names.push_back(name);
      continue;
    }
    moving_[name] = proxy.get();
    self_.actor().caf::local_actor::monitor(proxy->get(),
                                            caf::message_priority::normal);
  }
  for (auto& name : void_names)
    records_.erase(name);
}

// CAF would keep each monitor until the monitored actor exits.
void monitor_table::end() {
  moving_.clear();
  for (auto& [actor, one] : std::exchange(all_, {}))
    self_.actor().caf::local_actor::demonitor(
        caf::actor_cast<caf::actor_addr>(one.actor));
}

} // namespace troupe
