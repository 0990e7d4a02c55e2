// Partitions that want certain nodes, and wait while there are none.
#include <test/catch.hpp>

#include <troupe/cluster/fit.hpp>

#include "lab.hpp"
#include "words.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Nodes 1 to 4; partitions 0 to 2 of 6 want gpu=a100, which node 4 has.
struct wishes_lab : coordinator_lab {
  explicit wishes_lab(std::chrono::milliseconds spill = 60s,
                      cluster_settings settings = {})
      : coordinator_lab{4, 6, settings} {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    auto& wish = *cmd.mutable_wants()->add_wants();
    wish.set_last(2);
    wish.set_label("gpu=a100");
    cmd.set_spill_ms(static_cast<std::uint64_t>(spill.count()));
    apply(entry);
    bring(4);
    run();
    pass(2s);
    run();
    REQUIRE(wishing_on(4) == 3);
  }

  /// The node is up, with the label.
  void bring(std::uint64_t id, std::uint64_t started = 1,
             bool reserved = false) {
    proto::MapEntry entry;
    add_up(entry, id, started);
    auto& up = *entry.mutable_commands(0)->mutable_node_up();
    auto& label = *up.add_labels();
    label.set_name("gpu");
    label.set_value("a100");
    up.set_reserved(reserved);
    if (started > 1)
      add_host(entry, id, 6, "balanced", started);
    apply(entry);
    hear(node_id{id});
  }
  /// It is lost, and all is done that can be.
  void lose(std::uint64_t id) {
    silent = node_id{id};
    apply(down(*this, id));
    all(*this);
    silent = {};
  }
  std::size_t wishing_on(std::uint64_t id) {
    std::size_t n = 0;
    for (partition_id p = 0; p < 3; ++p)
      n += row(p).owner == node_id{id};
    return n;
  }
  std::size_t parked() {
    auto& all = rows();
    return static_cast<std::size_t>(std::count_if(
        all.begin(), all.end(), [](auto& a) { return a.parked; }));
  }
  std::size_t causes(const std::string& cause) {
    return static_cast<std::size_t>(
        std::count_if(events.begin(), events.end(),
                      [&](auto& e) { return e.cause() == cause; }));
  }
};

} // namespace

TEST_CASE(
    "coordinator: partitions wait for a node that has what they want, and "
    "then any takes them",
    "[unit][coordinator]") {
  wishes_lab l;
  l.lose(4);
  CHECK(l.parked() == 3);
  CHECK(count_events(l, proto::EVENT_KIND_PARTITION_PARKED) == 3);
  CHECK(l.idle());
  l.pass(59s);
  CHECK(l.idle());
  SECTION("one that comes meanwhile gets them at once") {
    l.bring(4, 2);
    all(l);
    CHECK(l.parked() == 0);
    CHECK(l.wishing_on(4) == 3);
    CHECK(l.causes("wish") == 3);
  }
  SECTION("later it gets them back") {
    l.pass(1s);
    all(l);
    CHECK(l.parked() == 0);
    CHECK(l.wishing_on(4) == 0);
    CHECK(l.causes("spill") == 3);
    l.run();
    auto before = l.events.size();
    l.pass(120s);
    all(l);
    CHECK(l.events.size() == before); // at rest
    l.bring(4, 2);
    l.pass(2s);
    l.run();
    CHECK(l.wishing_on(4) == 3);
    CHECK(l.causes("wish") == 9); // paused, confirmed, started
  }
}

TEST_CASE(
    "coordinator: where nothing spills partitions wait for ever, and none "
    "that runs is stopped",
    "[unit][coordinator]") {
  wishes_lab l{never_spills};
  l.lose(4);
  l.pass(3600s);
  CHECK(l.idle());
  CHECK(l.parked() == 3);
  SECTION("but an operator may start one") {
    l.move(1, 2);
    all(l);
    CHECK(l.row(1).owner == node_id{2});
    l.say_started(1);
    l.pass(10s);
    all(l);
    CHECK(l.row(1).owner == node_id{2});
    CHECK(l.parked() == 2);
  }
  SECTION("what runs where it does not belong goes on") {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    auto& wish = *cmd.mutable_wants()->add_wants();
    wish.set_first(3);
    wish.set_last(5);
    wish.set_label("gpu=none");
    l.apply(entry);
    auto before = l.row(4).epoch;
    l.run();
    CHECK(l.row(4).epoch == before);
    CHECK(l.parked() == 0);
  }
  SECTION("another setting frees them") {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    cmd.set_spill_ms(0);
    l.apply(entry);
    all(l);
    CHECK(l.parked() == 0);
  }
}

