#include <troupe/actors/plane/addresses/outlet_table.hpp>

#include <caf/actor_cast.hpp>

namespace troupe {

std::string outlet_table::add(const std::string& kind, const void* client,
                              const caf::actor& outlet) {
  std::lock_guard guard{mutex_};
  for (int number = 1;; ++number) {
    auto name = number == 1 ? kind : kind + " #" + std::to_string(number);
    auto& equal = outlets_[name];
    std::erase_if(equal.all,
                  [](auto& one) { return !caf::actor_cast<caf::actor>(one); });
    if (equal.all.empty() || equal.client == client) {
      equal.client = client;
      equal.all.push_back(outlet.address());
      return name;
    }
  }
}

caf::actor outlet_table::find(const std::string& name) {
  std::lock_guard guard{mutex_};
  if (auto found = outlets_.find(name); found != outlets_.end())
    for (auto& one : found->second.all)
      if (auto alive = caf::actor_cast<caf::actor>(one))
        return alive;
  return nullptr;
}

} // namespace troupe
