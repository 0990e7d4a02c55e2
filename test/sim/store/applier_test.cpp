// One replica's real log and applier, under truncations, crashes and damage.
#include <test/catch.hpp>

#include <random>

#include <test/entity_store.hpp>
#include <test/sim/seeds.hpp>
#include <troupe/cluster/entity/store/store.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/log/overlay_file_system.hpp>
#include <troupe/runtime/store/gap_reader.hpp>
#include <troupe/runtime/store/log_applier.hpp>

namespace {

using namespace troupe;
using namespace std::chrono_literals;

struct replica {
  static constexpr auto key = test::stored_partition::key;

  explicit replica(std::uint64_t seed) : random(seed) { restart(); }

  void restart() {
    applier.reset();
    log.reset();
    disk::segment_log_settings settings;
    settings.segment_bytes = 64u << 10;
    settings.background = false;
    log = std::move(*disk::event_log::open(*files, "/events", settings));
    for (int i = 0; i < 100 && *log->compact(); ++i) // before the program hosts
      continue;
    applier.emplace(*log, std::make_shared<storage::record_store>(store),
                    storage::log_applier::dependencies{
                        [this] { return now += clock_step; },
                        [] { return std::set{key.region}; }});
  }

  bool exists(std::string_view name) const {
    bool is_there = false;
    for (auto& list : history)
      entities::each_write(list, [&](auto, auto written, auto value) {
        is_there = written == name ? value.has_value() : is_there;
      });
    return is_there;
  }

  void append() {
    entities::write_list list{true};
    auto name = std::to_string(random() % 30);
    if (random() % 4 == 0)
      list.erase(entities::table::states, name);
    else
      list.put_record(entities::table::states, name,
                      std::string(random() % 8000, 'x'),
                      !exists(name) && random() % 4 > 0);
    append(list);
  }

  void append(entities::write_list& list) {
    proto::EntityWrites writes;
    writes.set_writes(history.emplace_back(list.take()));
    proto::KeptEvents entry;
    auto& event = *entry.add_events();
    event.set_type("troupe.proto.EntityWrites");
    event.set_data(writes.SerializeAsString());
    auto body = entry.SerializeAsString();
    committed += random() % (history.size() - committed);
    std::string record;
    replication::write({replication::log_record::kind::entry, key, owner,
                        history.size(),
                        log->summary_of(key).epoch_of(history.size() - 1),
                        committed, 0, 0, body},
                       record);
    REQUIRE(log->append(record));
  }

  /// The new owner lacks the uncommitted entries.
  void change_owner() {
    history.resize(committed);
    ++owner.value;
    append();
  }

  /// Replaces the log's content by an image, as an owner does for a learner.
  void receive_copy() {
    check();
    append(); // so that the store cannot continue from its position
    committed = history.size();
    each_piece(
        storage::partition_image{*log, store.get(), key}.stream(committed,
                                                                true),
        [&](auto& piece) {
          std::string record;
          replication::write(piece.take(), record);
          REQUIRE(log->append(record));
        },
        1 + random() % 9000);
  }

  void work() {
    now += 1s * static_cast<int>(random() % 4);
    applier->tick(random() % 50 == 0);
    while (random() % 20 != 0 && *log->compact())
      continue;
  }

  void check() {
    now += 1h; // a salvage that has failed waits
    applier->catch_up(key);
    REQUIRE(!applier->has_lost(key));
    REQUIRE(applier->records().applied(key).index <= committed);
    entities::store expected{nullptr}, found{nullptr};
    for (auto& writes : history)
      expected.apply(writes);
    proto::KeptState state;
    REQUIRE(state.ParseFromString(
        storage::partition_image{*log, store.get(), key}.state()));
    if (state.has_saved())
      found.apply(state.saved());
    for (proto::EntityWrites writes; auto& entry : state.events())
      if (writes.ParseFromString(entry.events(0).data()))
        found.apply(writes.writes());
    REQUIRE((found.snapshot() == expected.snapshot()));
  }

  std::minstd_rand random;
  boot_time now{};
  boot_time clock_step{}; // passes with each look at the clock
  epoch owner{1};
  std::vector<std::string> history;
  std::uint64_t committed = 0;
  std::unique_ptr<disk::file_system> files = disk::files_in_memory();
  std::shared_ptr<storage::memory_store> store =
      std::make_shared<storage::memory_store>();
  std::unique_ptr<disk::event_log> log;
  std::optional<storage::log_applier> applier;
};

} // namespace

