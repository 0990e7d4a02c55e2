#include <troupe/actors/partition/monitor_table.hpp>

#include <set>
#include <utility>
#include <vector>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/plane/remote_sender.hpp>

namespace troupe {

// A child ends with this actor, so the next owner must not hear of it. A sender
// may be local by chance.
void monitor_table::add(const caf::strong_actor_ptr& whom,
                        caf::message_priority priority) {
  auto* proxy = remote_sender::of(whom);
  auto* scope = request_scope::current();
  bool moves = proxy ? proxy->sender() != 0
                     : scope && scope->request.caller == whom.get();
  auto [found, is_new] = all_.try_emplace(
      whom.get(),
      entry{caf::weak_actor_ptr{whom.get()}, proxy ? whom : nullptr, {}});
  auto& name = found->second.name;
  if (moves && name.empty()) {
    name = moving_records::name_of(
        moving_records::kind::monitor,
        self_.plane().addresses().address_of(whom).SerializeAsString());
    self_.registered()->when_loaded([this, name] { records_.put(name, {}); });
  }
  if (is_new || name.empty())
    self_.actor().caf::local_actor::monitor(whom->get(), priority);
}

caf::strong_actor_ptr monitor_table::forget(const caf::actor_addr& whom) {
  auto found = all_.extract(caf::actor_cast<caf::weak_actor_ptr>(whom).get());
  if (!found)
    return nullptr;
  if (auto& name = found.mapped().name; !name.empty())
    self_.registered()->when_loaded([this, name] { records_.erase(name); });
  return std::move(found.mapped().proxy);
}

// The proxy for an address of another cluster has no address of its own.
void monitor_table::resume() {
  std::set<std::string_view> known;
  for (auto& [actor, one] : all_)
    known.insert(one.name);
  std::vector<std::string> void_names;
  for (auto& [name, nothing] : records_.all(moving_records::kind::monitor)) {
    Address address;
    if (known.contains(name) || !address.ParseFromString(name.substr(1)))
      continue;
    auto proxy = self_.plane().addresses().resolve(address);
    if (all_.try_emplace(proxy.get(),
                         entry{caf::weak_actor_ptr{proxy.get()}, proxy, name})
            .second)
      self_.actor().caf::local_actor::monitor(proxy->get(),
                                              caf::message_priority::normal);
    else
      void_names.push_back(name);
  }
  for (auto& name : void_names)
    records_.erase(name);
}

// CAF would keep each monitor until the monitored actor exits.
void monitor_table::end() {
  for (auto& [actor, one] : std::exchange(all_, {}))
    self_.actor().caf::local_actor::demonitor(
        caf::actor_cast<caf::actor_addr>(one.actor));
}

} // namespace troupe
