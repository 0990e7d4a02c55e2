#include <test/unit/http/server_fixture.hpp>

#include <troupe/cluster/map/wishes.hpp>
#include <troupe/runtime/health/cluster_checks.hpp>

using namespace troupe::http;
namespace health = troupe::health;

namespace {

struct sick_backend : fake_backend {
  sick_backend() { sound = true; }
  std::vector<node_row> nodes() override {
    auto out = fake_backend::nodes();
    for (auto& [i, state] : states)
      out.at(i).state = state;
    for (auto i : weightless)
      out.at(i).weight = 0;
    for (std::size_t i = 0; i < machines.size(); ++i)
      out.at(i).labels["troupe.machine"] = machines[i];
    out.at(1).is_full = second_is_full;
    if (fourth_is_east) {
      out.at(3) = out.at(0);
      out.at(3).name = "n4";
    }
    if (third_is_to_vote) {
      out.at(2).member = member_kind::learner;
      out.at(2).is_to_vote = true;
    }
    return out;
  }
  std::vector<region_row> regions() override {
    auto out = fake_backend::regions();
    out[0].unassigned = unassigned;
    out[0].pausing = saved_on.empty() ? 0 : 4;
    if (durable || !replicas.empty())
      out[0].settings.durability = "replicated";
    out[0].other_keys = !other_keys.empty();
    out[0].settings.roles = roles;
    return out;
  }
  std::optional<region_view> region(std::string_view name) override {
    auto out = fake_backend::region(name);
    for (std::uint32_t p = 0; out && p < unassigned; ++p) {
      out->partitions[p].stage = partition_stage::unassigned;
      out->partitions[p].quarantined = p == 0;
      out->partitions[p].failure = "no database";
      if (elsewhere) {
        out->partitions[p].quarantined = false;
        out->partitions[p].wants = troupe::wished_elsewhere;
      }
    }
    if (!out)
      return out;
    out->other_keys = other_keys;
    out->settings.roles = roles;
    if (durable)
      out->settings.durability = "replicated";
    for (auto& p : out->partitions) {
      p.replicas = replicas;
      p.replicas_left = replicas_left;
      p.learner = learner;
      p.is_new = is_growing;
      if (!saved_on.empty()) {
        p.stage = partition_stage::pausing;
        p.owner = p.next = saved_on;
      }
      if (ownerless)
        p.stage = partition_stage::unassigned;
      p.state_on = state_on;
      if (starting)
        p.stage = partition_stage::starting;
    }
    if (two_hosts)
      out->hosts.pop_back();
    return out;
  }

  std::map<std::size_t, node_state> states;
  bool second_is_full = false;
  std::uint32_t unassigned = 0;
  std::string saved_on;
  bool starting = false;
  bool is_growing = false;
  std::vector<std::size_t> weightless;
  bool ownerless = false;
  bool durable = false; // though nobody keeps it
  std::string state_on;
  bool two_hosts = false;
  bool elsewhere = false; // they run in other processes
  bool fourth_is_east = false;
  bool third_is_to_vote = false;
  std::vector<std::string> machines;
  std::vector<std::string> replicas;
  std::vector<std::string> replicas_left;
  std::string learner;
  std::vector<std::string> other_keys;
  std::vector<std::string> roles;
};

} // namespace

TEST_CASE("problems: a sound cluster has none", "[unit][http]") {
  sick_backend x;
  CHECK(x.problems().empty());
  x.states[1] = node_state::draining;
  CHECK(x.problems().empty());
}

TEST_CASE("problems: partitions that other processes run are none",
          "[unit][http]") {
  sick_backend x;
  x.unassigned = 3;
  CHECK_FALSE(x.problems().empty());
  x.elsewhere = true;
  CHECK(x.problems().empty());
}

