#include <troupe/cluster/entity/views/mark_sweep.hpp>

#include <troupe/cluster/entity/format/mirror_batch.hpp>

namespace troupe::entities {

std::vector<std::string>
mark_sweep::read(host_context& context, const view& mirror, std::string& rows) {
  auto& data = context.data;
  auto prefix = mirror.id + static_cast<char>(lane);
  auto bytes_max = std::min(batch_bytes_max, data.limits.window_bytes / 4);
  auto left = runs_alone ? 1 : rows_max;
  std::vector<std::string> keys;
  if (is_at_start())
    began = context.now.wall;
  next_.clear();
  data.views().records.scan(
      std::max(prefix, from_), until_.empty() ? prefix_end(prefix) : until_,
      [&](auto mark, auto error) {
        bool crashes = has_crashed(error); // [INV-VIEW-8]
        if (left-- == 0 || rows.size() >= bytes_max
            || (crashes && !keys.empty())) {
          next_ = mark;
          return false;
        }
        left = crashes ? 0 : left;
        if (auto key = entity_in(mark);
            context.own().has(key)) { // [INV-VIEW-4]
          auto state = data.states().find(key);
          mirror_row{key, state.has_value(), state.value_or("")}.write(rows);
          keys.emplace_back(key);
        }
        return true;
      });
  // Otherwise new keys that ascend would prolong the sweep. [INV-VIEW-5]
  if (!next_.empty() && until_.empty())
    data.views().records.scan(
        next_, prefix_end(prefix),
        [&](auto mark, auto) {
          until_.assign(mark).push_back('\0');
          return false;
        },
        scan_order::descending);
  return keys;
}

bool mark_sweep::advance() {
  from_ = next_;
  if (from_.empty())
    until_.clear();
  return from_.empty();
}

} // namespace troupe::entities
