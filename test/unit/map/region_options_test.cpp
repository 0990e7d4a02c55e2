// Options of a region that a command changes, and nodes that say others.
#include <test/catch.hpp>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/shard_map.hpp>

using namespace troupe;

namespace {

/// One node, whose program says the defaults of region "r".
struct options_lab {
  shard_map map;
  std::uint64_t at = 1;

  explicit options_lab(std::uint32_t level = map_level_newest)
      : map{shard_map::found("c", {{node_id{1}, "u1", "n1", "n1:1"}},
                             log_index{1}, 4096, level)} {
    proto::MapEntry entry;
    auto& up = *entry.add_commands()->mutable_node_up();
    up.set_node(1);
    up.set_incarnation(1);
    up.set_boot_id(1);
    apply(entry);
    CHECK_FALSE(announce(said()));
  }

  static region_settings said() {
    region_settings out;
    out.name = "r";
    out.partitions = 2;
    return out;
  }
  applied apply(const proto::MapEntry& entry) {
    return map.apply(log_index{++at}, entry);
  }
  failure announce(const region_settings& what) {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_announce_region();
    cmd.set_node(1);
    cmd.set_incarnation(1);
    to_proto(what, *cmd.mutable_settings());
    cmd.set_hosts(true);
    return apply(entry).results[0].refused;
  }
  /// The event's text.
  template <class Fill>
  std::string configure(Fill fill) {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    fill(cmd);
    auto done = apply(entry);
    CHECK_FALSE(done.results[0].refused);
    return done.events.empty() ? "" : done.events[0].text();
  }
  std::string use(const char* strategy) {
    return configure([&](auto& cmd) { cmd.set_strategy(strategy); });
  }
  const region_settings& now() { return map.region("r")->settings; }
};

void change_all(proto::ConfigureRegion& cmd) {
  cmd.mutable_roles()->add_roles("b");
  cmd.mutable_roles()->add_roles("a");
  cmd.set_keep_running(true);
  cmd.set_overrun(2);
}

} // namespace

TEST_CASE("map: roles, keep_running and overrun change by command, and back",
          "[unit][map]") {
  options_lab l;
  CHECK(l.configure(change_all)
        == "roles none to a,b, keep_running on, overrun wait to exit");
  CHECK(l.now().roles == std::vector<std::string>{"a", "b"});
  CHECK(l.now().keep_running);
  CHECK(l.now().overrun == overrun_policy::exit);
  CHECK(l.configure(change_all) == ""); // holds already
  CHECK(l.configure([](auto& cmd) { cmd.mutable_roles(); })
        == "roles a,b to none");
  CHECK(l.configure([](auto& cmd) { cmd.set_overrun(0); })
        == "overrun exit to wait");
  CHECK(l.configure([](auto& cmd) { cmd.set_keep_running(false); })
        == "keep_running off");
  CHECK(l.now() == options_lab::said());
}

TEST_CASE("map: below level 2 the new options of a command change nothing",
          "[unit][map]") {
  options_lab l{1};
  CHECK(l.configure(change_all) == "");
  CHECK(l.now() == options_lab::said());
}

TEST_CASE("map: a program brings a new option after a command has, again and "
          "again",
          "[unit][map]") {
  options_lab l;
  auto program = options_lab::said();
  auto upgraded = program;
  upgraded.strategy = "rendezvous";
  CHECK(l.announce(upgraded).code == errc::conflict); // not before the command
  for (auto next : {"rendezvous", "round_robin", "balanced", "rendezvous"}) {
    CAPTURE(next);
    l.use(next);
    CHECK_FALSE(l.announce(program)); // one that crashed before its upgrade
    program.strategy = next;
    CHECK_FALSE(l.announce(program));
    proto::MapSnapshot saved;
    l.map.save(saved);
    REQUIRE(l.map.restore(saved));
  }
  SECTION("what no command has changed is the programs' to say") {
    program.keep_running = true;
    CHECK(l.announce(program).code == errc::conflict);
    program.keep_running = false;
    program.partitions = 3;
    CHECK(l.announce(program).code == errc::conflict);
  }
}

