#include <troupe/runtime/ctl/commands/event_kinds.hpp>

#include <troupe/cluster/map/event_kind.hpp>

namespace troupe::ctl {

std::vector<std::string> event_kinds() {
  std::vector<std::string> out;
  auto* all = proto::EventKind_descriptor();
  for (int i = 1; i < all->value_count(); ++i) // the first is none
    out.push_back(troupe::name_of(
        static_cast<proto::EventKind>(all->value(i)->number())));
  return out;
}

} // namespace troupe::ctl
