// Planned moves of durable partitions: the next owner has a copy before.
#include "accounts.hpp"

#include <algorithm>
#include <memory>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// Partitions of so many MiB each, whose hooks are counted.
struct heavy_region {
  struct calls {
    int saves = 0;
    int loads = 0;
  };

  heavy_region(cluster& in, std::uint32_t partitions, bool standby,
               std::size_t mib = 4)
      : c(in),
        bank(c.spawn_region(
            "bank",
            [to = called, mib](stateful_partition<accounts>* self) {
              auto out = account(self);
              self->on_save([=] {
                ++to->saves;
                auto text = std::to_string(self->state.money["k"]);
                text.resize(mib << 20, ' ');
                return text;
              });
              self->on_load([=](std::string_view saved) {
                ++to->loads;
                self->state.money["k"] = std::stoi(std::string{saved});
              });
              return out;
            },
            {.partitions = partitions,
             .durability = durability::replicated,
             .standby = standby})) {
    c.settle();
    auto large = add(1);
    large.set_blob(std::string(100'000, 'x')); // is worth a state
    for (partition_id p = 0; p < partitions; ++p) {
      bank.ask<Total>(0, to_partition{p, "k"}, large);
      bank.ask<Total>(0, to_partition{p, "k"}, add(1));
    }
    c.run_for(2s);
    *called = {};
  }

  std::int64_t has(std::size_t node, partition_id p) const {
    return bank.ask<Total>(node, to_partition{p, "k"}, Total{}).value();
  }
  bool keeps(std::size_t node, partition_id p) const {
    return std::ranges::count(bank.keepers(p), node) == 1;
  }
  /// A node that neither owns the partition nor, or but, keeps it.
  std::size_t other(partition_id p, bool keeper) const {
    std::size_t out = 0;
    while (bank.owner(p) == out || keeps(out, p) != keeper)
      ++out;
    return out;
  }

  cluster& c;
  std::shared_ptr<calls> called = std::make_shared<calls>();
  testing::region bank;
};

std::ptrdiff_t count_of(const cluster& c, proto::EventKind kind) {
  return std::ranges::count(c.events(), kind, &event::kind);
}

// A state of 4 MiB would be on its way for hundreds of milliseconds.
testing::cluster_options narrow_links() {
  testing::cluster_options out;
  out.checks_replay = false; // the calls of hooks are counted
  out.settings.state_window_bytes = out.settings.state_piece_bytes = 4096;
  return out;
}

} // namespace

TEST_CASE("durable moves: no state travels, and a standby loads before the "
          "pause [INV-KEEP-11]",
          "[actor][durable][moves]") {
  bool standby = GENERATE(false, true);
  bool keeper = GENERATE(false, true);
  CAPTURE(standby, keeper);
  auto options = narrow_links();
  // A commit that overtakes its entry is said again with the next heartbeat.
  options.delay_min = options.delay_max;
  cluster c{4, options};
  heavy_region r{c, 1, standby};
  auto to = r.other(0, keeper);
  r.bank.move(0, to);
  CHECK(r.keeps(to, 0));
  auto paused = c.now();
  auto loads = r.called->loads;
  c.run_until([&] { return r.bank.owner(0) == to; });
  if (standby) // the old owner will have one, too
    loads = r.called->loads;
  c.run_until([&] { return r.bank.stage(0) == stage::running; });
  CHECK(c.now() - paused < 50ms);
  CHECK(r.called->loads - loads == (standby ? 0 : 1));
  CHECK(r.called->saves == 0);
  CHECK(r.has(0, 0) == 2);
  c.run_for(1s);
  CHECK(r.bank.keepers(0).size() == 3);
  CHECK(count_of(c, proto::EVENT_KIND_PARTITION_FAILED) == 0);
}

TEST_CASE("durable moves: nodes that join or are drained copy first",
          "[actor][durable][moves]") {
  cluster c{3, narrow_links()};
  heavy_region r{c, 8, false};
  auto fresh = c.add_node();
  c.settle();
  c.add_node();
  c.settle();
  c.stop(0);
  c.settle();
  c.run_for(1s);
  std::size_t moves = 0;
  for (auto& one : c.events())
    if (one.kind() == proto::EVENT_KIND_PARTITION_STARTED && one.partition() < 8
        && moves++ >= 8)
      CHECK(one.move_us() < 50'000);
  CHECK(moves >= 8 + 4);
  CHECK(r.called->saves == 0);
  for (partition_id p = 0; p < 8; ++p) {
    CHECK(r.has(fresh, p) == 2);
    CHECK(r.bank.keepers(p).size() == 3);
  }
}

TEST_CASE("durable moves: a keeper that is lost during the pause is not waited "
          "for",
          "[actor][durable][moves]") {
  cluster c{3};
  heavy_region r{c, 1, false};
  auto from = *r.bank.owner(0);
  auto to = *c.leader() != from ? *c.leader() : (from + 1) % 3;
  c.crash(3 - from - to);
  auto answer = r.bank.request(from, to_partition{0, "k"}, add(1));
  r.bank.move(0, to);
  CHECK_FALSE(answer.ready());
  c.run_until([&] { return r.bank.owner(0) == to; }, 1s);
  CHECK(answer.get<Total>().value() == 3);
  CHECK(r.has(to, 0) == 3);
}

TEST_CASE("durable moves: a node that gets no copy in time gets the state",
          "[actor][durable][moves]") {
  cluster c{5};
  heavy_region r{c, 1, false, 48};
  auto from = *r.bank.owner(0);
  auto to = r.other(0, false);
  if (c.leader() == from || c.leader() == to) { // both must hear it
    auto old = *c.leader();
    c.restart(old);
    c.settle();
    c.run_for(2s);
  }
  REQUIRE((c.leader() != from && c.leader() != to && !r.keeps(to, 0)));
  c.slow_disk(to, 300ms); // for each three MiB
  r.bank.move(0, to);
  CHECK_FALSE(r.keeps(to, 0));
  CHECK(r.bank.stage(0) != stage::running);
  c.slow_disk(to, 0s);
  c.run_until(
      [&] {
        return r.bank.owner(0) == to && r.bank.stage(0) == stage::running;
      },
      10s);
  CHECK(r.has(to, 0) == 2);
  CHECK(count_of(c, proto::EVENT_KIND_PARTITION_FAILED) == 0);
}

TEST_CASE("durable moves: a copy that takes long, and goes on, is waited for",
          "[actor][durable][moves]") {
  testing::cluster_options options;
  options.settings.stop_deadline = options.settings.move_step = 1s;
  cluster c{1, options};
  heavy_region r{c, 1, false, 48};
  auto to = c.add_node();
  c.slow_disk(to, 200ms); // for each three MiB
  c.run_until([&] { return c.leader() && c.size() == 2; });
  c.run_for(1s);
  c.drain(0);
  c.run_until([&] { return r.bank.stage(0) != stage::running; }, 60s);
  CHECK(r.keeps(to, 0));
}

TEST_CASE("durable moves: what before_stop records is kept",
          "[actor][durable][moves]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        self->before_stop([=] { self->persist("stops", add(1)); });
        return account(self);
      },
      {.partitions = 3, .durability = durability::replicated});
  c.settle();
  c.run_for(1s);
  auto from = (*c.leader() + 1) % 3;
  auto to = (from + 1) % 3;
  partition_id p = 0;
  while (bank.owner(p) != from)
    ++p;
  for (auto next : {to, from}) { // the link is then known to work
    bank.move(p, next);
    c.run_until([&] {
      return bank.owner(p) == next && bank.stage(p) == stage::running;
    });
  }
  c.cut(from, to); // the map is faster than the event
  bank.move(p, to);
  c.run_for(100ms);
  c.heal();
  c.run_until([&] { return bank.owner(p) == to; }, 100ms);
  CHECK(bank.ask<Total>(to, to_partition{p, "stops"}, Total{}).value() == 3);
}

