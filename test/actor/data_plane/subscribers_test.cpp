// Actors of other nodes that a partition remembers, and writes to later.
#include "local_only.hpp"
#include <test/actor/plane_world.hpp>
#include <test/catch.hpp>

#include <troupe/actors/plane/addresses/remote_sender.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

/// The partition is on node 1. Who sends it a number is its subscriber.
struct paper : world {
  paper() : world{2} {
    place(1, epoch{5}, [this](partition* self) -> caf::behavior {
      self->set_down_handler(
          [this](const caf::down_msg&) { answers.emplace_back("down"); });
      return {
          [this, self](const std::string&, int) {
            senders.push_back(
                caf::actor_cast<caf::actor>(self->current_sender()));
          },
          [](const std::string&, double) {},
          [this, self](const std::string&, caf::atom_value) { task(self); }};
    });
  }
  ~paper() { senders.clear(); }
  paper(const paper&) = delete;
  paper& operator=(const paper&) = delete;

  caf::actor reader(caf::actor_system& in, const std::string& name) {
    return in.spawn([this, name](caf::event_based_actor* self) {
      self->send(router(2), std::string{"k"}, 1);
      return caf::behavior{[this, name](const std::string& news) {
        answers.push_back(name + ": " + news);
      }};
    });
  }
  void subscribe() {
    clients.push_back(reader(*sys, "reader"));
    run();
  }
  void in_partition(std::function<void(partition*)> f) {
    task = std::move(f);
    tell(1, std::string{"k"}, caf::atom("go"));
    run();
  }

  std::vector<caf::actor> senders;
  std::function<void(partition*)> task;
};

} // namespace

TEST_CASE("subscribers: what cannot travel is a dead letter, not their end",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  w.in_partition([&](partition* self) {
    self->send(w.senders.at(0), local_only{});
    self->send(w.senders.at(0), std::string{"news"});
  });
  CHECK(w.answers == lines{"reader: news"});
  REQUIRE(w.on(1).letters.size() == 1);
  CHECK(w.on(1).letters[0].why == errc::unknown_type);
  CHECK(w.on(1).letters[0].region == "r");

  SECTION("nor is what their node cannot read") {
    const auto* there = remote_sender::of(
        caf::actor_cast<caf::strong_actor_ptr>(w.senders.at(0)));
    w.on(1).plane->addresses().replies().send_response(
        *there, 0, {}, std::string_view{"\x01\xff"});
    w.in_partition([&](partition* self) {
      self->send(w.senders.at(0), std::string{"more"});
    });
    CHECK(w.answers == lines{"reader: news", "reader: more"});
    CHECK(w.on(2).letters.size() == 1);
  }
}

TEST_CASE("subscribers: little waits for one whose node is down",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  auto publish = [&] {
    w.in_partition([&](partition* self) {
      for (int i = 0; i < 6; ++i)
        self->send(w.senders.at(0), std::string(1'000'000, 'x'));
    });
  };
  w.on(1).plane->flow().set_down({node_id{2}});
  publish();
  CHECK(w.answers.size() == 4);
  REQUIRE(w.on(1).letters.size() == 2);
  CHECK(w.on(1).letters[0].why == errc::overloaded);
  w.in_partition([&](partition* self) {
    self->send(w.senders.at(0), std::string{"small"});
  });
  w.on(1).plane->flow().set_down({});
  publish();
  CHECK(w.answers.size() == 11);
}

TEST_CASE("subscribers: who asks one hears that no answer will come",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  errc heard{};
  w.in_partition([&](partition* self) {
    self->request(w.senders.at(0), caf::infinite, std::string{"news"})
        .then([] {}, [&](const caf::error& why) { heard = code_of(why); });
  });
  CHECK(w.answers == lines{"reader: news"});
  CHECK(heard == errc::outcome_unknown);
}

TEST_CASE("subscribers: one stays the same, however many others send",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  for (int i = 0; i < 700; ++i) {
    for (int j = 0; j < 100; ++j)
      w.sys->spawn([&](caf::event_based_actor* self) {
        self->send(w.router(2), std::string{"k"}, 0.5);
      });
    w.run();
    w.pass(100ms);
  }
  caf::send_as(w.clients.back(), w.router(2), std::string{"k"}, 1);
  w.run();
  REQUIRE(w.senders.size() == 2);
  CHECK(w.senders[0] == w.senders[1]);
}

TEST_CASE("subscribers: who monitors one hears of the end of its node",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  w.in_partition([&](partition* self) { self->monitor(w.senders.at(0)); });
  w.on(1).plane->streams().owner_lost(node_id{2}, incarnation{1}, log_index{9});
  w.run();
  CHECK(w.answers == lines{"down"}); // although it may only be cut off
  w.goodbye(2, 1);
  w.run();
  CHECK(w.answers == lines{"down"});
}

TEST_CASE(
    "subscribers: one of another actor system is not taken for one of ours",
    "[actor][routing]") {
  paper w;
  world other;
  for (int i = 0; i < 10; ++i) // so that the ids can meet
    w.sys->next_actor_id();
  w.subscribe();
  while (other.sys->latest_actor_id() + 1 < w.clients.back().id())
    other.sys->next_actor_id();
  other.clients.push_back(w.reader(*other.sys, "guest"));
  REQUIRE(other.clients.back().id() == w.clients.back().id());
  other.run();
  w.run();
  w.in_partition([&](partition* self) {
    self->send(w.senders.at(1), std::string{"news"});
  });
  other.run();
  CHECK(w.answers == lines{"guest: news"});
}

TEST_CASE("subscribers: one does not end with an actor that is linked to it",
          "[actor][routing]") {
  paper w;
  w.subscribe();
  w.in_partition([&](partition* self) {
    self->monitor(w.senders.at(0));
    self->spawn([&](caf::event_based_actor* child) {
      child->link_to(w.senders.at(0));
      child->quit(caf::sec::runtime_error);
    });
  });
  CHECK(w.answers.empty());
}