TEST_CASE("coordinator: without a spill nothing is parked",
          "[unit][coordinator]") {
  wishes_lab l{0ms};
  l.lose(4);
  CHECK(count_events(l, proto::EVENT_KIND_PARTITION_PARKED) == 0);
  l.run();
}

TEST_CASE(
    "coordinator: an announced restart parks nothing, and a drain does not "
    "wait",
    "[unit][coordinator]") {
  wishes_lab l;
  SECTION("restart") {
    l.intend(4, proto::INTENT_RESTART);
    all(l);
    l.lose(4);
    l.pass(20s);
    all(l);
    CHECK(l.wishing_on(4) == 3);
    l.bring(4, 2);
    l.pass(1s);
    CHECK(l.wishing_on(4) == 3);
  }
  SECTION("drain") {
    l.intend(4, proto::INTENT_DRAIN);
    l.run();
    CHECK(l.wishing_on(4) == 0);
  }
  CHECK(count_events(l, proto::EVENT_KIND_PARTITION_PARKED) == 0);
}

TEST_CASE("coordinator: the next leader counts on from when they were parked",
          "[unit][coordinator]") {
  wishes_lab l;
  coordinator next{{}, {}};
  next.restored(l.now, l.map);
  auto entry = down(l, 4);
  next.applied(l.now, l.apply(entry), l.map);
  while (auto more = l.next())
    next.applied(l.now, l.apply(more->entry), l.map);
  REQUIRE(l.parked() == 3);
  auto hear_all = [&] {
    for (std::uint64_t id = 1; id < 4; ++id)
      next.heard(l.now, node_id{id}, incarnation{1}, l.map.version(), {},
                 l.map);
  };
  auto ask = [&] {
    hear_all();
    return next.next(l.now, 0, l.map, l.members);
  };
  l.now += 50s;
  next.lead(l.now, l.now, l.map);
  CHECK_FALSE(ask());
  l.now += 9900ms;
  CHECK_FALSE(ask());
  l.now += 100ms;
  auto spills = ask();
  REQUIRE(spills);
  CHECK(coordinator_lab::count(*spills, proto::MapCommand::kAssign) == 1);
}

TEST_CASE("coordinator: of many partitions some are parked with each entry",
          "[unit][coordinator]") {
  cluster_settings few;
  few.entry_partitions_max = 2;
  wishes_lab l{60s, few};
  l.silent = node_id{4};
  l.apply(down(l, 4));
  auto first = l.step();
  CHECK(l.parked() == 2);
  all(l);
  CHECK(l.parked() == 3);
}

TEST_CASE("coordinator: reserved nodes get what wants them, and the rest last",
          "[unit][coordinator]") {
  wishes_lab l;
  l.bring(4, 1, true);
  l.pass(2s);
  l.run();
  for (partition_id p = 0; p < 6; ++p)
    CHECK((l.row(p).owner == node_id{4}) == (p < 3));
  for (std::uint64_t id : {1, 2, 3}) {
    l.silent = node_id{id};
    l.apply(down(l, id));
  }
  l.silent = {};
  all(l);
  CHECK(l.parked() == 3);
  l.pass(60s);
  all(l);
  CHECK(l.parked() == 0);
  for (partition_id p = 0; p < 6; ++p)
    CHECK(l.row(p).owner == node_id{4});
}

TEST_CASE("coordinator: a start that failed is tried on a node that suits the "
          "partition as well",
          "[unit][coordinator]") {
  wishes_lab l;
  l.bring(3);
  l.pass(2s);
  l.run();
  l.lose(4);
  auto p = partition_id{0};
  while (l.row(p).stage != stage::starting)
    ++p;
  REQUIRE(l.row(p).owner == node_id{3});
  l.say_failed(p, "no");
  all(l);
  CHECK(l.row(p).owner == node_id{3}); // nobody else has a gpu
  l.bring(4, 2);
  all(l);
  l.say_failed(p, "no");
  all(l);
  CHECK(l.row(p).owner == node_id{4});
}
