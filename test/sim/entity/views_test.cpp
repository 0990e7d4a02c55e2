#include <test/entity_catalog.hpp>
#include <test/sim/seeds.hpp>
#include <troupe/cluster/entity/store/audit.hpp>

#include "backups.hpp"
#include "caller.hpp"
#include "random_faults.hpp"

namespace probe {

namespace {

using troupe::entities::entity_type;

const entity_type& with_views() {
  return troupe::entities::typed_api<article>::type();
}
const entity_type& without_views() {
  static auto older = with_views();
  older.indexes.clear();
  return older;
}

/// A world whose newer program has an index and a mirror, with its destination.
struct catalog_world {
  using rows = std::map<std::string, std::string>; // serialized states

  catalog_world(std::uint64_t seed, world_options options,
                const entity_type& type)
      : w{seed, options} {
    w.prepare = [](auto& owner, auto& program) {
      if (!program.indexes.empty())
        owner.declare_mirror("copy");
    };
    w.deploy(type);
    connect();
  }

  void store(std::string_view batch) {
    auto version = troupe::entities::mirror_header::take(batch).version;
    for (troupe::entities::mirror_row row; row.read(batch);) {
      std::string key{row.key};
      if (versions[key] >= version)
        continue;
      versions[key] = version;
      copy.erase(key);
      if (row.is_stored)
        copy[key] = row.state;
    }
  }
  void connect() {
    w.service = [this](auto& entry) {
      late.push_back(entry.payload);
      auto result = fate(entry.payload);
      if (result == effect_fate::succeeds)
        store(entry.payload);
      return result;
    };
  }
  void run_for(int rounds) {
    for (; rounds > 0; --rounds, caller.run())
      w.run_for(100ms);
  }
  void settle() {
    for (int rounds = 0; run_for(3), !w.is_quiet() || open > 0; ++rounds)
      REQUIRE(rounds < 1000);
  }
  auto rebuild(const std::string& name) {
    troupe::proto::ViewCommand command;
    command.set_action(command.ACTION_REBUILD);
    command.mutable_view()->set_name(name);
    auto request = troupe::entities::migration_call(article::name, {}, {}, {});
    request.payload = command.SerializeAsString();
    return troupe::pending_call<void>{caller, std::move(request)};
  }
  static rows rows_of(const troupe::scan_page<Article>& page) {
    rows all;
    for (auto& [key, state] : page.entries)
      REQUIRE(all.emplace(key, state.SerializeAsString()).second);
    return all;
  }
  troupe::proto::ViewStatus first_mirror() {
    auto& views = w.host_of(key_in(0)).data().views();
    auto& mirror = std::ranges::find_if(views.all(), [](auto& one) {
                     return one.second.is_mirror();
                   })->second;
    troupe::proto::ViewStatus status;
    status.set_records(views.count_of(mirror));
    status.set_refused(views.count_of(mirror, troupe::entities::refused_keys));
    status.set_lag_ms(mirror.stored.version() / 1000
                      - mirror.stored.behind_since_ms());
    return status;
  }
  std::pair<std::uint64_t, std::uint64_t> unsent_and_refused() {
    return {first_mirror().records(), first_mirror().refused()};
  }
  std::vector<std::string> keys_of_first_partition(std::size_t count) {
    std::vector<std::string> keys;
    for (int i = 0; keys.size() < count; ++i)
      if (auto key = std::to_string(i);
          w.growth().layout.partition_for(key) == 0)
        keys.push_back(key);
    std::ranges::sort(keys);
    return keys;
  }
  void audit() {
    settle();
    auto states = rows_of(*caller.scan<article>().get());
    REQUIRE(rows_of(*caller.find<article>(article::by_owner.all()).get())
            == states);
    for (auto& batch : late)
      store(batch);
    REQUIRE(copy == states);
    for (auto& [key, state] : states)
      REQUIRE(troupe::entities::audit(w.host_of(key).data().snapshot(),
                                      w.growth().layout.partition_for(key))
              == "");
  }

