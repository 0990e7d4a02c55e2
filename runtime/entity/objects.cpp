#include <troupe/runtime/entity/objects.hpp>

#include <stdexcept>

#include <troupe/cluster/map/unknown_field.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

// Links this type into each program, so that an operator can name it.
[[gnu::used]] static const auto* const renewal_type =
    &RenewSnapshot::default_instance();

void check_stored_fields(const google::protobuf::Message& stored) {
  if (auto unknown = unknown_field(stored); !unknown.empty())
    throw std::runtime_error{
        "it does not know " + unknown
        + ": run the release that wrote it, or reserve the "
          "number of a removed field"};
}

// A later release would replay the event with another result.
void check_event_fields(const google::protobuf::Message& event) {
  if (auto unknown = unknown_field(event); !unknown.empty())
    throw handler_refusal{{errc::conflict,
                           "the event has " + unknown
                               + " that this release does not know: repeat the "
                                 "message when all nodes are upgraded",
                           {}}};
}

void throw_unknown_event(std::string_view type) {
  throw std::runtime_error{"it has no apply for the stored event "
                           + for_people(type, 200)};
}

} // namespace troupe::entities
