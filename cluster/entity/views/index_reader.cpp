#include <troupe/cluster/entity/views/index_reader.hpp>

#include <troupe/cluster/entity/format/index_page.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace troupe::entities {

static std::string_view obstacle_to(store& data, std::string_view id) {
  auto found = data.views().all().find(id);
  if (!data.has(capability::views))
    return views_need_level;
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
  index_page_writer out{query};
  auto add = [&](std::string_view entry, std::string_view) {
    auto key = entity_in(entry);
    if (!own.has(key))
      return true;
    return out.has_room_for(entry) && out.add(entry, [&] {
      auto state = data.states().find(key);
      if (!state)
        throw malformed_data{"[INV-VIEW-1] an index entry has no entity"};
      return *state;
    });
  };
  if (auto obstacle = obstacle_to(data, query.from().substr(0, view_id_bytes));
      !obstacle.empty())
    out.page.mutable_obstacle()->assign(obstacle);
  else
    data.views().records.scan(query.from(), query.until(), std::ref(add),
                              query.descending() ? scan_order::descending
                                                 : scan_order::ascending);
  reply = out.page.SerializeAsString();
  return {};
}

} // namespace troupe::entities