TEST_CASE("map: who says other options is told which, and the command that "
          "changes them",
          "[unit][map]") {
  options_lab l;
  auto other = options_lab::said();
  other.strategy = "pinned";
  other.strategy_options = {{"0", "n 1"}};
  other.roles = {"a", "b"};
  other.keep_running = true;
  other.overrun = overrun_policy::fence;
  auto why = l.announce(other);
  CHECK(why.code == errc::conflict);
  CHECK(
      why.detail
      == "region 'r' has other settings: strategy: pinned here, balanced in "
         "the cluster; strategy options: {0=n 1} here, {} in the cluster; "
         "roles: [a,b] here, [] in the cluster; keep_running: on here, off in "
         "the cluster; overrun: fence here, wait in the cluster");
  CHECK(why.hint.ends_with(
      "first: troupectl region r --strategy pinned '0=n 1' --roles a,b "
      "--keep-running on --overrun fence"));
}

TEST_CASE("map: wishes change by command, and back", "[unit][map]") {
  options_lab l;
  auto want = [](const char* label) {
    return [label](auto& cmd) {
      auto& wish = *cmd.mutable_wants()->add_wants();
      wish.set_last(1);
      wish.set_label(label);
      cmd.set_spill_ms(~0ull);
    };
  };
  CHECK(l.configure(want("gpu=a100"))
        == "wants none to 0-1=gpu=a100, spill 60s to never");
  CHECK(l.configure(want("gpu=a100")) == ""); // holds already
  CHECK(l.now().spill == never_spills);
  proto::MapSnapshot saved;
  l.map.save(saved);
  REQUIRE(l.map.restore(saved));
  CHECK(wanted_by(l.now().wants, 1) == "gpu=a100");
  SECTION("a program may say so too, or not yet") {
    CHECK_FALSE(l.announce(l.now()));
    CHECK_FALSE(l.announce(options_lab::said()));
  }
  SECTION("they stay within the region") {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    cmd.set_partitions(1);
    CHECK(l.apply(entry).results[0].refused.code == errc::invalid_setting);
    cmd.mutable_wants();
    CHECK_FALSE(l.apply(entry).results[0].refused);
  }
  CHECK(l.configure([](auto& cmd) { cmd.mutable_wants(); }).size() < 40);
  CHECK(l.configure([](auto& cmd) { cmd.set_spill_ms(60'000); })
        == "spill never to 60s");
  CHECK(l.now().wants.empty());
}

TEST_CASE("map: a program that brings a wish is told the command for it",
          "[unit][map]") {
  options_lab l;
  auto program = options_lab::said();
  program.wants = {{{0, 1}, "gpu=h100"}};
  auto why = l.announce(program);
  CHECK(why.code == errc::conflict);
  CHECK(why.detail.ends_with("wants: {0-1=gpu=h100} here, {} in the cluster"));
  CHECK(why.hint.ends_with("troupectl region r --want 0-1=gpu=h100"));
}

TEST_CASE("map: at level 2 nobody wants anything", "[unit][map]") {
  options_lab l{2};
  CHECK(l.configure([](auto& cmd) {
    cmd.mutable_wants()->add_wants()->set_label("a=b");
    cmd.set_spill_ms(1);
  }) == "");
  CHECK(l.now() == options_lab::said());
}

TEST_CASE("map: the fewest copies change by command", "[unit][map]") {
  auto three = [](auto& cmd) { cmd.set_copies_min(3); };
  options_lab before{2};
  CHECK(before.configure(three) == "");
  auto program = options_lab::said();
  program.copies_min = 3;

  options_lab l;
  CHECK(
      l.announce(program).hint.ends_with("troupectl region r --copies-min 3"));
  CHECK(l.configure(three) == "copies_min 2 to 3");
  CHECK_FALSE(l.announce(program));
  proto::MapSnapshot saved;
  l.map.save(saved);
  REQUIRE(l.map.restore(saved));
  CHECK(l.now().copies_min == 3);
}

TEST_CASE("map: a durable region keeps its number of partitions, also by force",
          "[unit][map]") {
  options_lab l;
  auto kept = options_lab::said();
  kept.name = "kept";
  kept.durability = durability::replicated;
  REQUIRE_FALSE(l.announce(kept));
  auto resize = [&](const char* region) {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_configure_region();
    cmd.set_region(region);
    cmd.set_partitions(4);
    cmd.set_force(true);
    return l.apply(entry).results[0].refused;
  };
  CHECK_FALSE(resize("r"));
  CHECK(resize("kept").detail.starts_with("region 'kept' is durable"));
  CHECK(l.map.region("kept")->partitions.size() == 2);
}

TEST_CASE("map: after a command another durability agrees no more than before",
          "[unit][map]") {
  options_lab l;
  l.configure(change_all);
  auto mine = l.now();
  CHECK(l.map.region("r")->agrees(mine));
  mine.durability = durability::replicated;
  CHECK_FALSE(l.map.region("r")->agrees(mine));
}

TEST_CASE("map: a region is deleted with the readers of its feeds, or not at "
          "all [INV-MAP-7]",
          "[unit][map]") {
  options_lab lab;
  auto more = options_lab::said();
  more.durability = durability::replicated;
  for (auto* name : {"r.feed.S", "r.feed.of_the_program", "r2.feed.S"}) {
    more.name = name;
    more.partitions = more.name.ends_with(".S") ? 1 : 2;
    REQUIRE_FALSE(lab.announce(more));
  }
  auto remove = [&](bool force) {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_delete_region();
    cmd.set_region("r");
    cmd.set_force(force);
    return lab.apply(entry);
  };
  CHECK(remove(false).results[0].refused.detail
        == "region 'r' may still be in the program of n1");
  proto::MapEntry assign;
  auto& row = *assign.add_commands()->mutable_assign()->add_rows();
  row.set_region(lab.map.region("r.feed.S")->id.value);
  row.set_node(1);
  lab.apply(assign);
  CHECK(remove(true).results[0].refused.detail
        == "region 'r.feed.S' has partitions on n1");
  CHECK_FALSE(lab.map.has_deleted());
  proto::MapEntry restart;
  auto& intent = *restart.add_commands()->mutable_set_intent();
  intent.set_node(1);
  intent.set_intent(proto::INTENT_RESTART);
  lab.apply(restart);
  CHECK(remove(true).results[0].refused.hint.ends_with("troupectl forget n1"));
  intent.clear_intent();
  lab.apply(restart);
  proto::MapEntry left;
  left.add_commands()->mutable_node_left()->set_node(1);
  left.mutable_commands(0)->mutable_node_left()->set_incarnation(1);
  lab.apply(left);
  CHECK(lab.map.partitions() == 6);
  auto done = remove(false);
  CHECK(lab.map.partitions() == 3);
  CHECK(done.regions == std::vector{region_id{1}, region_id{2}});
  CHECK(done.partitions.size() == 3);
  CHECK(done.events.size() == 2);
  CHECK(remove(true).results[0].refused.code == errc::unknown_region);
  proto::MapSnapshot saved;
  lab.map.save(saved);
  REQUIRE(lab.map.restore(saved));
  CHECK(lab.map.partitions() == 3);
  CHECK(lab.map.region("r2.feed.S")->id == region_id{4});
  CHECK(lab.map.has_deleted());
  CHECK(lab.map.is_deleted(region_id{2}));
  CHECK_FALSE(lab.map.is_deleted(region_id{3}));
  CHECK_FALSE(lab.map.is_deleted(region_id{5}));
  REQUIRE_FALSE(lab.announce(options_lab::said()));
  CHECK(lab.map.region("r")->id == region_id{5});
}
