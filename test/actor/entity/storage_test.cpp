#include <troupe/actors/entity/entity_runtime.hpp>

#include "fixture.hpp"

namespace probe {

TEST_CASE("storage: the caches of a node stay within its budget",
          "[actor][entity]") {
  troupe::testing::cluster_options options;
  options.settings.entity_memory = 200'000;
  probed_cluster c{{6}, options};
  auto request = step(1);
  request.set_ballast_bytes(10'000);
  for (int i = 0; i < 300; ++i)
    REQUIRE(c.ask(std::to_string(i), request));
  c.crash(0);
  for (int i = 0; i < 300; ++i)
    REQUIRE(c.read(std::to_string(i)).steps_size() == 1);
  c.run_for(8s);
  auto& runtime = static_cast<troupe::entities::entity_runtime&>(
      *machine_of(c, 1).running->actors().entities());
  CHECK(runtime.budget().used() > 50'000);
  CHECK(runtime.budget().used() <= 100'000);
}

TEST_CASE("storage: a store that takes no writes gives overloaded",
          "[actor][entity]") {
  probed_cluster c{{1}, without_cache()};
  auto stall = [&](bool is_stalled) {
    for (std::size_t node = 0; node < c.size(); ++node)
      machine_of(c, node).disk.entity_store().refuses_writes = is_stalled;
  };
  auto& disk = machine_of(c, 0).disk;
  c.run_for(12s);
  stall(true);
  REQUIRE(c.ask("k", step(1)));
  auto last = disk.last(disk.partitions().at(0));
  c.run_for(30s);
  CHECK(c.ask("k", step(2)).code() == errc::overloaded);
  CHECK(c.read("k").steps_size() == 1);
  stall(false);
  c.run_for(1s);
  CHECK(c.ask("k", step(3)));
  CHECK(disk.last(disk.partitions().at(0)).epoch == last.epoch);
  c.crash_all();
  CHECK(c.read("k").steps_size() == 2);
}

TEST_CASE("storage: checkpoints and replicas repair a damaged log",
          "[actor][entity]") {
  probed_cluster c{{3}, without_cache()};
  for (std::size_t node = 0; node < c.size(); ++node) {
    checkpoint_all(c);
    REQUIRE(c.ask("k", step(node + 1)));
    c.damage_disk(node);
    c.run_until([&] { return !c.is_damaged(node); });
  }
  c.crash_all();
  CHECK(c.read("k").steps_size() == 3);
}

TEST_CASE("storage: no partition moves to a node that repairs its store",
          "[actor][entity]") {
  probed_cluster c{{6}};
  for (int i = 0; i < 30; ++i)
    REQUIRE(c.ask(std::to_string(i), step(1)));
  c.drain(0);
  c.settle();
  checkpoint_all(c);
  c.run_for(1s);
  auto& store = machine_of(c, 0).disk.entity_store();
  store.corrupt("", "\xff");
  store.scrub(0);
  store.refuses_writes = true; // so that the repair lasts
  c.run_for(1s);
  auto epochs = [&] {
    std::vector<troupe::epoch> all;
    for (troupe::partition_id p = 0; p < 6; ++p)
      all.push_back(c.probes.epoch(p));
    return all;
  };
  auto before = epochs();
  c.undrain(0);
  c.run_for(20s);
  CHECK(epochs() == before);
  store.refuses_writes = false;
  c.run_until([&] { return epochs() != before; });
}

// Otherwise a later cut could have a message whose sending is not in this cut.
TEST_CASE("storage: nothing leaves a node between its cut and its release",
          "[actor][entity]") {
  probed_cluster c{{3}};
  auto owner_of = [&](const std::string& key) {
    return c.probes.owner(troupe::partition_of(key, 3)).value();
  };
  std::string other = "r";
  while (owner_of(other) == owner_of("k"))
    other += 'r';
  auto& replication =
      *machine_of(c, owner_of("k")).running->plane().replication();
  replication.hold_commits();
  auto request = step(1);
  request.add_route(other);
  bool is_answered = false;
  c.call<recorder>("k", request).then([&](const auto&) { is_answered = true; });
  c.run_for(1s);
  CHECK(!is_answered);
  CHECK(c.read(other).notes_size() == 0);
  replication.release_commits();
  c.run_for(1s);
  CHECK(is_answered);
  CHECK(c.read(other).notes_size() == 1);
}

} // namespace probe