TEST_CASE("problems: a lost majority comes first", "[unit][http]") {
  sick_backend x;
  x.states[2] = node_state::down;
  node_health now{true, false, "no quorum"};
  now.quorum = false;
  now.age = std::chrono::milliseconds{12'340};
  x.set_health(now);
  auto all = x.problems();
  REQUIRE(all.size() == 2);
  CHECK(all[0].urgent);
  CHECK(all[0].what.find("(n1, n2, n3) has been reachable for 12.3 s")
        != std::string::npos);
  CHECK(all[0].step.find("start n3; if") == 0);
  CHECK(all[0].step.find("troupectl raft recover DIR") != std::string::npos);
  CHECK_FALSE(all[1].urgent);
  CHECK(all[1].what == "n3 is down");
  now.never_heard = true;
  x.set_health(now);
  CHECK(x.problems()[0].what.find("since this node started, 12.3 s ago")
        != std::string::npos);
  x.set_health({true, true, ""}); // there is one again, with nothing to spare
  all = x.problems();
  REQUIRE(all.size() == 2);
  CHECK(all[1].what.find("only running voters are n1, n2:")
        != std::string::npos);
  CHECK(all[1].step == "start again: n3");
}

TEST_CASE("problems: what works without a leader is not said to stand still",
          "[unit][http]") {
  sick_backend x;
  node_health now{true, true, ""};
  now.quorum = false;
  x.set_health(now);
  REQUIRE(x.problems().size() == 1);
  CHECK_FALSE(x.problems()[0].urgent);
  now.ready = x.sound = false;
  x.set_health(now);
  CHECK(x.problems()[0].what.find("only regions with keep_running work")
        != std::string::npos);
}

TEST_CASE("problems: partitions without an owner, and why", "[unit][http]") {
  sick_backend x;
  x.unassigned = 3;
  auto all = x.problems();
  REQUIRE(all.size() == 2);
  CHECK(all[0].what
        == "partition 0 of region counter failed to start too often: no "
           "database");
  CHECK(all[0].step
        == "fix the cause, then: troupectl move counter 0 --to NODE");
  CHECK(all[1].what == "2 partitions of region counter have no owner");
  partition_row unread;
  unread.failure = "its state on n1 cannot be read";
  unread.was_unreadable = true;
  unread.replicas = {"n1", "n2"};
  CHECK(health::explain_stopped("bank", unread)
            .step.starts_with(
                "if one of its in-sync replicas (n1, n2) is down, start that"));
}

TEST_CASE("problems: of many quarantined partitions three are named",
          "[unit][http]") {
  struct all_stuck : sick_backend {
    std::optional<region_view> region(std::string_view name) override {
      auto out = sick_backend::region(name);
      for (auto& p : out->partitions)
        p.quarantined = true;
      return out;
    }
  } x;
  x.unassigned = 4;
  auto all = x.problems();
  REQUIRE(all.size() == 4);
  CHECK(all[3].step.ends_with("troupectl retry counter"));
}

TEST_CASE("problems: no loss is offered for what waits for its turn to start",
          "[unit][http]") {
  struct backlog : sick_backend {
    std::optional<region_view> region(std::string_view name) override {
      auto out = sick_backend::region(name);
      if (out && name == "counter") {
        out->partitions[0].quarantined = false;
        out->partitions[3].stage = partition_stage::starting;
        out->partitions.resize(100, partition_row{out->partitions[3]});
      }
      return out;
    }
  } x;
  x.replicas = {"n1", "n2", "n3"};
  x.states[1] = GENERATE(node_state::up, node_state::down);
  x.unassigned = 2;
  auto all = x.problems();
  CHECK(all.at(0).what == "2 partitions of region counter have no owner yet");
  for (auto& one : all)
    CHECK(one.step.find("--accept-loss") == std::string::npos);
}

TEST_CASE("problems: durable partitions that wait for a disk", "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1", "n2", "n3"};
  CHECK(x.problems().empty());
  x.states[1] = node_state::down;
  x.starting = GENERATE(false, true);
  auto before = x.problems().size();
  x.replicas.pop_back();
  x.two_hosts = true; // one keeper is enough then
  CHECK(x.problems().size() == before);
  x.two_hosts = false;
  auto all = x.problems();
  REQUIRE(all.size() == before + 2); // and n3 is to get a copy
  std::string text;
  for (auto& one : all)
    text += one.what + '\n';
  CHECK(text.find("4 partitions of region counter cannot commit events until "
                  "n2 is back, or another node has replicated them")
        != std::string::npos);
}

