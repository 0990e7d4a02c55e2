// The whole stack under random faults: real partitions, replication, moves and
// splits.
#include <test/sim/seeds.hpp>

#include "fixture.hpp"

namespace probe {

static void issue_calls(probed_cluster& c, ledger& calls,
                        troupe::raft::random_engine& random) {
  for (int i = 0; i < 6; ++i) {
    if (auto node = random.below(c.size()); c.running(node)) {
      auto& entry = calls.draw(random);
      c.via(node).call<recorder>(entry.key, entry.request).then([&](auto x) {
        entry.result = std::move(x);
      });
    }
    c.run_for(1us * random.below(1500));
  }
}

static void await_empty_inboxes(probed_cluster& c) {
  for (unsigned i = 0; i < ledger::keys; ++i)
    for (int waited = 0; c.inspect<recorder>(ledger::key_of(i)).parked_count();
         c.run_for(1s))
      REQUIRE(++waited < 70);
}

/// Makes one record unreadable, or all of them.
static void damage_store(troupe::storage::memory_store& store,
                         troupe::raft::random_engine& random) {
  std::vector<std::string> keys;
  store.scan("", "\xff", [&](auto key, auto) {
    keys.emplace_back(key);
    return true;
  });
  if (keys.empty() || random.below(3) == 0)
    return store.corrupt("", "\xff");
  auto& key = keys[random.below(keys.size())];
  store.corrupt(key, key);
}

TEST_CASE("entities: everything takes effect once in a cluster with faults",
          "[actor][entity]") {
  for (auto seed : troupe::test::slow_seeds_of(150, 50)) {
    INFO(troupe::test::replay_of(seed));
    troupe::raft::random_engine random{seed};
    bool durable = seed % 5 != 0; // otherwise all changes are planned
    ledger calls;
    probed_cluster c{{.partitions = 3,
                      .durability = durable ? troupe::durability::replicated
                                            : troupe::durability::none},
                     seed % 2 == 0
                         ? without_cache(seed)
                         : troupe::testing::cluster_options{.seed = seed}};
    std::uint32_t target = 3;
    for (int round = 0; round < 4; ++round) {
      if (seed % 3 != 0) { // the fault meets some step of a split
        c.probes.grow_to(target += 2);
        c.run_for(1us * random.below(round % 2 == 0 ? 30'000 : 400'000));
      }
      issue_calls(c, calls, random);
      auto node = random.below(c.size());
      auto meanwhile = [&] {
        issue_calls(c, calls, random);
        c.run_for(1ms * random.below(2500));
        if (durable && random.below(2) == 0)
          checkpoint_all(c);
        issue_calls(c, calls, random);
      };
      switch (random.below(durable ? 12 : 3)) {
      case 0:
        c.drain(node);
        meanwhile();
        c.undrain(node);
        break;
      case 1:
        c.restart(node);
        break;
      case 2: {
        broken_handlers broken;
        meanwhile();
        break;
      }
      case 3:
        c.crash(node);
        meanwhile();
        c.start(node);
        break;
      case 4:
        c.isolate(node);
        meanwhile();
        c.heal();
        break;
      case 5:
        c.fill_disk(node);
        meanwhile();
        c.fill_disk(node, false);
        break;
      case 6:
        damage_store(machine_of(c, node).disk.entity_store(), random);
        meanwhile();
        machine_of(c, node).disk.entity_store().scrub(0);
        c.run_for(200ms);
        if (random.below(3) == 0) { // during the repair
          c.crash(node);
          c.start(node);
        }
        meanwhile();
        c.run_until([&disk = machine_of(c, node).disk] {
          return disk.entity_store().predecessors().empty();
        });
        break;
      case 7:
        c.add_node();
        meanwhile();
        break;
      case 8:
      case 9: { // of one node, a majority or all, while replies are lost
        await_empty_inboxes(c); // a parked timer would look early
        auto error = random.below(2) == 0 ? 49h : -49h;
        for (auto count = 1 + random.below(c.size()); count > 0; --count)
          set_clock_error(c, (node + count) % c.size(), error);
        c.isolate(random.below(c.size()));
        meanwhile();
        for (std::size_t i = 0; i < c.size(); ++i)
          set_clock_error(c, i, 0h);
        c.heal();
        break;
      }
      case 10:
        machine_of(c, node).disk.entity_store().has_failed = true;
        meanwhile();
        break;
      default:
        c.crash_all();
      }
      c.settle();
    }
    c.run_until([&] { return calls.is_answered() && !c.probes.is_growing(); });
    // A store that has failed twice is reopened late, and messages wait for it.
    for (std::size_t node = 0; node < c.size(); ++node)
      c.run_until([&disk = machine_of(c, node).disk] {
        return !disk.entity_store().has_failed;
      });
    c.advance_clock(49h); // for timers that were set in the false future
    c.run_for(4s);
    await_empty_inboxes(c);
    c.run_for(2s);
    std::map<std::string, Record> records;
    for (unsigned i = 0; i < ledger::keys; ++i)
      records[ledger::key_of(i)] = c.read(ledger::key_of(i));
    calls.audit(records);
    // No move, split or crash may leave a remainder in a gauge.
    for (std::size_t node = 0; node < c.size(); ++node)
      if (auto& process = machine_of(c, node).running)
        c.run_until([&meter = meter_of(process->plane(), recorder::name)] {
          return meter.enqueued == meter.finished && meter.held == 0
                 && meter.outbox_messages == 0 && meter.parked_messages == 0;
        });
  }
}

} // namespace probe
