// What hooks record and wait for while their partition moves.
#include "one_partition.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

// Of a region that answers nothing.
caf::actor mute_router(cluster& c) {
  auto mute =
      c.spawn_region("mute",
                     [](partition* self) {
                       return caf::behavior{[=](const std::string&, bool) {
                         self->make_response_promise();
                         return caf::delegated<bool>{};
                       }};
                     },
                     {.partitions = 1});
  c.settle();
  return mute.router(0);
}

} // namespace

TEST_CASE(
    "hooks: one that moves while it starts waits for what it has recorded",
    "[actor][durable][hooks]") {
  cluster c{3};
  bool first = true, recorded = false, kept = false;
  auto bank = c.spawn_region(
      "bank",
      [&, mute = mute_router(c)](bank_partition* self) {
        auto record = [&, self, mute](const caf::error&) {
          self->persist("alice", add(1));
          recorded = true;
          self->when_kept([&] { kept = true; });
          self->request(mute, 60min, std::string{"x"}, true).await([](bool) {});
        };
        self->on_start([&, self, mute, record](epoch) {
          if (std::exchange(first, false))
            self->request(mute, 5s, std::string{"x"}, true)
                .await([](bool) {}, record);
        });
        return account(self);
      },
      only_one());
  c.run_until([&] { return bank.keepers(0).size() == 3; });
  auto next = (*bank.owner(0) + 1) % 3, slow = (next + 1) % 3;
  if (slow == c.leader())
    std::swap(next, slow);
  c.slow_disk(slow, 200ms);
  c.run_until([&] { return recorded; });
  bank.move(0, next);
  c.run_until([&] { return bank.owner(0) == next; });
  CHECK(kept);
}

TEST_CASE("hooks: on_keys waits for on_start after a move was rolled back too",
          "[actor][durable][hooks]") {
  cluster c{2};
  std::vector<std::string> log;
  bool stuck = true;
  auto bank = c.spawn_region(
      "bank",
      [&, mute = mute_router(c)](bank_partition* self) {
        self->on_start([&, self, mute](epoch) {
          self->request(mute, 1s, std::string{"x"}, true)
              .await([](bool) {},
                     [&](const caf::error&) { log.emplace_back("started"); });
        });
        self->on_keys([&](const key_changes&) { log.emplace_back("keys"); });
        self->before_stop([&] {
          if (stuck)
            throw std::runtime_error{"not now"};
        });
        return account(self);
      },
      only_one());
  for (std::size_t node : {0, 1})
    bank.set_keys(node, {{"a", 1}});
  c.run_until([&] { return log.size() == 2; });
  bank.move(0, 1 - *bank.owner(0));
  c.run_until([&] { return log.size() == 4; }, 10min);
  stuck = false;
  CHECK(log == std::vector<std::string>{"started", "keys", "started", "keys"});
}

TEST_CASE("hooks: an actor that records without end moves at once",
          "[actor][durable][hooks]") {
  cluster c{3};
  bool by_callback = GENERATE(false, true);
  auto bank = c.spawn_region(
      "bank",
      [=](bank_partition* self) {
        account(self);
        struct step {
          void operator()() const {
            self->persist("steps", add(1));
            if (by_callback)
              self->when_kept(*this);
            else
              self->delayed_send(self, 100us, 0);
          }
          bank_partition* self;
          bool by_callback;
        } next{self, by_callback};
        self->on_start([=](epoch) { next(); });
        return caf::behavior{[=](int) { next(); }};
      },
      only_one());
  c.run_until([&] { return bank.keepers(0).size() == 3; });
  CHECK_NOTHROW(move_on(c, bank));
}

TEST_CASE("hooks: when_kept is called though a move comes between",
          "[actor][durable][hooks]") {
  cluster c{3};
  int asked = 0, called = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        self->before_stop([&, self] {
          ++asked;
          self->when_kept([&] { ++called; });
        });
        return account(self);
      },
      only_one());
  c.settle();
  c.run_for(2s);
  move_on(c, bank);
  CHECK(asked > 0);
  CHECK(called == asked);
}

TEST_CASE("hooks: before_stop does not keep a partition on a full disk",
          "[actor][durable][hooks]") {
  cluster c{4};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        self->before_stop([=] { self->persist("alice", add(1)); });
        return account(self);
      },
      only_one());
  c.settle();
  auto before = ask(bank, 0, "alice");
  auto full = *bank.owner(0);
  c.fill_disk(full);
  bank.move(0, (full + 1) % 4);
  c.run_for(2s);
  CHECK(bank.owner(0) == (full + 1) % 4);
  CHECK(ask(bank, 0, "alice") == before + 1);
}
