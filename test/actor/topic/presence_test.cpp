// What a publisher learns about its subscribers.
#include "beats.hpp"

using namespace beats;

TEST_CASE("presence: the publisher learns who leaves, exits or loses its node",
          "[actor][topic]") {
  band c{GENERATE(all_kinds())};
  auto ann = c.listen(c.node(0), "ann"), bob = c.listen(c.node(1), "bob"),
       eve = c.listen(c.node(2), "eve");
  CHECK(c.members() == names{"ann", "bob", "eve"});
  c.leave(*ann);
  c.run_for(100ms);
  caf::anon_send(bob->handle(), caf::close_atom::value);
  c.run_for(100ms);
  CHECK(c.members() == names{"eve"});
  CHECK_FALSE(ann->handle());
  c.crash(eve->node);
  c.run_for(8s); // less than a session lives
  CHECK(c.members().empty());
  CHECK(c.changes()
        == names{"+ann", "+bob", "+eve", "-ann", "-bob exited", "-eve lost"});
  CHECK_FALSE(ann->has_ended);
}

TEST_CASE("presence: a node that stops ends its subscriptions",
          "[actor][topic]") {
  band c{kind::durable};
  auto ann = c.listen(c.node(1));
  c.restart(ann->node);
  c.run_for(2s);
  CHECK(c.changes() == names{"+ann", "-ann lost"});
}

TEST_CASE("presence: a second subscription replaces the first",
          "[actor][topic]") {
  band c{kind::memory};
  auto ann = c.listen(1);
  ann->gap();
  c.via(1).subscribe<drum>(ann->handle(), "k", follow("anna"));
  c.run_for(1s);
  c.send(beat()).value();
  c.check_complete(*ann);
  CHECK(ann->publications == 1);
  CHECK(c.members() == names{"anna"});
}

TEST_CASE("presence: a subscriber that leaves before its welcome is not listed",
          "[actor][topic]") {
  band c{kind::memory, 6};
  auto other = c.listen(1, "bob");
  auto ann = std::make_shared<heard>();
  auto actor = c.system(1).spawn(listener, ann);
  c.via(1).subscribe<drum>(actor, "k", follow("ann"));
  c.run_for(GENERATE(0us, 50us, 500us));
  c.via(1).unsubscribe<drum>(actor, "k");
  c.run_for(1s);
  CHECK(c.members() == names{"bob"});
}

TEST_CASE("presence: the list refills after the owner's crash",
          "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::entity)};
  auto ann = c.listen(c.node(1), "ann"), bob = c.listen(c.node(2), "bob");
  c.crash(c.node(0));
  c.run_until([&] { return ann->welcomes == 2 && bob->welcomes == 2; });
  CHECK(c.members() == names{"ann", "bob"});
}

TEST_CASE("presence: a subscriber that was cut off leaves, and joins again",
          "[actor][topic]") {
  band c{kind::durable};
  auto ann = c.listen(c.node(1));
  c.isolate(ann->node);
  c.run_for(30s);
  c.send(beat()).value();
  CHECK(c.changes() == names{"+ann", "-ann lost"});
  c.heal();
  c.check_complete(*ann);
  CHECK(ann->gaps == 1);
  CHECK(c.members() == names{"ann"});
}

TEST_CASE("presence: a stop does not wait long for a table that cannot commit",
          "[actor][topic]") {
  auto time_to_stop = [](bool has_subscriber) {
    band c{kind::durable};
    if (c.node(0) == c.leader()) { // the map must not wait for that disk
      c.region.move(0u, c.node(1));
      c.settle();
    }
    auto owner = c.node(0);
    if (has_subscriber)
      c.listen(c.node(1));
    c.run_for(1s);
    c.settle();
    c.slow_disk(owner, 1min);
    auto before = c.region.epoch(0);
    c.region.move(0u, c.node(2));
    auto began = c.now();
    c.run_until([&] { return c.region.epoch(0) > before; });
    return c.now() - began;
  };
  CHECK(time_to_stop(true) < time_to_stop(false) + 3s);
}
