// Entities whose state is a C++ object, through the typed API.
#include "fixture.hpp"

#include <set>

#include <troupe/actors/entity/entity_runtime.hpp>

namespace probe {

namespace {

/// The ids of a ledger's steps, and some ballast.
struct tally {
  std::size_t apply(const Step& m) {
    ids.insert(m.id());
    ballast += m.ballast_bytes();
    if (m.ending() == Step::REJECT_IF_ODD)
      throw std::runtime_error{"half done"};
    return ids.size();
  }
  Record save() const {
    Record saved;
    saved.mutable_steps()->Add(ids.begin(), ids.end());
    saved.mutable_ballast()->resize(ballast);
    return saved;
  }
  void load(const Record& saved) {
    ids = {saved.steps().begin(), saved.steps().end()};
    ballast = saved.ballast().size();
    ++loads;
  }

  std::set<std::uint64_t> ids;
  std::size_t ballast = 0;
  static inline int loads = 0;
};

/// A later release has another event.
struct later_tally : tally {
  using tally::apply;
  void apply(const std::string& key, const Note& m) {
    ids.insert(m.id() + key.size());
  }
};

template <class State>
struct counter : troupe::entity<counter<State>, State> {
  static constexpr auto name = "counter";
  using api = troupe::messages<Step, Note, Read, Spread>;

  Record on(const Read&) const { return this->state().save(); }
  troupe::reply<Count> on(const Step& m) {
    if (m.erase())
      this->erase();
    Count count;
    try {
      count.set_steps(this->persist(m));
    } catch (const std::runtime_error&) { // as if it did not matter
      count.Clear();
    }
    if (m.ending() == Step::THROW)
      throw std::runtime_error{"a bug"};
    if (m.ending() == Step::REJECT)
      return troupe::reject{"no"};
    return count;
  }
  void on(const Note& m) {
    if constexpr (std::is_same_v<State, later_tally>)
      this->persist(m);
  }
  static troupe::task<void> on(troupe::context cx, Spread m) {
    auto both = co_await troupe::atomically(
        cx.call<counter>(cx.key(), step(m.step().id())),
        cx.call<counter>(m.keys(0), m.step()));
    both.value();
  }
};
using first_counter = counter<tally>;
using later_counter = counter<later_tally>;

struct plain_counter : troupe::entity<plain_counter, Record> {
  static constexpr auto name = "counter";
  using api = troupe::messages<Step, Read>;

  Record on(const Read&) const { return state(); }
  void on(const Step& m) {
    edit().add_steps(m.id());
    edit().mutable_ballast()->resize(m.ballast_bytes());
  }
};

Step step_with(std::uint64_t id, std::uint32_t ballast,
               Step::Ending ending = Step::COMMIT) {
  auto out = step(id);
  out.set_ballast_bytes(ballast);
  out.set_ending(ending);
  return out;
}

struct counting_cluster : troupe::testing::cluster {
  explicit counting_cluster(troupe::testing::cluster_options how = {})
      : cluster(3, std::move(how)) {}

  /// Restarts all nodes with this class.
  template <class E>
  auto deploy(const troupe::entity_options& options = {1}) {
    for (std::size_t node = 0; node < size(); ++node)
      crash(node);
    auto& all = *troupe::field<troupe::test::cluster_parts>(*this);
    all.preparations_.clear();
    all.regions_.clear();
    auto region = host<E>(options);
    for (std::size_t node = 0; node < size(); ++node)
      start(node);
    settle();
    return region;
  }