TEST_CASE("problems: partitions that wait for their owner's return",
          "[unit][http]") {
  sick_backend x;
  x.durable = GENERATE(false, true);
  if (x.durable)
    x.replicas = {"n1", "n2", "n3"};
  x.saved_on = "n2";
  CHECK(x.problems().empty());
  x.states[1] = node_state::down;
  auto first = x.problems().at(0);
  CHECK(first.what
        == "4 partitions of region counter wait for the return of n2");
  CHECK(first.step.ends_with("troupectl forget n2"));
  CHECK((first.step.find("start empty") == std::string::npos) == x.durable);
}

TEST_CASE("problems: a keeper that runs is not to be started", "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1", "n2"};
  x.states[1] = node_state::drained;
  REQUIRE(x.problems().size() == 2); // n3 is to get a copy
  CHECK(!x.problems()[1].urgent);
  CHECK(x.problems()[1].what
        == "4 partitions of region counter could not commit events without n2");
  x.ownerless = true;
  x.weightless = {0, 2};
  auto all = x.problems();
  REQUIRE(all.size() == 1);
  CHECK(all[0].what
        == "4 partitions of region counter have no owner: n1 has the weight 0, "
           "n2 is drained, n3 has the weight 0");
  CHECK(all[0].step.find("loss") == std::string::npos);
  x.states[0] = x.states[1] = node_state::down;
  CHECK(x.problems().at(0).step.starts_with("start n1 or n2; only if"));
}

TEST_CASE("problems: keepers that run may have lost their events",
          "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1", "n2", "n3"};
  x.durable = x.ownerless = true;
  CHECK(x.problems().at(0).step.ends_with(
      "troupectl move counter 0 --to NODE --accept-loss; if there is no "
      "replica, use --empty"));
}

TEST_CASE("problems: keepers that run may lack the region", "[unit][http]") {
  sick_backend x;
  x.replicas = {"n3"};
  x.durable = x.ownerless = x.two_hosts = true;
  x.states[0] = x.states[1] = node_state::down;
  auto all = x.problems();
  CHECK(std::ranges::count(all, "start n1 or n2", &problem::step) == 1);
}

TEST_CASE("problems: keepers that have gone do not count", "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1", "n2", "n3"};
  auto says = [&](const std::string& text) {
    return std::ranges::any_of(x.problems(), [&](auto& one) {
      return one.what.find(text) != std::string::npos;
    });
  };
  x.states[2] = node_state::left;
  CHECK_FALSE(says("not commit events"));
  x.states[1] = node_state::drained;
  CHECK(says("could not commit events without n2"));
  x.states[1] = node_state::left;
  CHECK(says("cannot commit events until n2 is back"));
}

TEST_CASE("problems: all copies are in one zone", "[unit][http]") {
  sick_backend x;
  x.fourth_is_east = true;
  x.replicas = {"n1", "n2", "n4"};
  CHECK(
      x.problems().at(0).what
      == "4 partitions of region counter have all their replicas in one zone");
  x.weightless = {2};
  CHECK(x.problems().empty());
  x.weightless = {};
  x.replicas = {"n1", "n2", "n3"};
  CHECK(x.problems().empty());
}

