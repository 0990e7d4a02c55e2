// Messages, and answers, that pass several partitions or routers.
#include <test/actor/plane_world.hpp>
#include <test/catch.hpp>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/proto/message.pb.h>

using namespace troupe;
using namespace troupe::test;

namespace {

// Forwards (key, atom) of partition i to partition i + 1.
world::behavior_function chain(world& w, std::size_t node, partition_id next) {
  return [&w, node, next](partition* self) -> caf::behavior {
    return {[&w, self, node, next](const std::string& key, caf::atom_value x) {
      return self->delegate(w.router(node), to_partition{next, key}, x);
    }};
  };
}

} // namespace

TEST_CASE("routing: a delegated request is answered by the last in the chain",
          "[actor][routing]") {
  world w{3, 3};
  w.place(1, epoch{5}, chain(w, 1, 1), 0);
  w.place(2, epoch{6}, chain(w, 2, 2), 1);
  w.place(
      3, epoch{7},
      [](partition*) -> caf::behavior {
        return {
            [](const std::string& key, caf::atom_value) { return key + "!"; }};
      },
      2);
  w.ask(3, to_partition{0, "k"}, caf::atom("go"));
  w.run();
  CHECK(w.answers == lines{"k!"});
  for (std::size_t n = 1; n <= 2; ++n) { // done with it: nothing keeps it open
    w.pause(n, epoch{4 + n}, static_cast<partition_id>(n - 1));
    w.run();
    CHECK(w.on(n).reports.back() == "stopped " + std::to_string(4 + n));
  }
}

TEST_CASE("routing: what was handed on to a partition here moves with it",
          "[actor][routing]") {
  world w{2, 2};
  auto end = [](partition*) -> caf::behavior {
    return {[](const std::string& key, caf::atom_value) { return key + "!"; }};
  };
  w.place(1, epoch{5}, chain(w, 1, 1), 0);
  w.place(1, epoch{6}, end, 1);
  w.ask(2, to_partition{0, "k"}, caf::atom("go"));
  while (w.deliver_one(2, 1))
    ;
  w.jobs().run_once(); // the first partition hands it on
  w.lease(1, 0s);      // the second one does not begin
  w.run();
  w.kill(1, epoch{6});
  w.on(1).plane->receiver().close(w.key(1), epoch{6});
  w.lease(1, 10s);
  w.run();
  CHECK(w.answers.empty());
  w.place(2, epoch{7}, end, 1);
  w.run();
  CHECK(w.answers == lines{"k!"});
}

TEST_CASE("routing: [R-7] a forwarding loop ends at the hop limit",
          "[actor][routing]") {
  world w{2, 2};
  w.place(1, epoch{5}, chain(w, 1, 1), 0);
  w.place(2, epoch{6}, chain(w, 2, 0), 1);
  w.ask(1, to_partition{0, "k"}, caf::atom("go"));
  w.run();
  CHECK(w.answers == lines{"error hop_limit"});
  w.pause(1, epoch{5}, 0);
  w.pause(2, epoch{6}, 1);
  w.run();
  CHECK(w.on(1).reports.back() == "stopped 5");
  CHECK(w.on(2).reports.back() == "stopped 6");
}

TEST_CASE("routing: messages that handlers send are new, not forwarded",
          "[actor][routing]") {
  world w{2, 2};
  int left = 20;
  auto player = [&](std::size_t node, partition_id other) {
    return [&, node, other](partition* self) -> caf::behavior {
      return {[&, self, node, other](const std::string& key, int x) {
        if (--left > 0)
          self->send(w.router(node), to_partition{other, key}, x);
      }};
    };
  };
  w.place(1, epoch{5}, player(1, 1), 0);
  w.place(2, epoch{6}, player(2, 0), 1);
  w.tell(1, to_partition{0, "k"}, 1);
  w.run();
  CHECK(left == 0);
}

TEST_CASE("routing: a composed request passes all its stages",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, [](partition*) -> caf::behavior {
    return {[](const std::string&, int x) { return x * 2; }};
  });
  auto after = w.sys->spawn([](caf::event_based_actor*) -> caf::behavior {
    return {[](int x) { return x + 1; }};
  });
  w.clients.push_back(after);
  auto from = GENERATE(1, 2);
  // As `after * router` builds it.
  w.clients.push_back(w.sys->spawn([&, from](caf::event_based_actor* self) {
    auto mid = self->new_request_id(caf::message_priority::normal);
    self->add_multiplexed_response_handler(
        mid.response_id(),
        caf::behavior{[&](int x) { w.answers.push_back(std::to_string(x)); }});
    w.router(from)->enqueue(caf::make_mailbox_element(
                                self->ctrl(), mid,
                                {caf::actor_cast<caf::strong_actor_ptr>(after)},
                                caf::make_message(std::string{"k"}, 20)),
                            self->context());
  }));
  w.run();
  CHECK(w.answers == lines{"41"});
}

