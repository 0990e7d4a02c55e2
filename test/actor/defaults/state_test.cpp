// The durable class, and the actors that are refused because they would lose
// their state.
#include "alarms.hpp"

#include <unordered_map>

using namespace alarms;

namespace {

std::int64_t total(cluster& c, key_type key = "k") {
  return c.ask<counter>(key, Read{}).get()->value();
}

/// The text of the exception that refuses this actor; empty if it runs.
template <class Actor>
std::string refusal_of(const troupe::region_options& options) try {
  cluster c{3};
  c.spawn_region<Actor>(options);
  c.settle();
  c.ask<counter>("k", add(1)).get().value();
  return {};
} catch (const std::logic_error& error) {
  return error.what();
}

struct ledger {
  std::unordered_map<std::string, std::int64_t> sums;

  std::int64_t& apply(key_type key, const Add& m) {
    return sums[key] += m.by();
  }
  void apply(const Reset&) { sums.clear(); }
  Sums save() const {
    Sums out;
    out.mutable_by_key()->insert(sums.begin(), sums.end());
    return out;
  }
  void load(const Sums& from) {
    sums = {from.by_key().begin(), from.by_key().end()};
  }
};

struct class_counter : troupe::durable_partition<counter, ledger> {
  using durable_partition::durable_partition;

  Sum on(key_type key, const Add& m) {
    static_assert(
        std::is_same_v<decltype(persist(key, m)), const std::int64_t&>);
    return sum(persist(key, m));
  }
  Sum on(key_type key, const Read&) const { return sum(state.save(), key); }
};

struct hook_counter : troupe::typed_partition<counter, Sums> {
  hook_counter(caf::actor_config& cfg, troupe::partition_context context,
               bool cheats = false)
      : typed_partition(cfg, std::move(context)), cheats(cheats) {
    on_event([this](key_type key, const Add& m) {
      (*state.mutable_by_key())[key] += m.by();
    });
    on_event([this](key_type, const Reset&) { state.Clear(); });
  }
  Sum on(key_type key, const Add& m) {
    if (cheats)
      ++(*state.mutable_by_key())["calls"];
    m.by() == 0 ? persist(key, Reset{}) : persist(key, m);
    return sum(state, key);
  }
  Sum on(key_type key, const Read&) const { return sum(state, key); }

  bool cheats;
};

struct map_counter
    : troupe::typed_partition<counter, std::map<std::string, int>> {
  using typed_partition::typed_partition;

  Sum on(key_type key, const Add&) { return sum(++state[key]); }
  Sum on(key_type key, const Read&) { return sum(state[key]); }
};

/// Only its hooks show that it has a state.
struct member_counter : troupe::typed_partition<counter> {
  using typed_partition::typed_partition;

  caf::behavior make_behavior() override {
    on_save([this] { return std::to_string(value); });
    on_load([this](std::string_view x) { value = std::stoi(std::string{x}); });
    return {};
  }
  Sum on(key_type, const Add&) { return sum(++value); }
  Sum on(key_type, const Read&) const { return sum(value); }

  int value = 0;
};

struct stateless_counter : troupe::typed_partition<counter> {
  using typed_partition::typed_partition;

  Sum on(key_type, const Add&) const { return {}; }
  Sum on(key_type, const Read&) const { return {}; }
};

struct timed_counter : stateless_counter {
  using stateless_counter::on;
  using stateless_counter::stateless_counter;

  Sum on(key_type key, const Add&) {
    set_timer(key, "later", 1s, Read{});
    return {};
  }
};

template <class Actor>
void check_survives() {
  cluster c{3, {.saves_at_once = GENERATE(false, true)}};
  auto region = c.spawn_region<Actor>({.partitions = 1});
  c.settle();
  for (int n = 1; n <= 20; ++n)
    REQUIRE(c.ask<counter>("k" + std::to_string(n % 4), add(5)).get()->value()
            == (n + 3) / 4 * 5);
  move_on(c, region);
  CHECK(total(c, "k1") == 25);
  crash_owner(c, region);
  CHECK(total(c, "k1") == 25);
  region.verify_replay();
}

} // namespace

TEST_CASE("durable class: a protobuf state survives moves and crashes",
          "[actor][defaults]") {
  check_survives<durable_counter>();
}

TEST_CASE("durable class: so does a class with apply, save and load",
          "[actor][defaults]") {
  check_survives<class_counter>();
}

TEST_CASE(
    "durable class: it opens the data of the hooks, with an event that it "
    "no longer persists",
    "[actor][defaults]") {
  cluster c{3, {.saves_at_once = GENERATE(false, true)}};
  auto region = c.spawn_region<hook_counter>(durable);
  c.settle();
  for (int by : {7, 0, 3})
    c.ask<counter>("k", add(by)).get().value();
  c.spawn_region<class_counter>({.partitions = 1});
  move_on(c, region);
  CHECK(total(c) == 3);
}

TEST_CASE("durable class: persist refuses a field of a later release",
          "[actor][defaults]") {
  cluster c{3};
  auto region = c.spawn_region<durable_counter>({.partitions = 1});
  c.settle();
  auto epoch = region.epoch(0);
  auto later = add(1);
  later.GetReflection()->MutableUnknownFields(&later)->AddVarint(9, 1);
  auto refused = c.ask<counter>("k", later).get();
  CHECK(refused.code() == errc::conflict);
  CHECK_THAT(refused.why(), has_text("alarms.Add"));
  CHECK(total(c) == 0);
  CHECK(region.epoch(0) == epoch);
}

