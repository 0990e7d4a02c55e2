#include <test/actor/plane_world.hpp>
#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

link::session_end lost_session(std::size_t peer, incarnation started) {
  link::session_end out;
  out.peer = node_id{peer};
  out.incarnation = started;
  out.reason = link::end_reason::new_incarnation;
  return out;
}

} // namespace

TEST_CASE("sessions: what a node had not taken at its goodbye goes to the next "
          "owner, in order",
          "[actor][session]") {
  world w{3};
  lines log;
  w.place(1, epoch{5}, recorder(log));
  w.ask(3, std::string{"k"}, 1);
  w.run();
  w.ask(3, std::string{"k"}, 2);
  w.tell(3, std::string{"k"}, 3);
  w.run_actors(); // both on the wire
  SECTION("the stream is open") {
  }
  SECTION("its fence is under way") {
    w.route_at(3, stage::pausing, 1, epoch{5}, log_index{++w.version});
  }
  w.goodbye(1, 3);
  w.tell(3, std::string{"k"}, 4);
  w.place(2, epoch{9}, recorder(log));
  w.run();
  CHECK(log == lines{"5:1", "9:2", "9:3", "9:4"});
  CHECK(w.answers == lines{"1", "2"});
  CHECK(w.on(3).plane->counters().unknown == 0);
  CHECK(w.on(3).plane->counters().returned == 2);
}

TEST_CASE("sessions: a request that was taken fails with a goodbye that comes "
          "before its answer",
          "[actor][session]") {
  world w{2};
  w.place(1, epoch{5}, [](partition* self) -> caf::behavior {
    return {[self](const std::string&, int) {
      return self->make_response_promise<int>(); // for ever
    }};
  });
  w.ask(2, std::string{"k"}, 1);
  w.run();
  w.goodbye(1, 2);
  w.run();
  CHECK(w.answers == lines{"error outcome_unknown"});
}

TEST_CASE("sessions: nothing that an earlier start of a node asked for reaches "
          "a later one",
          "[actor][session]") {
  world w{2};
  lines log;
  w.place(1, epoch{5}, recorder(log));
  w.ask(2, std::string{"k"}, 1);
  w.run_actors();
  // Node 1 takes it for the request of another start of node 2.
  auto& wire = w.wire[{node_id{2}, node_id{1}}];
  auto asked = wire.front();
  wire.clear();
  incarnation other{7};
  SECTION("an answer") {
    w.on(1).plane->receive(node_id{2}, other, asked.kind, asked.bytes);
    w.run();
    CHECK(log == lines{"5:1"});
    CHECK(w.answers.empty());
  }
  SECTION("a message that comes back") {
    w.pause(1, epoch{5});
    w.run();
    w.on(1).plane->receive(node_id{2}, other, asked.kind, asked.bytes);
    w.run();
    w.place(1, epoch{9}, recorder(log));
    w.run();
    CHECK(log.empty());
    CHECK(w.on(2).plane->counters().returned == 0);
  }
  SECTION("a fence") {
    w.pause(1, epoch{5});
    REQUIRE(wire.size() == 1);
    auto fence = wire.front();
    wire.clear();
    w.on(1).plane->receive(node_id{2}, other, fence.kind, fence.bytes);
    w.run();
    w.place(1, epoch{9}, recorder(log));
    w.tell(2, std::string{"k"}, 2);
    w.run();
    CHECK(log.empty()); // the stream still waits
    w.on(2).plane->streams().owner_lost(node_id{1}, incarnation{1},
                                        log_index{8});
    w.run();
    CHECK(log == lines{"9:2"});
  }
}

TEST_CASE("sessions: what the map says late of an owner leaves the streams to "
          "what it owns now",
          "[actor][session]") {
  world w{2};
  lines log;
  w.on(1).started = incarnation{2};
  w.place(1, epoch{108}, recorder(log));
  w.ask(2, std::string{"k"}, 1);
  w.run_actors();
  SECTION("of an earlier start") {
    w.on(2).plane->streams().owner_lost(node_id{1}, incarnation{1},
                                        log_index{200});
  }
  SECTION("of an earlier assignment") {
    w.on(2).plane->streams().owner_lost(node_id{1}, incarnation{2},
                                        log_index{107});
  }
  w.run();
  w.ask(2, std::string{"k"}, 2);
  w.run();
  CHECK(w.answers == lines{"1", "2"});
  CHECK(w.on(2).plane->counters().unknown == 0);
}

