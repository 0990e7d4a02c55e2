#include <troupe/actors/payload/spare_messages.hpp>

#include <array>
#include <cstdint>
#include <typeinfo>
#include <utility>

#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

struct spare {
  std::string_view name; // the descriptor's
  const google::protobuf::Message* prototype = nullptr;
  const std::type_info* type = nullptr;
  std::unique_ptr<google::protobuf::Message> message;
  std::uint8_t uses = 0; // when it wraps, the message is let go
};

thread_local constinit bool spares_ended = false; // with their thread

struct spares {
  ~spares() { spares_ended = true; }

  std::array<spare, 8> all;
  std::size_t oldest = 0;
};

thread_local spares own_spares;

} // namespace

TROUPE_IN_PLACE std::unique_ptr<google::protobuf::Message>
take_message(std::string_view full_name) {
  using made = std::unique_ptr<google::protobuf::Message>;
  if (!spares_ended)
    for (auto& one : own_spares.all)
      if (one.prototype && one.name == full_name)
        return one.message ? std::move(one.message)
                           : made{one.prototype->New()};
  auto* prototype = find_message_type(full_name);
  if (!prototype)
    return nullptr;
  if (!spares_ended)
    own_spares.all[own_spares.oldest++ % own_spares.all.size()] = {
        prototype->GetDescriptor()->full_name(), prototype, &typeid(*prototype),
        nullptr};
  return made{prototype->New()};
}

void give_message(std::unique_ptr<google::protobuf::Message> done) noexcept {
  if (spares_ended)
    return;
  auto& message = *done;
  for (auto& one : own_spares.all)
    if (one.type == &typeid(message)) {
      if (++one.uses != 0)
        one.message = std::move(done);
      return;
    }
}

} // namespace troupe