  world w;
  sim_caller caller{w, 0};
  std::function<effect_fate(const std::string&)> fate = [](auto&) {
    return effect_fate::succeeds;
  };
  rows copy;
  std::map<std::string, std::uint64_t> versions;
  std::vector<std::string> late;
  int open = 0; // calls
};

/// Changes and queries at random, and checks each query against the keys that
/// have not changed meanwhile.
struct catalog_run : catalog_world {
  using catalog_world::catalog_world;

  static constexpr unsigned key_count = 24;
  static constexpr unsigned permanent_keys = 12;

  struct known_key {
    std::optional<Article> state;
    std::uint64_t since = 0; // the maximum: a change is under way, or in doubt
  };
  struct query {
    std::string owner;
    std::int64_t least;
    bool descends;
    std::uint64_t began;
    std::multiset<std::string> found{};
  };

  void change(unsigned number) {
    auto key = std::to_string(number);
    if (std::exchange(keys[key].since, UINT64_MAX) == UINT64_MAX)
      return;
    std::optional next = article_of(std::string(w.random.below(2), 'o'),
                                    static_cast<int>(w.random.below(6)) - 3);
    next->set_stamp(++clock);
    if (number >= permanent_keys && w.random.below(3) == 0)
      next.reset();
    ++open;
    (next ? caller.call<article>(key, *next) : caller.erase<article>(key))
        .then([=, this](const auto& result) {
          --open;
          if (result.code() != troupe::errc::outcome_unknown)
            keys[key] = {result ? next : keys[key].state, ++clock};
        });
  }

  void find(query q, const std::string& cursor = {}) {
    auto asked = article::by_owner.where(q.owner).at_least(q.least).limit(
        1 + w.random.below(6));
    ++open;
    caller.find<article>(q.descends ? asked.descending() : asked, cursor)
        .then([=, this](const auto& page) mutable {
          --open;
          if (!page)
            return;
          REQUIRE(std::ranges::is_sorted(page->entries, {}, [&](auto& x) {
            return x.second.rank() * (q.descends ? -1 : 1);
          }));
          for (auto& [key, state] : page->entries) {
            REQUIRE((state.owner() == q.owner && state.rank() >= q.least));
            REQUIRE((keys[key].since > q.began
                     || keys[key].state.value().stamp() == state.stamp()));
            q.found.insert(key);
          }
          page->next.empty() ? check(q) : find(q, page->next);
        });
  }
  void check(const query& q) {
    ++checked;
    for (auto& [key, x] : keys)
      if (x.since < q.began)
        REQUIRE(q.found.count(key)
                == (x.state && x.state->owner() == q.owner
                    && x.state->rank() >= q.least));
  }

  void step() {
    auto choice = w.random.below(300);
    auto ended = [this](const auto&) { --open; };
    if (choice < 25) {
      change(w.random.below(key_count));
    } else if (choice < 33) {
      find({std::string(choice % 2, 'o'), -static_cast<int>(choice % 3),
            choice < 29, ++clock});
    } else if (choice < 37) {
      w.set_type(choice == 33 ? without_views() : with_views());
      w.restart(w.random.below(w.partitions()));
    } else if (choice == 37) {
      ++open;
      rebuild(w.random.below(2) == 0 ? "copy" : "by_owner").then(ended);
    } else if (choice == 38) {
      ++open;
      caller.migrate<article>("once", Migrate{}).then(ended);
    } else if (choice == 39 && w.random.below(2) == 0) {
      w.deploy(with_views());
    } else if (choice == 39) {
      w.shift_wall_clock(-5min);
    } else {
      step_at_random(w, broken);
    }
    connect();
    caller.run();
  }