TEST_CASE("state: a new region with a state or timers needs a durability",
          "[actor][defaults]") {
  constexpr auto line = ".durability = troupe::durability::none";
  CHECK_THAT(refusal_of<plain_counter>({}), has_text(line));
  CHECK_THAT(refusal_of<member_counter>({}), has_text(line));
  CHECK_THAT(refusal_of<timed_counter>({}), has_text(line));
  CHECK(refusal_of<plain_counter>(in_memory) == "");
  CHECK(refusal_of<member_counter>(in_memory) == "");
  CHECK(refusal_of<timed_counter>(durable) == "");
  CHECK(refusal_of<stateless_counter>({}) == "");
}

TEST_CASE("state: a region that exists keeps its setting",
          "[actor][defaults]") {
  cluster c{3};
  auto region = c.spawn_region<plain_counter>(in_memory);
  c.settle();
  c.ask<counter>("k", add(4)).get().value();
  c.spawn_region<plain_counter>({.partitions = 1});
  move_on(c, region);
  CHECK(total(c) == 4);
}

TEST_CASE("state: a region without a durability cannot gain a state",
          "[actor][defaults]") {
  cluster c{3};
  auto region = c.spawn_region<stateless_counter>({.partitions = 1});
  c.settle();
  c.spawn_region<plain_counter>({.partitions = 1});
  CHECK_THROWS_WITH(move_on(c, region),
                    Catch::Matchers::Predicate<std::string>([](auto& text) {
                      return text.contains("has no durability");
                    }));
}

TEST_CASE("state: an actor that could not keep its state is refused",
          "[actor][defaults]") {
  CHECK_THAT(refusal_of<plain_counter>(durable), has_text("has no events"));
  CHECK_THAT(refusal_of<map_counter>(in_memory), has_text("cannot be saved"));
  CHECK_THAT(refusal_of<durable_counter>(in_memory),
             has_text("a durable region"));
  CHECK(refusal_of<map_counter>({.disposable = true}) == "");
}

TEST_CASE("state: the simulator finds a change outside on_event at once",
          "[actor][defaults]") {
  bool checks = GENERATE(true, false);
  cluster c{3, {.checks_replay = checks}};
  c.spawn_region<hook_counter>(durable, true);
  c.settle();
  auto change = [&] { c.ask<counter>("k", add(1)).get().value(); };
  if (checks)
    CHECK_THROWS_AS(change(), troupe::testing::replay_mismatch);
  else
    CHECK_NOTHROW(change());
}

TEST_CASE("state: a node without a quorum saves, and resumes when it returns",
          "[actor][defaults]") {
  auto how = GENERATE(troupe::node::stop_kind::drain,
                      troupe::node::stop_kind::restart);
  cluster c{3};
  auto region = c.spawn_region<plain_counter>(in_memory);
  c.settle();
  c.ask<counter>("k", add(9)).get().value();
  auto owner = region.owner(0u).value();
  c.crash((owner + 1) % 3);
  c.crash((owner + 2) % 3);
  c.run_for(10s);
  c.stop(owner, how);
  c.run_for(2min);
  for (std::size_t n = 0; n < 3; ++n)
    c.start((owner + n) % 3);
  c.settle();
  CHECK(total(c) == 9);
}

TEST_CASE("state: a saved state waits beyond restart_grace for its only host",
          "[actor][defaults]") {
  cluster c{3, {.nodes = {{.roles = {"counts"}}}}};
  auto options = in_memory;
  options.roles = {"counts"};
  c.spawn_region<plain_counter>(options);
  c.settle();
  c.ask<counter>("k", add(9)).get().value();
  c.restart(0, 2min);
  c.settle();
  CHECK(total(c) == 9);
}

TEST_CASE("state: the only voter drains to a node that has just started",
          "[actor][defaults]") {
  cluster c{1};
  auto region = c.spawn_region<plain_counter>(in_memory);
  c.settle();
  c.ask<counter>("k", add(9)).get().value();
  auto newcomer = c.add_node();
  c.stop(0);
  c.settle();
  CHECK(region.owner(0u) == newcomer);
  CHECK(total(c) == 9);
}

TEST_CASE("state: a promise in an untyped actor does not keep it after its end",
          "[actor][defaults]") {
  struct holder : troupe::partition {
    holder(caf::actor_config& cfg, troupe::partition_context context,
           std::weak_ptr<int>* last)
        : partition(cfg, std::move(context)) {
      *last = alive;
    }
    caf::behavior make_behavior() override {
      return {[this](key_type, int) { return held = make_response_promise(); },
              [this](key_type key, bool) { // so it is its own caller
                request(region("holder").router(), 1s, key, 1)
                    .then([](int) {}, [](const caf::error&) {});
              }};
    }
    std::shared_ptr<int> alive = std::make_shared<int>();
    caf::response_promise held;
  };
  std::weak_ptr<int> last;
  cluster c{3};
  auto region = c.spawn_region<holder>("holder", {.partitions = 1}, &last);
  c.settle();
  auto first = last;
  if (GENERATE(false, true))
    region.request(region.owner(0u).value(), "k", 1);
  else
    region.request(region.owner(0u).value(), "k", true);
  c.run_for(1s);
  move_on(c, region);
  c.run_for(10s);
  CHECK(first.expired());
}
