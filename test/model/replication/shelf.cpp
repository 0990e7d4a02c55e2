#include "shelf.hpp"

#include <algorithm>

#include "fields.hpp"

namespace troupe::model {

std::uint32_t shelf::last_events() const {
  auto* chain = book().find(the_key);
  if (!chain)
    return 0;
  auto& all = chain->entries;
  auto began = std::find_if(all.rbegin(), all.rend(),
                            [](auto& one) { return one.bytes == 0; });
  return static_cast<std::uint32_t>(began - all.rbegin());
}

std::string shelf::cleaned() const {
  auto committed = names().committed();
  return committed > names().snapshot_index() ? snapshot_record(
             replication::log_record::kind::snapshot, the_key, committed)
                                              : "";
}

void shelf::add_to(digester& d) const {
  auto* chain = book().find(the_key);
  d.add(chain != nullptr);
  if (!chain)
    return;
  add(d, chain->summary);
  d.add(std::string_view{saved()}, chain->entries.size());
  for (auto& row : chain->entries)
    d.add(body_at(row));
}

} // namespace troupe::model