  std::map<std::string, known_key> keys;
  std::optional<broken_handlers> broken;
  std::uint64_t clock = 0;
  std::size_t checked = 0;
};

} // namespace

TEST_CASE("views: they follow the states through faults, splits, upgrades and "
          "restores [INV-VIEW-1..7]",
          "[sim][entity]") {
  auto seeds = troupe::test::slow_seeds_of(1500, 300);
  std::size_t checked = 0, restored = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    catalog_run run{seed, options_for(seed), without_views()};
    for (unsigned i = 0; i < run.key_count; ++i)
      run.change(i);
    run.settle();
    auto healthy = std::exchange(run.fate, [&](auto&) {
      return static_cast<effect_fate>(run.w.random.below(3));
    });
    ledger no_calls;
    std::optional<backup_taker> backups{std::in_place, run.w, no_calls};
    for (int i = 0; i < 1200; ++i) {
      if (i > 700)
        backups->step();
      run.step();
    }
    auto cuts = backups->cuts;
    backups.reset();
    checked += run.checked;
    run.fate = healthy;
    end_faults(run.w);
    run.w.deploy(with_views());
    run.settle();
    REQUIRE(run.caller.migrate<article>("once", Migrate{}).get());
    run.audit();
    for (unsigned i = 0; i < run.permanent_keys; ++i)
      REQUIRE(run.caller.call<article>(std::to_string(i), Look{})
                  .get()
                  ->migrations()
              == 1);
    if (cuts.empty())
      continue;
    catalog_world second{seed, {}, with_views()};
    second.versions = run.versions; // the destination keeps its erased keys
    second.w.restore(cuts[0].growth, cuts[0].logs);
    second.w.shift_wall_clock(24h); // beyond the end of the first run
    second.w.restart_node(0);       // its first client id is in the backup
    second.settle();
    REQUIRE(second.rebuild("copy").get());
    second.audit();
    ++restored;
  }
  CHECK(checked + 3 >= 3 * seeds.size());
  CHECK(2 * restored + 1 >= seeds.size());
}

TEST_CASE("mirrors: hot and refused keys hold up no other [INV-VIEW-5]",
          "[sim][entity]") {
  catalog_world c{1, {.sizes = {.window_bytes = 100}}, with_views()};
  c.fate = [](auto& batch) {
    return batch.find("poison") == batch.npos ? effect_fate::succeeds
                                              : effect_fate::fails;
  };
  c.w.observer = [](auto& data, auto) {
    REQUIRE(data.window().entries().size() <= 1);
  };
  std::set<std::string> keys;
  for (unsigned i = 0; i < 30; ++i)
    keys.insert(key_in(0, i));
  for (int i = 0; auto& key : keys)
    c.w.call<article>(key, article_of(++i > 3 && i < 24 ? "poison" : "", 0))
        .then([](auto) {});
  for (int i = 0; i < 2000; ++i)
    REQUIRE(
        c.w.call<article>(*keys.begin(), article_of(std::string(30, 'h'), i))
            .get());
  c.run_for(1);
  CHECK(c.copy.size() == 10);
  c.fate = [](auto&) { return effect_fate::succeeds; };
  c.late.clear();
  c.audit();
}

TEST_CASE("mirrors: many refused rows are set apart, and delay no change "
          "[INV-VIEW-8]",
          "[sim][entity]") {
  catalog_world c{1, {}, with_views()};
  c.w.hurry = 1000;
  bool is_down = true;
  c.fate = [&](auto& batch) {
    return !is_down && batch.find("poison") == batch.npos
               ? effect_fate::succeeds
               : effect_fate::fails;
  };
  auto status = [&] { return c.unsent_and_refused(); };
  auto keys = c.keys_of_first_partition(400);
  for (std::size_t i = 0; i < keys.size(); ++i) // the healthy ones come last
    c.w.call<article>(keys[i], article_of(i < 300 ? "poison" : "", 0))
        .then([](auto) {});
  c.run_for(100);
  CHECK(status()
        == std::pair<std::uint64_t, std::uint64_t>{
            400, 0}); // an outage refuses nothing
  is_down = false;
  for (int round = 0; status().first > 0; ++round) {
    REQUIRE(round < 2000);
    c.w.run_round(5ms);
  }
  CHECK(status().second == 300);
  CHECK(c.copy.size() == 100);
  for (int i = 1; i < 50; ++i) {
    c.w.call<article>(keys[i], article_of("poison", i)).then([](auto) {});
    auto healthy = article_of("", i);
    REQUIRE(c.w.call<article>(keys.back(), healthy).get());
    for (int round = 0; c.copy[keys.back()] != healthy.SerializeAsString();
         ++round) {
      REQUIRE(round < 130); // the pause between sweeps is 50 ms
      c.w.run_round(i == 1 ? 5ms : 1ms);
    }
  }
  c.fate = [](auto&) { return effect_fate::succeeds; };
  for (int round = 0; status().second > 0; ++round, c.run_for(10))
    REQUIRE(round < 100); // they are retried without a command
  CHECK(c.copy.size() == keys.size());
}