TEST_CASE(
    "sessions: the end of one with an earlier start leaves the streams to "
    "a later one",
    "[actor][session]") {
  world w{2};
  lines log;
  w.on(1).started = incarnation{2};
  w.place(1, epoch{5}, recorder(log));
  w.ask(2, std::string{"k"}, 1);
  w.run_actors();
  w.on(2).plane->streams().session_ended(lost_session(1, incarnation{1}));
  w.run();
  CHECK(w.answers == lines{"1"});
  CHECK(w.on(2).plane->counters().unknown == 0);
  w.ask(2, std::string{"k"}, 2);
  w.run_actors();
  w.on(2).plane->streams().session_ended(lost_session(1, incarnation{2}));
  w.run_actors();
  CHECK(w.answers == lines{"1", "error outcome_unknown"});
}

TEST_CASE("sessions: what goes back to a node that has ended is a dead letter",
          "[actor][session]") {
  world w{2};
  lines log;
  w.place(1, epoch{5}, recorder(log));
  w.tell(2, std::string{"k"}, 1);
  w.run_actors(); // it is on the wire
  w.pause(1, epoch{5});
  w.run_actors();
  auto& wire = w.wire[{node_id{2}, node_id{1}}];
  auto sent = wire.front();
  wire.clear();
  auto has_returned = GENERATE(false, true);
  if (!has_returned)
    w.on(1).net.gone.insert(node_id{2});
  w.on(1).plane->receive(node_id{2}, incarnation{7}, sent.kind, sent.bytes);
  w.run();
  CHECK(log.empty());
  auto& letters = w.on(has_returned ? 2 : 1).letters;
  REQUIRE(letters.size() == 1);
  CHECK(letters[0].why == errc::stopping);
  CHECK(letters[0].key == "k");
}

TEST_CASE("sessions: an owner that has only forgotten one is reached again",
          "[actor][session]") {
  world w{3};
  lines log;
  w.on(1).started = incarnation{1};
  w.place(1, epoch{5}, recorder(log));
  w.ask(3, std::string{"k"}, 1);
  w.run_actors();
  w.deliver_one(3, 1);
  auto end = lost_session(1, incarnation{1});
  end.reason = link::end_reason::peer_forgot;
  w.on(3).plane->streams().session_ended(end);
  w.ask(3, std::string{"k"}, 2);
  w.run();
  CHECK(w.answers == lines{"error outcome_unknown"});
  w.on(3).plane->streams().connected(node_id{1}, incarnation{1});
  w.run();
  CHECK(log == lines{"5:1", "5:2"});
  CHECK(w.answers == lines{"error outcome_unknown", "2"});
}

TEST_CASE("sessions: an earlier level gets its own frames, and all keep their "
          "order when they come back",
          "[actor][session]") {
  world w{2};
  lines log;
  w.place(1, epoch{5}, recorder(log));
  auto& wire = w.wire[{node_id{2}, node_id{1}}];
  for (int i = 1; i <= 4; ++i) {
    w.on(2).plane->set_level(i <= 2 ? map_level_oldest : map_level_newest);
    w.tell(2, std::string{"k"}, i);
    w.run_actors();
    REQUIRE(wire.back().kind
            == (i <= 2 ? frame_kind::message : frame_kind::messages));
  }
  wire[2].bytes += wire.back().bytes;
  wire.pop_back();
  SECTION("delivered") {
    w.run();
    CHECK(log == lines{"5:1", "5:2", "5:3", "5:4"});
  }
  SECTION("not taken") {
    w.goodbye(1, 2);
    w.place(2, epoch{9}, recorder(log));
    w.run();
    CHECK(log == lines{"9:1", "9:2", "9:3", "9:4"});
  }
}

TEST_CASE("sessions: an owner at an earlier level answers with that level's "
          "frame",
          "[actor][session]") {
  world w{2};
  lines log;
  w.place(1, epoch{5}, recorder(log));
  w.on(1).plane->set_level(map_level_oldest);
  w.ask(2, std::string{"k"}, 1);
  w.run_actors();
  w.deliver_one(2, 1);
  w.run_actors();
  CHECK(w.wire[{node_id{1}, node_id{2}}].back().kind == frame_kind::answer);
  w.run();
  CHECK(w.answers.size() == 1);
}