TEST_CASE("routing: an answer goes on to a router, here or elsewhere",
          "[actor][routing]") {
  world w{2, 2};
  std::string key = "k";
  while (partition_of(key, 2) != 1)
    key += 'k';
  w.place(
      1, epoch{5},
      [&](partition*) -> caf::behavior {
        return {
            [&](const std::string&, int x) -> caf::result<std::string, int> {
              return {key, x * 2};
            }};
      },
      0);
  w.place(
      2, epoch{6},
      [](partition*) -> caf::behavior {
        return {[](const std::string& name, int x) {
          return name + " " + std::to_string(x);
        }};
      },
      1);
  auto from = GENERATE(1, 2);
  auto via = GENERATE(1, 2);
  // As `router * router` builds it.
  w.clients.push_back(w.sys->spawn([&](caf::event_based_actor* self) {
    auto mid = self->new_request_id(caf::message_priority::normal);
    self->add_multiplexed_response_handler(
        mid.response_id(),
        caf::behavior{[&](const std::string& x) { w.answers.push_back(x); }});
    w.router(from)->enqueue(
        caf::make_mailbox_element(
            self->ctrl(), mid,
            {caf::actor_cast<caf::strong_actor_ptr>(w.router(via))},
            caf::make_message(to_partition{0, "k"}, 20)),
        self->context());
  }));
  w.run();
  CHECK(w.answers == lines{key + " 40"});
  CHECK(w.on(1).letters.empty());
  CHECK(w.on(2).letters.empty());
}

TEST_CASE("routing: what was handed on arrives though the ask is given up",
          "[actor][routing]") {
  world w{2, 2};
  w.place(1, epoch{5}, chain(w, 1, 1), 0);
  caf::actor_config cfg;
  auto sink = caf::make_actor<ask_sink, caf::strong_actor_ptr>(
      w.sys->next_actor_id(), w.sys->node(), w.sys.get(), cfg, node_id{1},
      [](const traced_answer&) {});
  w.on(1).plane->sender().accept_at(
      *w.on(1).region, 0,
      caf::make_mailbox_element(
          sink, caf::make_message_id(1), {},
          caf::make_message(std::string{"k"}, caf::atom("go"))),
      nullptr, {w.now, w.now + 5s});
  w.run();
  static_cast<ask_sink*>(sink->get())->fail(make_error(errc::outcome_unknown));
  int calls = 0;
  auto end = [&](partition*) -> caf::behavior {
    return {[&](const std::string&, caf::atom_value) { ++calls; }};
  };
  w.place(GENERATE(1u, 2u), epoch{6}, end, 1);
  w.run();
  CHECK(calls == 1);
}

TEST_CASE("routing: a stop does not call refused what was handed on",
          "[actor][routing]") {
  world w{1, 2};
  w.place(1, epoch{5}, chain(w, 1, 1), 0);
  bool is_handed_on = GENERATE(false, true);
  w.ask(1, to_partition{is_handed_on ? 0u : 1u, "k"}, caf::atom("go"));
  w.run();
  w.on(1).plane->stop();
  w.run();
  REQUIRE(w.answers.size() == 1);
  CHECK_THAT(w.answers[0], troupe::test::has_text(
                               is_handed_on ? "outcome_unknown" : "stopping"));
}

TEST_CASE("routing: nor what a handler hands on behind the stop",
          "[actor][routing]") {
  world w{1, 2};
  w.place(1, epoch{5}, [&](partition* self) -> caf::behavior {
    return {[&, self](const std::string& key, int x) {
      w.on(1).plane->stop();
      return self->delegate(w.router(1), to_partition{1, key}, x);
    }};
  });
  w.ask(1, to_partition{0, "k"}, 1);
  w.run();
  CHECK(w.answers == lines{"error outcome_unknown"});
}

TEST_CASE("routing: an ask says by which nodes it was answered",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, [](partition*) -> caf::behavior {
    return {[](const std::string&, int x) { return x; }};
  });
  auto from = GENERATE(1u, 2u);
  traced_answer got;
  caf::actor_config cfg;
  auto sink = caf::make_actor<ask_sink, caf::strong_actor_ptr>(
      w.sys->next_actor_id(), w.sys->node(), w.sys.get(), cfg, node_id{from},
      [&](traced_answer x) { got = std::move(x); });
  w.on(from).plane->sender().accept(
      *w.on(from).region,
      caf::make_mailbox_element(
          sink, caf::make_message_id(1), {},
          caf::make_message(std::string{"k"}, proto::Ping{})),
      nullptr);
  w.run();
  CHECK(got.at == epoch{5});
  CHECK(got.path
        == (from == 1 ? std::vector<std::uint64_t>{1}
                      : std::vector<std::uint64_t>{2, 1}));
  REQUIRE(got.content.match_elements<proto::Pong>());
  CHECK(got.content.get_as<proto::Pong>(0).node() == 1);
}
