#pragma once

#include <functional>
#include <string>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/router/router.hpp>

namespace troupe::test {

/// Sends `(key, payload...)` as the message at this place of a stream, and
/// tells what it is answered: "nothing", "done" or the error's name.
inline void feed(caf::actor_system& sys, const caf::actor& router,
                 stream_place from, caf::message what,
                 std::function<void(std::string)> then) {
  auto heard = [then = std::move(then)](const traced_answer& got) {
    auto& x = got.content;
    bool failed = x.match_elements<caf::error>();
    then(failed      ? std::string{to_string(code_of(x.get_as<caf::error>(0)))}
         : x.empty() ? "nothing"
                     : "done");
  };
  caf::actor_config cfg;
  auto asker = caf::make_actor<ask_sink, caf::strong_actor_ptr>(
      sys.next_actor_id(), sys.node(), &sys, cfg, node_id{}, std::move(heard));
  caf::actor_cast<troupe::router*>(router)->send(
      std::move(from), caf::make_mailbox_element(asker, caf::make_message_id(1),
                                                 {}, std::move(what)));
}

} // namespace troupe::test
