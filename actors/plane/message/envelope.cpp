#include <troupe/actors/plane/message/envelope.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

caf::error after_acting(const caf::error& refusal) {
  return make_error(errc::outcome_unknown,
                    "a partition delegated the request, which then failed: "
                        + std::string{to_string(code_of(refusal))} + ", "
                        + text_of(refusal));
}

caf::error after_acting(const caf::type_erased_tuple& answer) {
  if (!answer.match_elements<caf::error>())
    return {};
  auto& why = answer.get_as<caf::error>(0);
  switch (code_of(why)) {
  case errc::unknown_region:
  case errc::overloaded:
  case errc::expired:
  case errc::no_owner:
  case errc::no_quorum:
  case errc::hop_limit:
  case errc::deadlock:
  case errc::stopping:
  case errc::quarantined:
  case errc::not_owner:
    return after_acting(why);
  default:
    return {};
  }
}

TROUPE_IN_PLACE std::string_view key_of(const caf::mailbox_element& x) {
  if (auto* wire = exactly<wire_element>(x))
    return wire->key();
  return x.content().get_as<std::string>(0);
}

std::size_t large_payload(const caf::mailbox_element& x, bool* has_other) {
  if (exactly<wire_element>(x))
    return 0;
  auto bytes = bytes_of_values(x.content(), has_other);
  return bytes < 1024 ? 0 : bytes;
}

std::string type_of(caf::actor_system& sys, const caf::mailbox_element& x) {
  if (auto* wire = exactly<wire_element>(x))
    return type_name_of(wire->payload());
  return type_name_of(sys, x.content(), 1);
}

} // namespace troupe
