// Partitions of many pieces, and nodes that are lost while partitions are new.
#include <test/sim/seeds.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

constexpr int heavy_keys = 100;

void step_heavy_keys(probed_cluster& c, std::uint64_t id) {
  auto request = step(id);
  request.set_ballast_bytes(3000);
  for (int i = 0; i < heavy_keys; ++i)
    REQUIRE(c.ask(std::to_string(i), request));
}

void check_heavy_keys(probed_cluster& c, const ids& expected) {
  for (int i = 0; i < heavy_keys; ++i)
    REQUIRE(ids_in(c.read(std::to_string(i)).steps()) == expected);
}

/// Makes this node's replica the only source of the partition's state.
void serve_from(probed_cluster& c, std::size_t node) {
  for (std::size_t other = 0; other < c.size(); ++other)
    if (other != node)
      c.drain(other);
  c.run_until([&] { return c.probes.owner(0) == node; });
}

} // namespace

TEST_CASE(
    "copies: a replica is filled in pieces, through crashes [INV-STORE-7]",
    "[actor][entity]") {
  for (auto seed : troupe::test::seeds_of(60, 10)) {
    INFO(troupe::test::replay_of(seed));
    troupe::raft::random_engine random{seed};
    probed_cluster c{{1}, without_cache(seed)};
    auto node = (c.probes.owner(0).value() + 1) % 3;
    auto& disk = machine_of(c, node).disk;
    bool is_repair = seed % 2 == 0;
    if (!is_repair)
      c.crash(node);
    step_heavy_keys(c, 1);
    checkpoint_all(c);
    c.run_for(1s);
    if (is_repair) {
      disk.entity_store().corrupt("", "\xff");
      disk.entity_store().scrub(0);
    } else {
      c.start(node);
    }
    c.run_until([&] { return !disk.loading().empty(); });
    if (auto victim = random.below(4); victim < 3) {
      c.crash(victim);
      c.start(victim);
    }
    step_heavy_keys(c, 2);
    c.run_for(30s);
    serve_from(c, node);
    check_heavy_keys(c, {1, 2});
    c.run_until([&] { return disk.loading().empty() && !disk.is_repairing(); });
  }
}

TEST_CASE("split: growth survives the permanent loss of any node at any step",
          "[actor][entity]") {
  for (auto seed : troupe::test::seeds_of(200, 40)) {
    INFO(troupe::test::replay_of(seed));
    troupe::raft::random_engine random{seed};
    probed_cluster c{{1}, without_cache(seed)};
    ledger calls;
    auto issue = [&] {
      auto& entry = calls.draw(random);
      c.call<recorder>(entry.key, entry.request).then([&entry](auto result) {
        entry.result = std::move(result);
      });
    };
    c.probes.grow_to(3);
    for (auto seen = c.events().size() + 1 + random.below(12);
         c.events().size() < seen && c.probes.is_growing(); c.run_for(1ms))
      if (random.below(20) == 0)
        issue();
    c.run_for(1us * random.below(random.below(2) == 0 ? 5'000 : 150'000));
    c.crash(random.below(3));
    c.run_until([&] { return !c.probes.is_growing() && calls.is_answered(); });
    c.read("k0");
    c.run_for(6s); // for the timers
    std::map<std::string, Record> records;
    for (unsigned i = 0; i < ledger::keys; ++i)
      records[ledger::key_of(i)] = c.read(ledger::key_of(i));
    calls.audit(records);
  }
}

TEST_CASE("a new partition survives the loss of its first node [INV-KEEP-18]",
          "[actor][entity]") {
  troupe::testing::cluster c{3};
  c.settle();
  auto probes = c.host<recorder>({1});
  c.run_until([&] { return probes.owner(0).has_value(); });
  c.run_for(1ms
            * GENERATE(0, 10, 20, 40, 80)); // it runs before it has replicas
  c.crash(probes.owner(0).value());
  CHECK(c.call<recorder>("k", step(1)).get());
}

TEST_CASE("a partition that has served on one disk waits for it [INV-KEEP-18]",
          "[actor][entity]") {
  troupe::testing::cluster c{3, {.nodes = {{}, {.weight = 0}, {.weight = 0}}}};
  c.settle();
  c.host<recorder>({1});
  REQUIRE(c.call<recorder>("k", step(1)).get());
  c.crash(0);
  c.run_for(10s);
  c.start(0);
  CHECK(c.call<recorder>("k", Read{}).get()->steps_size() == 1);
}

} // namespace probe
