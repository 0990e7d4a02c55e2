// Suspended partitions, stops that cannot get a response, and the replay check.
#include "accounts.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

TEST_CASE("suspend: a partition refuses messages, and resumes with its state") {
  auto kind = GENERATE(durability::none, durability::replicated);
  testing::for_each_seed(1, 6, [&](std::uint64_t seed) {
    testing::cluster c{3, seed};
    auto bank =
        c.spawn_region("bank", account, {.partitions = 1, .durability = kind});
    bank.ask(0, "k", add(5));
    c.settle();
    auto owner = *bank.owner("k");
    if (seed % 2 == 0)
      bank.move("k", owner = (owner + 1) % 3);
    bank.suspend(0);
    if (seed % 3 > 0) {
      c.run_for(seed % 3 == 1 ? 1min : 0s);
      c.restart(owner);
      c.settle();
      CHECK(bank.stage(0) == stage::unassigned);
      CHECK(bank.request(owner, "k", add(1)).code() == errc::quarantined);
    }
    bank.resume(0);
    c.run_for(1s);
    CHECK(ask(bank, 1, "k") == 5);
  });
}

TEST_CASE(
    "restart: a promise that waits for a local partition does not delay it") {
  region_options one{.partitions = 1,
                     .durability =
                         GENERATE(durability::none, durability::replicated)};
  testing::cluster c{1};
  auto bank = c.spawn_region("bank", account, one);
  one.disposable = true;
  auto shop = c.spawn_region(
      "shop",
      [](stateful_partition<caf::response_promise>* self) -> caf::behavior {
        return {[=](const std::string&, const Add&) {
                  self->state = self->make_response_promise();
                  self->delayed_send(self, 300ms, caf::tick_atom::value);
                  return self->state;
                },
                [=](caf::tick_atom) {
                  self->request(self->region("bank").router(), caf::infinite,
                                std::string{"k"}, add(1))
                      .then(
                          [=](const Total& sum) { self->state.deliver(sum); });
                }};
      },
      one);
  c.settle();
  auto purchase = shop.request(0, "k", add(1));
  c.run_for(10ms);
  auto before = c.now();
  c.restart(0);
  CHECK(c.now() - before < 3s);
  CHECK(purchase.code() == errc::moved);
  CHECK(ask(bank, 0, "k") == 0);
}

TEST_CASE("verify_replay: finds a change outside on_event") {
  testing::cluster c{3, {.checks_replay = false}};
  auto sums = c.spawn_region(
      "sum",
      [](stateful_partition<Total>* self) -> caf::behavior {
        self->on_event([=](const std::string&, const Add& event) {
          self->state.set_value(self->state.value() + event.by_how_much());
        });
        self->on_save([=] { return pack_state(self->state); });
        self->on_load(
            [=](std::string_view bytes) { unpack_state(bytes, self->state); });
        return {[=](const std::string& key, const Add& x) {
                  self->persist(key, x);
                },
                [=](const std::string&, const Total& x) { self->state = x; }};
      },
      {.partitions = 2, .durability = durability::replicated});
  sums.ask(0, "k", add(5));
  CHECK_NOTHROW(sums.verify_replay());
  sums.ask(0, "k", total(7));
  CHECK_THROWS_AS(sums.verify_replay(), testing::replay_mismatch);
  std::string report;
  try {
    sums.verify_replay<Total>();
  } catch (const testing::replay_mismatch& error) {
    report = error.what();
  }
  CHECK(report.find("value: 7 -> 5") != std::string::npos);
}