  auto send(const std::string& key, const auto& request) {
    return call<first_counter>(key, request).get();
  }
  ids read(const std::string& key) {
    return ids_in(send(key, Read{}).value().steps());
  }
  troupe::entities::object_report report() {
    run_for(3s);
    troupe::entities::object_report sum;
    for (std::size_t node = 0; node < size(); ++node) {
      auto backlog =
          machine_of(*this, node).running->actors().entities()->backlog();
      sum.unreadable.merge(backlog.regions["counter"].objects.unreadable);
      sum.degraded.merge(backlog.regions["counter"].objects.degraded);
    }
    return sum;
  }
};

} // namespace

TEST_CASE("objects: only a handler that commits changes its object",
          "[actor][entity]") {
  auto ballast = GENERATE(0U, 2000U, 900'000U);
  auto durability =
      GENERATE(troupe::durability::replicated, troupe::durability::none);
  CAPTURE(ballast);
  counting_cluster c;
  auto region = c.deploy<first_counter>({1, durability});
  CHECK(c.send("a", step_with(1, ballast))->steps() == 1);
  c.run_until_idle();
  CHECK(c.send("a", step_with(2, 0, Step::REJECT)).code() == errc::rejected);
  CHECK(c.send("a", step_with(3, 0, Step::THROW)).code()
        == errc::handler_failed);
  CHECK_THAT(
      std::string{c.send("a", step_with(4, 0, Step::REJECT_IF_ODD)).why()},
      has_text("an apply has thrown"));
  auto erasure = step_with(5, 0, Step::REJECT);
  erasure.set_erase(true);
  CHECK(c.send("a", erasure).code() == errc::rejected);
  CHECK(c.send("a", step(6))->steps() == 2);
  region.move(0U, (region.owner(0U).value() + 1) % 3);
  c.settle();
  CHECK(c.read("a") == ids{1, 6});
  erasure.set_ending(Step::COMMIT);
  CHECK(c.send("a", erasure)->steps() == 1);
  CHECK(c.read("a") == ids{5});
  c.run_until_idle();
  CHECK(c.inspect<first_counter>("a").object().snapshot_bytes() < 100);
}

TEST_CASE("objects: an aborted transaction changes nothing",
          "[actor][entity]") {
  counting_cluster c;
  c.deploy<first_counter>({2});
  c.send("a", step_with(1, GENERATE(0U, 200'000U))).value();
  Spread spread;
  spread.add_keys("b");
  *spread.mutable_step() = step_with(2, 0, Step::REJECT);
  CHECK(c.send("a", spread).code() == errc::rejected);
  *spread.mutable_step() = step(3);
  c.send("a", spread).value();
  for (int crashes = 0; crashes < 2; ++crashes) {
    CHECK(c.read("a") == ids{1, 3});
    CHECK(c.read("b") == ids{3});
    c.deploy<first_counter>({2});
  }
}

TEST_CASE("objects: they stay in memory while it suffices", "[actor][entity]") {
  troupe::testing::cluster_options options{.checks_replay = false};
  options.settings.entity_memory = 12u << 20; // for three of these
  counting_cluster c{options};
  c.deploy<first_counter>();
  auto loads_for = [&](int keys) {
    tally::loads = 0;
    for (int round = 0; round < 3; ++round)
      for (int key = 0; key < keys; ++key)
        CHECK(c.read(std::to_string(key)) == ids{1});
    return tally::loads;
  };
  for (int key = 0; key < 6; ++key)
    c.send(std::to_string(key), step_with(1, 200'000)).value();
  c.run_until_idle();
  CHECK(loads_for(3) == 3);
  CHECK(loads_for(3) == 0);
  CHECK(loads_for(6) == 15);
}

TEST_CASE("objects: a large one is served without any memory [INV-OBJECT-5]",
          "[actor][entity]") {
  counting_cluster c{without_cache()};
  c.deploy<first_counter>();
  c.send("a", step_with(1, 200'000)).value();
  c.run_until_idle();
  for (std::uint64_t id = 2; id < 10; ++id) {
    c.call<first_counter>("b", step(id)).then([](auto) {}); // a busy partition
    CHECK(c.send("a", step(id))->steps() == id);
  }
}

TEST_CASE("objects: frequent rebuilds are reported", "[actor][entity]") {
  counting_cluster c;
  c.deploy<first_counter>();
  c.send("a", step_with(1, 200'000)).value();
  for (int i = 0; i < 12; ++i)
    CHECK(c.send("a", step_with(2, 0, Step::REJECT)).code() == errc::rejected);
  CHECK(c.report().degraded.key == "a");
  c.run_for(1min);
  CHECK(c.report().degraded.count == 0);
}

TEST_CASE(
    "objects: an unknown event stops its key alone, unless it was renewed",
    "[actor][entity]") {
  auto ballast = GENERATE(2000U, 200'000U);
  counting_cluster c;
  c.deploy<later_counter>();
  for (const auto* key : {"a", "b"})
    c.send(key, step_with(1, ballast)).value();
  c.run_until_idle();
  Note note;
  note.set_id(10);
  c.send("a", note).value();

  c.deploy<first_counter>();
  auto failed = c.send("a", step(2));
  CHECK(failed.code() == errc::handler_failed);
  CHECK_THAT(std::string{failed.why()},
             has_text("no apply for the stored event probe.Note"));
  CHECK(c.send("b", step(2))->steps() == 2);
  CHECK(c.report().unreadable.key == "a");
  CHECK_THAT(std::string{c.inspect<first_counter>("a").object().remark()},
             has_text("probe.Note"));

  c.deploy<later_counter>();
  auto renew = [&] {
    return c.migrate<later_counter>("renewal", troupe::RenewSnapshot{}).get();
  };
  renew().value();
  c.run_until_idle();
  CHECK(renew()->is_complete);
  CHECK(renew()->entities == 2);
  c.deploy<first_counter>();
  CHECK(c.read("a") == ids{1, 11});
  CHECK(c.report().unreadable.count == 0);
}

TEST_CASE("objects: an event with an unknown field is refused",
          "[actor][entity]") {
  counting_cluster c;
  c.deploy<later_counter>();
  Note note;
  Note::GetReflection()->MutableUnknownFields(&note)->AddVarint(99, 1);
  CHECK(c.send("a", note).code() == errc::conflict);
  CHECK(c.read("a").empty());
}

TEST_CASE("objects: a plain state is their first snapshot", "[actor][entity]") {
  auto ballast = GENERATE(0U, 2000U, 200'000U);
  counting_cluster c;
  c.deploy<plain_counter>();
  for (const auto* key : {"a", "b"})
    c.call<plain_counter>(key, step_with(1, ballast)).get().value();
  c.deploy<first_counter>();
  CHECK(c.send("a", step(2))->steps() == 2);
  c.run_until_idle();
  auto page = c.scan<first_counter>().get().value();
  REQUIRE(page.entries.size() == 2);
  CHECK(page.entries[1].first == "b");

  c.deploy<plain_counter>();
  CHECK(c.send("a", Read{}).code() == errc::handler_failed);
  CHECK(c.read("b") == ids{1});
  CHECK_THAT(std::string{c.scan<plain_counter>().get().why()},
             has_text("as an object"));
  c.deploy<first_counter>();
  CHECK(c.read("a") == ids{1, 2});
  CHECK(c.send("a", Read{})->ballast().size() == ballast);
}

namespace {

struct listing : troupe::entity<listing, troupe::with_events<Record>> {
  static constexpr auto name = "listing";
  static constexpr troupe::map_of<int, Count> counts{"counts"};
  using api = troupe::messages<Step, Note, Read>;

  static const Record& apply(Record& state, const Step& m) {
    state.add_steps(m.id());
    return state;
  }
  Record on(const Step& m) { return persist(m); }
  void on(const Note&) { edit(counts).put(1, {}); }
  Record on(const Read&) const { return state(); }
};

struct dice {
  void apply(const Step& m) {
    static int throws = 0;
    text += std::to_string(m.work() ? ++throws : 6);
  }
  std::string save() const { return text; }
  void load(std::string_view saved) { text = saved; }
  std::size_t memory() const { return 1'000'000; }

  std::string text = "new ";
};

struct game : troupe::entity<game, dice> {
  static constexpr auto name = "game";
  static constexpr troupe::map_of<int, Count> counts{"counts"};
  using api = troupe::messages<Step, Note>;

  Note on(const Step& m) {
    persist(m);
    Note note;
    note.set_from(state().text);
    return note;
  }
  void on(const Note&) { edit(counts).put(1, {}); }
};

} // namespace

TEST_CASE("objects: a protobuf state can have events", "[actor][entity]") {
  counting_cluster c{without_cache()};
  c.deploy<listing>();
  for (std::uint64_t id = 1; id <= 300; ++id)
    REQUIRE(c.call<listing>("a", step(id)).get()->steps_size() == int(id));
  c.deploy<listing>();
  CHECK(c.call<listing>("a", Read{}).get()->steps(299) == 300);
  auto stored = c.inspect<listing>("a");
  CHECK(stored.object().event_bytes() < 2 * stored.object().snapshot_bytes());
  CHECK(stored.state().payload()
        == c.call<listing>("a", Read{}).get()->SerializeAsString());
}

TEST_CASE(
    "objects: the simulator finds an apply that a replay would not repeat",
    "[actor][entity]") {
  counting_cluster c;
  c.deploy<game>();
  c.call<game>("a", Note{}).get().value(); // only its map is stored
  c.deploy<game>();
  CHECK(c.call<game>("a", Step{}).get()->from() == "new 6");
  c.deploy<game>();
  CHECK(c.call<game>("a", Step{}).get()->from() == "new 66");
  CHECK(c.inspect<game>("a").object().memory_bytes() / 1000 == 1000);
  Step at_random;
  at_random.set_work(true);
  CHECK_THROWS_AS(c.call<game>("a", at_random).get(),
                  troupe::testing::replay_mismatch);
}

} // namespace probe
