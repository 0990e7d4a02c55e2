#include <troupe/actors/subscriber/batch_maker.hpp>

#include <algorithm>

#include <troupe/actors/payload/spare_messages.hpp>
#include <troupe/actors/payload/values.hpp>
#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>

namespace troupe::topics {

caf::message message_for(data_plane& plane, const region_plane& region,
                         std::string_view key, const proto::TopicItem& item) {
  auto notice = [&](auto x) {
    return subscription_request::message_of(region.is_singleton(), key,
                                            std::move(x));
  };
  switch (item.kind()) {
  case proto::TopicItem::GAP:
    return notice(gap{region.name});
  case proto::TopicItem::END:
    return notice(unsubscribed{region.name, static_cast<errc>(item.code()),
                               item.payload()});
  default:
    return decode_for_actor(plane, region, key, item.type(), item.payload());
  }
}

caf::message decode_for_actor(data_plane& plane, const region_plane& region,
                              std::string_view key, std::string_view type,
                              std::string_view bytes) {
  auto message = take_message(type);
  if (!message || !parse_protobuf(bytes, *message)) {
    plane.refusals().drop_unaccepted(
        {region.name, region.partition_for(key),
         std::string{key.substr(0, key_shown_max)},
         message ? errc::malformed_message : errc::unknown_type,
         std::string{type}});
    return {};
  }
  auto values = region.is_singleton() ? payload_values{}
                                      : payload_values{std::in_place, key};
  values.append(payload_value{std::move(message)});
  return values_to_message(std::move(values));
}

boost::intrusive_ptr<batch>
make_batch(data_plane& plane, const region_plane& region, std::string_view key,
           std::span<const proto::TopicItem* const> items,
           std::span<subscription* const> to, const context_ptr& context) {
  constexpr std::size_t decoded_overhead_bytes = 256;
  auto is_actor = [](subscription* one) {
    return static_cast<subscriber*>(one)->is_actor();
  };
  bool has_actors = std::ranges::any_of(to, is_actor);
  bool has_outsiders = !std::ranges::all_of(to, is_actor);
  boost::intrusive_ptr made{new batch{context}};
  made->items.reserve(items.size());
  for (auto* item : items) {
    auto bytes = key.size() + item->payload().size() + decoded_overhead_bytes;
    made->items.push_back(
        {has_actors ? message_for(plane, region, key, *item) : caf::message{},
         bytes});
    made->total_bytes += bytes;
    if (has_outsiders)
      made->encoded.push_back(*item);
  }
  context->bytes += made->total_bytes;
  return made;
}

} // namespace troupe::topics
