#include <troupe/cluster/entity/views/index_reader.hpp>

#include <troupe/cluster/entity/format/index_page.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace troupe::entities {

static std::string_view obstacle_to(store& data, std::string_view id) {
  auto found = data.views().all().find(id);
  if (found == data.views().all().end())
    return "some owners run a program that does not declare the index";
  return found->second.is_complete() ? "" : "the index is still being built";
}

failure read_index(store& data, key_range own, std::string_view request,
                   std::string& reply) {
  proto::IndexQuery query;
  if (!parse_query(request, query))
    return {errc::malformed_message, std::string{malformed_query}, {}};
  if (key_layout{query.base(), query.count()}.modulus_of(own.partition)
      != own.modulus)
    return {is_being_split.code, std::string{is_being_split.bytes}, {}};
  index_page_limit limit{query};
  std::int64_t optional_bytes = query.optional_state_bytes();
  std::string buffer;
  auto add = [&](std::string_view entry, std::string_view) {
    auto key = entity_in(entry);
    if (!own.has(key))
      return true;
    record_value state;
    bool needs_state = query.state_bytes() > 0;
    if (limit.has_room() && (needs_state || optional_bytes > 0)
        && !(state = data.states().peek(key, buffer)))
      throw malformed_data{"[INV-VIEW-1] an index entry has no entity"};
    if (!limit.has_room() || !limit.add(needs_state ? state->size() : 0)) {
      index_page::put(index_page::next_field, entry, reply);
      return false;
    }
    index_page::put(index_page::entry_field, entry, reply);
    if (state && (needs_state || (optional_bytes -= std::ssize(*state)) >= 0))
      index_page::put(index_page::state_field, *state, reply);
    return true;
  };
  if (auto obstacle = obstacle_to(data, query.from().substr(0, view_id_bytes));
      !obstacle.empty())
    index_page::put(index_page::obstacle_field, obstacle, reply);
  else
    data.views().records.scan(query.from(), query.until(), std::ref(add),
                              query.descending() ? scan_order::descending
                                                 : scan_order::ascending);
  return {};
}

std::set<record_name> uncached_states(store& data, std::string_view request,
                                      std::size_t count) {
  std::set<record_name> missing;
  proto::IndexQuery query;
  if (!parse_query(request, query)
      || query.state_bytes() + query.optional_state_bytes() == 0)
    return missing;
  auto left = query.limit();
  data.views().records.scan(
      query.from(), query.until(),
      [&](std::string_view entry, std::string_view) {
        data.states().add_if_uncached(entity_in(entry), missing);
        return left-- > 1 && missing.size() < count;
      },
      query.descending() ? scan_order::descending : scan_order::ascending);
  return missing;
}

} // namespace troupe::entities