TEST_CASE("durable: a learner that its owner does not reach makes room for "
          "another",
          "[actor][durable][keepers]") {
  cluster c{5};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 5, .durability = durability::replicated});
  c.settle();
  c.run_for(1s);
  auto leader = *c.leader();
  auto keeps = [&](std::size_t node, partition_id p) {
    return std::ranges::count(bank.keepers(p), node) == 1;
  };
  partition_id p = 0; // both nodes that are cut off from each other hear it
  while (bank.owner(p) == leader || !keeps(leader, p))
    ++p;
  auto owner = *bank.owner(p);
  std::vector<std::size_t> others;
  std::size_t third = 0;
  for (std::size_t node = 0; node < 5; ++node)
    if (!keeps(node, p))
      others.push_back(node);
    else if (node != owner && node != leader)
      third = node;
  auto unreached = GENERATE(0u, 1u); // one of them is the leader's first choice
  c.cut(owner, others.at(unreached));
  c.crash(third);
  CHECK(bank.ask<Total>(owner, to_partition{p, "k"}, add(1)).value() == 1);
  c.run_until([&] { return keeps(others.at(1 - unreached), p); }, 6s);
}

TEST_CASE("a node at which nothing starts gets a partition now and then",
          "[actor][durable][moves]") {
  cluster c{2};
  bool mended = false;
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        self->on_start([&, self](epoch) {
          if (!mended && c.size() > 2 && &self->home_system() == &c.system(2))
            throw std::runtime_error{"a file is missing here"};
        });
        return account(self);
      },
      {.partitions = 6,
       .durability = GENERATE(durability::none, durability::replicated)});
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  c.add_node();
  c.run_for(30s);
  auto failed = std::ranges::count(
      c.events(), proto::EVENT_KIND_PARTITION_FAILED, &event::kind);
  CHECK(failed >= 2);
  CHECK(failed <= 10);
  for (partition_id p = 0; p < 6; ++p) // none is in quarantine
    CHECK(bank.request(0, to_partition{p, "k"}, Total{}).ok());
  mended = true;
  c.run_until([&] {
    for (partition_id p = 0; p < 6; ++p)
      if (bank.owner(p) == 2 && bank.stage(p) == stage::running)
        return true;
    return false;
  });
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("durable: after a move that a full disk has stopped, on_start is "
          "called until it returns",
          "[actor][durable][moves]") {
  cluster c{3};
  std::vector<troupe::epoch> starts;
  key_weights polled;
  auto bank =
      c.spawn_region("bank",
                     [&](stateful_partition<accounts>* self) {
                       self->on_keys([&](const key_changes& now) {
                         polled.insert(now.added.begin(), now.added.end());
                       });
                       self->before_stop([&, self] {
                         polled.clear();
                         auto too_large = add(1); // for what is reserved
                         too_large.set_blob(std::string(5000, 'x'));
                         self->persist("stops", too_large);
                       });
                       self->on_start([&, self](troupe::epoch at) {
                         self->persist("starts", add(1));
                         starts.push_back(at);
                       });
                       return account(self);
                     },
                     {.partitions = 1, .durability = durability::replicated});
  for (std::size_t node = 0; node < c.size(); ++node)
    bank.set_keys(node, {{"boiler", 1}});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  auto first = bank.epoch(0);
  c.fill_disk(owner);
  bank.move(0, (owner + 1) % 3);
  c.run_until([&] {
    return bank.epoch(0) != first && bank.stage(0) == stage::running;
  });
  REQUIRE(bank.owner(0) == owner);
  c.fill_disk(owner, false);
  c.run_for(5s);
  CHECK(starts == std::vector{first, bank.epoch(0)});
  CHECK(polled.contains("boiler"));
}