TEST_CASE("problems: hosts that get no copies", "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1"};
  x.starting = GENERATE(false, true);
  CHECK(x.problems().at(0).step.starts_with("wait for the replicas"));
  x.weightless = {1, 2};
  CHECK(x.problems().at(0).what
        == "4 partitions of region counter are on fewer than 2 disks: n2 has "
           "the weight 0, n3 has the weight 0");
  x.weightless = {};
  x.states[1] = x.states[2] = node_state::down;
  CHECK(std::ranges::any_of(x.problems(), [](auto& one) {
    return one.what.ends_with("fewer than 2 disks: no other host runs");
  }));
  x.states[1] = x.states[2] = node_state::up;
  x.replicas = {"n1", "n2"};
  x.weightless = {2};
  CHECK(x.problems().empty());
  x.states[1] = node_state::down;
  CHECK(x.problems().at(0).step.ends_with(
      "(n3 has the weight 0); or require fewer replicas: troupectl region "
      "counter --copies-min 1"));
}

TEST_CASE("problems: a node that replaces another, until it has its vote and "
          "its copies",
          "[unit][http]") {
  sick_backend x;
  auto only = [&] {
    auto all = x.problems();
    REQUIRE(all.size() == 1);
    CHECK_FALSE(all[0].urgent);
    CHECK_FALSE(all[0].remark);
    return all[0].what;
  };
  x.replicas = {"n1", "n2"};
  CHECK(only() == "4 partitions of region counter wait for another replica");
  x.learner = "n3";
  CHECK(only().ends_with("wait for another replica, on n3"));
  x.replicas = {"n1", "n2", "n4"};
  x.replicas_left = {"n4"};
  CHECK(only().ends_with("wait for another replica, on n3"));
  x.two_hosts = true;
  CHECK(x.problems().empty());
  x.third_is_to_vote = true;
  CHECK(
      only()
      == "there are too few voters until n3 has caught up and become a voter");
  x.third_is_to_vote = false;
  x.states[2] = node_state::joining;
  CHECK(x.problems().at(0).step.ends_with("reach it at 127.0.0.1:7103"));
}

TEST_CASE("problems: one machine has most of the voters", "[unit][http]") {
  sick_backend x;
  x.machines = {"a", "b", "c"};
  CHECK(x.problems().empty());
  x.machines = {"", "", "c"};
  CHECK(x.problems().empty());
  x.machines = {"a", "b", "a"};
  REQUIRE(x.problems().size() == 1);
  CHECK(x.problems()[0].what
        == "machine a has a majority of the voters (n1, n3): its loss stops "
           "the cluster");
}

TEST_CASE("problems: roles that no host has", "[unit][http]") {
  sick_backend x;
  x.roles = {"vault"};
  auto all = x.problems();
  REQUIRE(all.size() == 1);
  CHECK(all[0].what
        == "no host of region counter has its roles (vault): no partition can "
           "start");
  CHECK(all[0].step.ends_with("troupectl region counter --roles ''"));
}

TEST_CASE("problems: programs that name different keys", "[unit][http]") {
  sick_backend x;
  x.other_keys = {"n2"};
  auto all = x.problems();
  REQUIRE(all.size() == 1);
  CHECK_FALSE(all[0].urgent);
  CHECK(all[0].what
        == "on n2 the named keys of region counter differ from those on other "
           "nodes: some may be left out");
}

TEST_CASE("problems: a handler that does not return, and where",
          "[unit][http]") {
  auto x =
      health::make<health::handler_hangs>(3, "counter", "n1", "", "12.3 s");
  CHECK(x.urgent);
  CHECK(x.what
        == "partition 3 of region counter on n1 has been processing one "
           "message for 12.3 s: its other messages are waiting");
}

TEST_CASE("problems: of many, the gravest are told, and how grave the rest is",
          "[unit][http]") {
  std::vector<problem> all{{false, "remark", "", true},
                           {false, "one", ""},
                           {true, "urgent", ""},
                           {false, "two", ""}};
  CHECK(health::most_severe(all, 3, "n2").back().what == "remark");
  auto told = health::most_severe(all, 1, "n2");
  REQUIRE(told.size() == 2);
  CHECK(told[0].what == "urgent");
  CHECK(told[1].what == "n2 names 3 more");
  CHECK_FALSE(told[1].remark);
}