TEST_CASE("mirrors: a new owner sends no stored row again in a short outage",
          "[sim][entity]") {
  catalog_world c{1, {}, with_views()};
  auto keys = c.keys_of_first_partition(2);
  REQUIRE(c.w.call<article>(keys[0], article_of("stored", 0)).get());
  c.settle();
  int duplicates = 0;
  c.fate = [&](auto& batch) {
    bool is_stored = batch.find("stored") != batch.npos;
    duplicates += is_stored;
    return is_stored ? effect_fate::succeeds : effect_fate::fails;
  };
  c.w.restart(0);
  REQUIRE(c.w.call<article>(keys[1], article_of("poison", 0)).get());
  c.run_for(500); // of 100 ms
  CHECK(duplicates == 0);
  c.run_for(300);
  CHECK(c.unsent_and_refused().second == 1);
}

TEST_CASE("mirrors: an accident or an outage refuses no row [INV-VIEW-8]",
          "[sim][entity]") {
  catalog_world c{1, {}, with_views()};
  auto keys = c.keys_of_first_partition(5);
  for (auto& key : keys)
    REQUIRE(c.w.call<article>(key, article_of("", 0)).get());
  c.settle();
  int failures = GENERATE(1, 2, 3, 5, 8, 13, 30);
  c.fate = [&](auto&) {
    return failures-- > 0 ? effect_fate::fails : effect_fate::succeeds;
  };
  auto next = article_of("", 1);
  c.w.call<article>(keys[2], next).then([](auto) {});
  for (int round = 0; c.copy[keys[2]] != next.SerializeAsString(); ++round) {
    REQUIRE(round < 50'000);
    c.w.run_round(1ms);
    REQUIRE(c.first_mirror().refused() == 0);
  }
}

TEST_CASE("mirrors: a stream of new refused rows is no lag [INV-VIEW-8]",
          "[sim][entity]") {
  using troupe::entities::mirror_result;
  catalog_world c{1, {}, with_views()};
  c.w.hurry = 1000;
  c.w.mirror_result = [](std::string_view batch) {
    return result_text(batch.find("poison") == batch.npos
                           ? mirror_result::stored
                           : mirror_result::refused);
  };
  int count = 0;
  for (auto& key : c.keys_of_first_partition(600)) {
    c.w.call<article>(key, article_of(++count % 2 ? "poison" : "", 0))
        .then([](auto) {});
    for (int round = 0; round < 10; ++round)
      c.w.run_round(1ms);
  }
  CHECK(c.first_mirror().refused() > 250);
  CHECK(c.first_mirror().lag_ms() < 1000);
}

TEST_CASE("mirrors: new keys that ascend hold up no older key [INV-VIEW-5]",
          "[sim][entity]") {
  catalog_world c{1, {.sizes = {.window_bytes = 100}}, with_views()};
  auto add = [&, next = 1000]() mutable {
    for (int added = 0; added < 8;)
      if (auto key = "z" + std::to_string(++next);
          c.w.growth().layout.partition_for(key) == 0) {
        c.w.call<article>(key, article_of(std::string(30, 'n'), 0))
            .then([](auto) {});
        ++added;
      }
  };
  for (int round = 0; round < 400 && !c.copy.contains(key_in(0)); ++round) {
    add();
    if (round == 20)
      c.w.call<article>(key_in(0), article_of("old", 0)).then([](auto) {});
    c.w.run_round(10ms);
  }
  CHECK(c.copy.contains(key_in(0)));
}

} // namespace probe