TEST_CASE("applier: store and log together always hold the whole history") {
  for (auto seed : troupe::test::seeds_of(40, 10)) {
    INFO(troupe::test::replay_of(seed));
    replica node{seed};
    node.clock_step = 40ms * (seed % 2); // rounds and loads take many ticks
    for (int step = 0; step < 800; ++step) {
      if (step % 70 == 69)
        node.receive_copy();
      node.random() % 20 == 0 ? node.change_owner() : node.append();
      node.store->refuses_writes = step % 200 > 170;
      if (node.random() % 40 == 0) { // a block of another partition
        node.store->corrupt("other", "other");
        node.store->scrub(0);
      }
      node.store->has_failed = node.random() % 20 == 0;
      node.work();
      node.store->refuses_writes = node.store->has_failed = false;
      if (node.random() % 60 == 0)
        node.restart();
      if (node.random() % 30 == 0)
        node.check();
    }
    node.check();
    CHECK(node.log->files() < 25);
  }
}

TEST_CASE("applier: a store repeats entries that it has in part") {
  replica node{1};
  entities::write_list list{true};
  auto append_many = [&](int count) {
    for (; count > 0; --count)
      node.append();
  };
  append_many(20);
  node.check();
  node.applier->checkpoint_all();
  list.put_record(entities::table::states, "brief", "x", true);
  node.append(list);
  append_many(20);
  node.check(); // the store has the record
  list.erase(entities::table::states, "brief");
  node.append(list);
  auto erased_at = node.history.size();
  append_many(200);
  // As after a restart, before the applier has looked at the partition.
  node.log->set_checkpointed(node.key, false);
  node.log->purge();
  for (int i = 0; i < 1000 && node.log->is_purging(); ++i)
    REQUIRE(node.log->compact());
  REQUIRE(node.log->summary_of(node.key).snapshot_index() >= erased_at);
  node.check();
}

TEST_CASE("applier: a store behind its checkpoint counts as damaged") {
  replica node{1};
  storage::memory_store earlier;
  for (int round = 0; round < 2; ++round) {
    earlier = *node.store;
    for (int i = 0; i < 10; ++i)
      node.append();
    node.applier->checkpoint_all();
    REQUIRE(node.log->compact());
  }
  node.check();
  *node.store = GENERATE(true, false) ? earlier : storage::memory_store{};
  node.restart();
  node.work();
  CHECK(node.applier->has_lost(node.key));
  storage::partition_image image{*node.log, node.store.get(), node.key};
  CHECK_THROWS_AS(image.state(), storage::storage_error);
  replication::gap missing{node.key, {}, {}, 20};
  CHECK_THROWS_AS(
      storage::read_gap(*node.log, missing, 4096, [&] { return image; }),
      storage::storage_error);
}

TEST_CASE("applier: an interrupted salvage continues [INV-STORE-6]") {
  replica node{1};
  for (int i = 0; i < 10; ++i)
    node.append();
  node.applier->checkpoint_all();
  REQUIRE(node.log->compact());
  node.store->corrupt("other", "other");
  node.store->scrub(0);
  node.store->refuses_writes = true;
  node.work();
  REQUIRE(node.applier->has_lost(node.key));
  node.store->refuses_writes = false;
  CHECK(node.applier->damage().found == 1);
  if (GENERATE(false, true))
    node.restart();
  node.check();
  node.work();
  CHECK(node.store->predecessors().empty());
  CHECK(!node.applier->damage().remains);
  node.restart();
  node.check();
}

TEST_CASE("applier: a failed store is reopened, and the log is replayed") {
  replica node{1};
  for (int i = 0; i < 40; ++i) {
    node.store->has_failed |= i == 20;
    node.append();
    node.work();
  }
  CHECK(node.applier->error().empty());
  node.check();
}

TEST_CASE("applier: a backup follower holds a bounded number of files") {
  replica node{1};
  node.append();
  auto saved = node.log->last(node.key);
  node.applier->retain_files(node.log->newest_file(), true);
  auto can_follow_after = [&](std::uint64_t files) {
    while (node.log->newest_file() < files) {
      node.append();
      node.applier->tick(false);
      while (*node.log->compact())
        continue;
    }
    return storage::partition_image{*node.log, node.store.get(), node.key}
        .stream_after(saved)
        .has_value();
  };
  CHECK(can_follow_after(storage::log_applier::followed_files_max));
  CHECK(!can_follow_after(storage::log_applier::followed_files_max + 10));
  CHECK(node.log->files() < 25);
}

TEST_CASE(
    "gaps: each read is small, whatever the partition's size [INV-STORE-7]") {
  replica owner{1}, learner{2};
  for (int i = 0; i < 300; ++i) {
    owner.append();
    if (i == 200) {
      owner.applier->checkpoint_all();
      REQUIRE(owner.log->compact());
    }
  }
  replication::gap missing{owner.key, {}, {}, owner.history.size()};
  auto image = [&] {
    return storage::partition_image{*owner.log, owner.store.get(), owner.key};
  };
  do {
    std::string records;
    for (auto& part : storage::read_gap(*owner.log, missing, 4000, image))
      records += part;
    REQUIRE(records.size() < 17'000);
    REQUIRE(learner.log->append(records));
  } while (missing.rest);
  learner.history = owner.history;
  learner.committed = owner.committed;
  learner.check();
}
