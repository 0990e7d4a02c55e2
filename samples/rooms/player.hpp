// A computer player. It is an ordinary CAF actor, on any node.
#pragma once

#include "arena.hpp"
#include "room.hpp"

namespace rooms {

inline caf::behavior player(caf::event_based_actor* self,
                            const std::string& name,
                            const troupe::typed_region<room>& chat,
                            const troupe::typed_region<arena>& game) {
  Join join;
  join.set_name(name);
  chat.subscribe(self, "lobby", join);
  game.subscribe(self, "lobby", join);
  return {
      [=](const std::string& key, const Line& line) {
        if (line.text() != "hello")
          return;
        Line answer;
        answer.set_id(line.id() + '/' + name);
        answer.set_name(name);
        answer.set_text("hello, " + line.name());
        chat.tell(self, key, answer);
      },
      [=](const std::string& key, const Frame& frame) {
        if (frame.tick() % 10 != 0) // so that people can win
          return;
        Steer steer;
        steer.set_name(name);
        *steer.mutable_goal() = frame.coin();
        game.tell(self, key, steer);
      },
      [](const std::string&, const History&) {},
      [](const std::string&, const Members&) {},
      [](const std::string&, const troupe::gap&) {}, // a new welcome follows
      [=](const std::string&, const troupe::unsubscribed&) { self->quit(); },
  };
}

} // namespace rooms