TEST_CASE("http: what is wrong with another node is so for each",
          "[unit][http]") {
  server_fixture f;
  f.backend.of_others = {health::make<health::no_report>("n3"),
                         {true, "of n2", "mend it"}};
  auto x = parsed(f.get("/v1/health"));
  auto& all = x.at("problems");
  CHECK(x.at("healthy") == false);
  auto at = [&](const std::string& what) {
    return std::ranges::find_if(
               all, [&](auto& one) { return one.at("what") == what; })
           - all.begin();
  };
  REQUIRE(at("of n2") < at(f.backend.of_others[0].what));
  CHECK(all.back().at("what") == f.backend.of_others[0].what);
}

TEST_CASE("http: views of the cluster say how old they are", "[unit][http]") {
  server_fixture f;
  node_health now{true, false, "no quorum"};
  now.quorum = false;
  now.age = std::chrono::milliseconds{7000};
  f.backend.set_health(now);
  for (auto path : {"/v1/status", "/v1/nodes", "/v1/regions",
                    "/v1/regions/counter", "/v1/health"}) {
    auto x = parsed(f.get(path));
    CHECK(x.at("quorum") == false);
    CHECK(x.at("age_ms") == 7000);
  }
  auto x = parsed(f.get("/v1/health"));
  CHECK(x.at("healthy") == false);
  CHECK(x.at("problems")[0].at("urgent") == true);
}

TEST_CASE("problems: the only keeper was replaced", "[unit][http]") {
  sick_backend x;
  x.ownerless = x.durable = true;
  x.state_on =
      GENERATE("n2", "node 7"); // its successor runs, or it has no name
  CHECK(x.problems().at(0).what.ends_with("that is no longer a member"));
}

TEST_CASE(
    "problems: durable partitions are on no disk before their first start",
    "[unit][http]") {
  sick_backend x;
  x.starting = true;
  CHECK(x.problems().empty());
  x.durable = true;
  auto all = x.problems();
  REQUIRE(all.size() == 1);
  CHECK(all[0].what.ends_with("are on no disk yet"));
}

TEST_CASE("problems: each node knows of another one's full disk",
          "[unit][http]") {
  sick_backend x;
  x.replicas = {"n1", "n2", "n3"};
  x.second_is_full = true;
  auto said = [&] {
    auto all = x.problems();
    std::erase_if(all, [](auto& one) {
      return one.what.find("free space") == one.what.npos;
    });
    REQUIRE(all.size() == 1);
    return all[0].what;
  };
  auto refuse = [](const std::string& partitions) {
    return partitions
           + " partitions of region counter cannot persist events: the disk of "
             "n2 has too little free space";
  };
  CHECK(said() == refuse("1")); // it owns that
  x.replicas = {"n1", "n2"};
  CHECK(said() == refuse("4"));
  x.replicas = {};
  CHECK(said() == "free space is low on the disk of n2");
}

TEST_CASE("problems: a node that has left gives no advice about regions",
          "[unit][http]") {
  sick_backend x;
  x.unassigned = 1;
  node_health now{true, false, "no quorum"};
  now.quorum = false;
  x.set_health(now);
  auto names_region = [&] {
    return std::ranges::any_of(x.problems(), [](auto& one) {
      return one.what.find("of region") != std::string::npos;
    });
  };
  CHECK(names_region());
  x.states[0] = node_state::left;
  CHECK_FALSE(names_region());
}

TEST_CASE("problems: the new partitions of a growing region are only a remark",
          "[unit][http]") {
  sick_backend x;
  x.is_growing = true;
  x.replicas = GENERATE(names{"n1"}, names{"n1", "n2"});
  auto all = x.problems();
  REQUIRE(all.size() == 1);
  CHECK(all[0].id == "region_growing");
  CHECK(all[0].remark);
  x.states[1] = node_state::down;
  CHECK(std::ranges::any_of(x.problems(), [](auto& one) {
    return one.subject == "region=counter" && !one.remark;
  }));
}
