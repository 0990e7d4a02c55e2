#include <troupe/nats/jet_outlet.hpp>

#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/nats/message_form.hpp>

namespace troupe::nats {

failure jet_outlet::write(const parcel& what, letter& to) {
  if (auto why = writer_.address(what.key(), what.cause, to))
    return why;
  if (what.what.size() != 2)
    return {errc::malformed_message,
            "a message to an outlet must be (key, payload)",
            {}};
  return write_payload(what.what.content(), 1, writer_.options().json,
                       to.content);
}

void jet_outlet::leave(parcel what) {
  letter one;
  if (auto why = write(what, one))
    return refuse(std::move(what.answer), why);
  if (what.awaited || what.is_stored)
    one.until = std::chrono::steady_clock::time_point::max();
  one.content.trace = std::move(what.trace);
  one.awaited = std::move(what.awaited);
  one.brake = std::move(what.brake);
  one.wanted = std::move(what.wanted);
  one.paced = !what.cause.empty();
  one.answer = std::move(what.answer);
  if (!writer_.by().take(one))
    refuse(std::move(one.answer),
           {errc::overloaded,
            "the outlet has " + std::to_string(publisher::open_max)
                + " messages that no stream has acknowledged yet",
            {}});
}

void jet_outlet::refuse(asker who, const failure& why) {
  writer_.by().refused(writer_.options().subject, why.detail);
  who.refuse(make_error(why));
}

} // namespace troupe::nats
