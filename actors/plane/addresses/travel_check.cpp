#include <troupe/actors/plane/addresses/travel_check.hpp>

#include <typeindex>

#include <caf/actor_system_config.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/builtin_types.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/message/envelope.hpp>
#include <troupe/actors/plane/message/payload_limits.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/node/plane_node.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/protobuf_compat.hpp>

namespace troupe {

static_assert(travel_check::shallow_bytes <= 2 * protobuf_depth_max);

bool travel_check::fits(std::size_t bytes) const {
  return bytes + frame_header_bytes <= node_.cfg().settings.frame_bytes_max;
}

failure travel_check::check_size(std::size_t bytes) const {
  if (fits(bytes)) [[likely]]
    return {};
  auto limit = node_.cfg().settings.frame_bytes_max;
  return {errc::message_too_large,
          std::to_string(bytes) + " bytes and a header exceed frame_bytes_max, "
              + std::to_string(limit),
          {}};
}

failure travel_check::check(const caf::type_erased_tuple& values,
                            std::size_t first, std::size_t key_bytes) const {
  auto* usual =
      values.size() == first + 1 ? as_protobuf(values, first) : nullptr;
  if (usual && usual->ByteSizeLong() < shallow_bytes) [[likely]]
    return check_size(key_bytes + shallow_bytes);
  auto size = payload_size(node_.system(), values, first, handles_);
  if (auto* error = std::get_if<payload_error>(&size))
    return {code_for(*error), error->text, {}};
  if (auto why = check_size(key_bytes + std::get<std::size_t>(size)))
    return why;
  if (usual && is_too_deep(*usual))
    return {errc::message_too_large,
            type_name_of(*usual) + " is nested more than "
                + std::to_string(protobuf_depth_max) + " deep",
            {}};
  return {};
}

// An encoded message is parsed by its receiver, wherever that is.
failure travel_check::of_message(const caf::mailbox_element& message) const {
  if (auto* wire = exactly<wire_element>(message))
    return check_size(wire->size());
  return check(message.content(), 1, key_of(message).size());
}

caf::error
travel_check::of_response(const caf::type_erased_tuple& response) const {
  auto why = response.empty() ? failure{} : check(response, 0, 0);
  if (!why) [[likely]]
    return {};
  return make_error(errc::outcome_unknown,
                    "the response cannot be sent: " + why.detail);
}

void travel_check::warn_of_types(const std::string& region,
                                 const caf::type_erased_tuple& message) {
  auto& system = node_.system();
  for (std::size_t i = 1; i < message.size(); ++i) {
    auto [number, type] = message.type(i);
    if (number != 0 ? is_handle(number) || !why_it_stays(number)
                    : as_protobuf(message, i)
                          || system.config().type_names_by_rtti.contains(*type))
      continue;
    // Such messages may be frequent, and naming their type is slow.
    thread_local std::pair<const void*, caf::rtti_pair> last;
    if (std::pair next{static_cast<const void*>(this), message.type(i)};
        std::exchange(last, next) == next)
      continue;
    auto name = type_name_of(system, message, i);
    if (std::lock_guard guard{mutex_}; !warned_.insert(name).second)
      continue;
    node_.listener().local_only_type(region, name);
  }
}

} // namespace troupe
