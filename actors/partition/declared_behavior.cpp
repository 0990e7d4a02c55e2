#include <troupe/actors/partition/declared_behavior.hpp>

#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

declared_behavior::declared_behavior(partition& actor,
                                     std::span<const handler_traits> handlers,
                                     caf::behavior others)
    : behavior_impl(others ? others.timeout() : caf::duration{}),
      actor_(actor),
      handlers_(handlers),
      others_(std::move(others)) {
  begin_ = end_ = nullptr;
}

caf::behavior declared_behavior::make(partition& actor,
                                      std::span<const handler_traits> handlers,
                                      caf::behavior others) {
  return caf::behavior::impl_ptr{
      new declared_behavior{actor, handlers, std::move(others)}, false};
}

TROUPE_IN_PLACE auto declared_behavior::invoke(visitor& result,
                                               caf::type_erased_tuple& message,
                                               bool is_routed) -> match {
  constexpr auto key_type = caf::type_nr<std::string>::value;
  const auto* request = message.size() == 2 && message.type(0).first == key_type
                            ? as_protobuf(message, 1)
                            : nullptr;
  if (request)
    for (const auto& one : handlers_)
      if (one.api_type && *one.api_type == typeid(*request)) {
        const auto& key = *static_cast<const std::string*>(message.get(0));
        auto reply = one.run(actor_, key, *request, is_routed);
        return result.visit(reply) ? match::match : match::skip;
      }
  return others_(result, message);
}

bool try_respond(partition& actor, std::string_view type,
                 const google::protobuf::Message& reply) {
  return partition_runtime::of(actor).responses.try_return(
      *actor.current_mailbox_element(), type, reply);
}

void respond(partition& actor, caf::message& response) {
  partition_runtime::of(actor).mailbox.return_result(
      *actor.current_mailbox_element(), response);
}

} // namespace troupe
