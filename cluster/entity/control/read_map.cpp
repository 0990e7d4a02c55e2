// Reads one page of an entity's map.
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/store/map_changes.hpp>
#include <troupe/cluster/hex_text.hpp>

namespace troupe::entities {

// The cursor is the bound of the next page, which is never empty.
control_reply read_map(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ReadMap>(call);
  if (!request)
    return unknown_command;
  proto::EntityPage page;
  auto summary = maps_of(host.data, call.key)[request->map()];
  auto prefix = joined_fields(call.key, request->map()), bound = prefix;
  if (!from_hex(request->cursor(), bound))
    return {errc::malformed_message, "the cursor is not valid"};
  if (summary.keys != key_kind::text && !request->prefix().empty())
    return {errc::malformed_message,
            "the keys of this map are numbers, which have no prefix"};
  auto from = prefix + request->prefix(), until = prefix_end(from);
  if (!request->descending())
    from = std::max(from, bound);
  else if (!request->cursor().empty())
    until = std::min(until, bound);
  auto left = std::clamp(request->limit(), 1u, page_keys_max);
  std::size_t bytes = 0;
  auto add = [&](std::string_view key, std::string_view value) {
    key.remove_prefix(prefix.size());
    if (left-- == 0 || bytes >= value_bytes_max) {
      page.set_next(to_hex(key) + (request->descending() ? "00" : ""));
      return false;
    }
    auto& record = *page.add_records();
    record.set_type(summary.value_type);
    bytes += key.size() + record.mutable_value()->assign(value).size();
    record.mutable_entry()->set_key_kind(
        static_cast<std::uint32_t>(summary.keys));
    record.mutable_entry()->mutable_key()->assign(key);
    return true;
  };
  host.data.map_entries().scan(from, until, add,
                               request->descending() ? scan_order::descending
                                                     : scan_order::ascending);
  return page;
}

} // namespace troupe::entities
