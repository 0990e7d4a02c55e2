#include <troupe/actors/member/entity_service.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

/// Records the number of steps in each state; -1 if none is stored.
struct step_watcher {
  step_watcher(probed_cluster& c, std::size_t node, const std::string& key) {
    watch = machine_of(c, node).running->actors().entities()->watch(
        troupe::entities::typed_api<recorder>::type(), key, [this](auto state) {
          Record record;
          REQUIRE(record.ParseFromString(state->bytes));
          seen.push_back(state->stored ? record.steps_size() : -1);
          if (is_fast)
            watch->resume();
        });
    c.run_for(10ms);
  }

  std::unique_ptr<troupe::entities::key_watch> watch;
  std::vector<int> seen;
  bool is_fast = true;
};

} // namespace

TEST_CASE("watch: a state is shown only after its commit", "[actor][entity]") {
  probed_cluster c;
  step_watcher watcher{c, 0, "alice"};
  for (std::size_t node = 0; node < c.size(); ++node)
    c.slow_disk(node, 200ms);
  CHECK(c.tell<recorder>("alice", step(1)) == errc::none);
  c.run_for(150ms);
  CHECK(watcher.seen == std::vector{-1});
  c.run_for(1s);
  CHECK(watcher.seen == std::vector{-1, 1});
}

TEST_CASE("watch: a slow watcher skips to the latest state",
          "[actor][entity]") {
  probed_cluster c;
  step_watcher fast{c, 0, "alice"}, slow{c, 0, "alice"};
  slow.is_fast = false;
  for (int i = 1; i <= 4; ++i) {
    CHECK(c.ask("alice", step(i)));
    c.run_for(10ms);
  }
  slow.watch->resume();
  c.run_for(10ms);
  CHECK(c.erase<recorder>("alice").get());
  c.run_for(10ms);
  CHECK(fast.seen == std::vector{-1, 1, 2, 3, 4, -1});
  CHECK(slow.seen == std::vector{-1, 1, 4});
}

TEST_CASE("watch: it delays no move, and survives a crash", "[actor][entity]") {
  probed_cluster c;
  auto p = c.probes.partition_of("alice");
  auto first = c.probes.owner(p).value();
  step_watcher watcher{c, (first + 2) % 3, "alice"};
  auto began = c.now();
  c.probes.move(p, (first + 1) % 3);
  CHECK(c.ask("alice", step(1)));
  c.run_until([&] { return c.probes.owner(p) == (first + 1) % 3; });
  CHECK(c.now() - began < 1s);
  c.run_for(1s);
  c.crash((first + 1) % 3);
  c.settle();
  CHECK(c.ask("alice", step(2)));
  c.run_for(1s);
  CHECK(watcher.seen == std::vector{-1, 1, 2});
}

} // namespace probe
