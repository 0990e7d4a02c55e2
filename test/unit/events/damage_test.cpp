// A log of events whose files change under it, and another with the same rows.
#include <test/catch.hpp>

#include <array>
#include <random>

#include <test/sim/seeds.hpp>
#include <test/sim_fs/sim_fs.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/partition_image.hpp>

using namespace troupe;
using namespace troupe::disk;
using namespace troupe::test;
using replication::log_record;

namespace {

std::optional<std::string> exported(const disk::event_log& log,
                                    const replication::repair_need& need) try {
  auto stream =
      storage::partition_image{log, nullptr, need.key}.repair_stream(need.last);
  return stream ? std::optional{*stream(replication::whole_state).bytes()}
                : std::nullopt;
} catch (const storage::storage_error&) {
  return std::nullopt;
}

constexpr partition_id partitions = 4;
constexpr const char* first_file = "/events/0000000001.log";

partition_key key(partition_id p) {
  return {region_id{1}, p};
}

class shelf {
public:
  explicit shelf(std::uint64_t seed) : fs(seed) { REQUIRE(open() == ""); }

  std::string open() {
    log.reset();
    auto opened = event_log::open(fs, "/events",
                                  {.node = node_id{1},
                                   .self = incarnation{1},
                                   .segment_bytes = 8192,
                                   .background = false,
                                   .marks_end = true});
    if (!opened)
      return opened.error().what;
    log = std::move(*opened);
    return {};
  }

  /// What a node does from time to time.
  void look() const {
    for (std::uint64_t file = 1; file > 0;)
      file = log->check(file);
    log->check_files();
    for (int steps = 0;; ++steps) {
      REQUIRE(steps < 1000); // it comes to rest
      auto cleaned = log->compact();
      REQUIRE(cleaned);
      if (!*cleaned)
        return;
    }
  }

  std::string text_of(partition_id p) const {
    auto bytes = log->read_state(key(p));
    if (!bytes)
      return bytes.error().what;
    proto::KeptState state;
    REQUIRE(state.ParseFromString(bytes->value_or("")));
    std::string out;
    for (auto& one : state.events())
      out += one.events(0).data();
    return out;
  }

  sim_fs fs;
  std::unique_ptr<event_log> log;
};

class twins {
public:
  explicit twins(std::uint64_t seed) : hurt(seed), whole(seed) {}

  void write(partition_id p, const std::string& text, bool is_kept = true) {
    proto::KeptEvents events;
    events.add_events()->set_data(text);
    auto body = events.SerializeAsString();
    log_record next{log_record::kind::entry, key(p), epoch{3},
                    ++numbers_.at(p)};
    next.previous_epoch = next.index > 1 ? next.epoch : epoch{};
    next.body = body;
    std::string rows;
    replication::write(next, rows);
    if (is_kept)
      replication::write(
          {log_record::kind::commit, key(p), next.epoch, next.index}, rows);
    REQUIRE(hurt.log->append(rows));
    REQUIRE(whole.log->append(rows));
  }

  void give(const replication::repair_need& what) const {
    auto state = exported(*whole.log, what);
    REQUIRE(state);
    hurt.log->repair({what.key, what.last,
                      std::make_shared<const std::string>(state.value_or(""))});
  }

  void flip(const std::string& text) {
    auto& file = *hurt.fs.find(first_file);
    file.flip(file.bytes().find(text), 1);
  }

  void require_mended() {
    REQUIRE(!hurt.log->damage().remains);
    hurt.fs.crash();
    REQUIRE(hurt.open() == "");
    for (partition_id p = 0; p < partitions; ++p) {
      REQUIRE(hurt.text_of(p) == whole.text_of(p));
      REQUIRE(hurt.log->last(key(p)) == whole.log->last(key(p)));
    }
  }

  shelf hurt;
  shelf whole;

private:
  std::array<std::uint64_t, partitions> numbers_{};
};

} // namespace

TEST_CASE("damage: whatever happens to its files, a log is whole again with "
          "what another has [INV-KEEP-15]",
          "[unit][events]") {
  std::uint64_t found = 0;
  std::size_t given = 0;
  for (auto seed : troupe::test::seeds_of(300)) {
    INFO(troupe::test::replay_of(seed));
    std::mt19937_64 random{seed};
    twins both{seed};
    auto write = [&](std::uint64_t most) {
      for (auto n = random() % most + 1; n > 0; --n)
        both.write(random() % partitions,
                   std::to_string(n) + std::string(random() % 900, 'x'));
    };
    write(60);
    auto& fs = both.hurt.fs;
    for (auto n = random() % 3 + 1; n > 0; --n) {
      auto path =
          "/events/" + segment_name(1 + random() % both.hurt.log->files());
      auto* file = fs.find(path);
      if (!file)
        continue;
      if (auto kind = random() % 4; kind == 0)
        fs.unlink(path);
      else if (kind == 1)
        file->bad_sector = random() % 16;
      else
        file->flip(random() % file->bytes().size(), 1u << random() % 8);
    }
    for (int round = 0; round < 30; ++round) {
      both.hurt.look();
      write(2); // while it waits
      for (auto& one : both.hurt.log->unreadable()) {
        both.give(one);
        ++given;
      }
      write(2);
    }
    both.hurt.look();
    found += both.hurt.log->damage().found;
    both.require_mended();
  }
  CHECK(found > troupe::test::by_tier(15u, 300u));
  CHECK(given > troupe::test::by_tier(15u, 300u));
}

TEST_CASE("damage: a sound log is left as it is", "[unit][events]") {
  twins both{1};
  for (int i = 0; i < 40; ++i)
    both.write(0, std::string(300, 'x'));
  auto calls = both.hurt.fs.calls();
  auto files = both.hurt.log->files();
  both.hurt.look();
  both.hurt.fs.has_descriptors = false;
  both.hurt.look();
  CHECK(!both.hurt.log->read_state(key(0)));
  CHECK(both.hurt.log->damage().found == 0);
  CHECK(both.hurt.fs.calls() <= calls + files); // a sync before each is read
}

TEST_CASE("damage: a bad sector behind a row does not make that unreadable",
          "[unit][events]") {
  twins both{1};
  both.write(0, "one");
  both.write(0, "two");
  both.write(1, "bad");
  both.hurt.fs.find(first_file)->bad_sector = 3;
  CHECK(both.hurt.text_of(0) == "onetwo");
  CHECK_THAT(both.hurt.text_of(1), has_text("Input/output error"));
  REQUIRE(both.hurt.log->unreadable().size() == 1);
  CHECK(both.hurt.log->unreadable()[0].key == key(1));
}

TEST_CASE("damage: what waits for others is not read again by the cleaning",
          "[unit][events]") {
  twins both{1};
  both.write(0, std::string(5000, 'x'));
  both.write(0, "cold");
  both.flip("cold");
  both.hurt.look();
  CHECK(both.hurt.log->damage().partitions == 1);
  auto before = both.hurt.fs.bytes_read();
  CHECK(both.hurt.log->check_files());
  CHECK(!*both.hurt.log->compact());
  CHECK(both.hurt.fs.bytes_read() - before < 100);
}

TEST_CASE("damage: only rows that are kept, and the same, are replaced "
          "[INV-KEEP-15]",
          "[unit][events]") {
  twins both{1};
  both.write(0, "first");
  both.write(0, "open", false);
  auto& log = *both.hurt.log;
  SECTION("nothing is asked for a row that may be undone") {
    both.flip("open");
    both.hurt.look();
    REQUIRE(log.unreadable().size() == 1);
    CHECK(log.unreadable()[0].last == replication::entry_id{});
    both.give({key(0), {epoch{3}, 2}});
    both.hurt.look();
    CHECK(log.summary_of(key(0)).committed() == 1);
    both.write(0, "next");
  }
  SECTION("a row of another owner is neither given nor taken") {
    both.flip("first");
    both.hurt.look();
    replication::entry_id other{epoch{4}, 1};
    CHECK(!exported(*both.whole.log, {key(0), other}));
    CHECK(!exported(*both.whole.log, {key(0), {epoch{3}, 3}}));
    CHECK(!exported(log, {key(0), {epoch{3}, 1}}));
    log.repair({key(0), other, std::make_shared<const std::string>("other")});
    both.hurt.look();
    CHECK(log.last(key(0)) == replication::entry_id{epoch{3}, 2});
  }
  REQUIRE(log.unreadable().size() == 1);
  both.give(log.unreadable()[0]);
  both.hurt.look();
  both.require_mended();
}

TEST_CASE(
    "damage: nothing is written to a file that was deleted before its turn",
    "[unit][events]") {
  twins both{1};
  both.write(0, "one");
  REQUIRE(both.hurt.fs.unlink("/events/0000000002.log") == 0);
  while (both.hurt.log->files() < 2)
    both.write(1, std::string(3000, 'x'));
  both.require_mended();
}

TEST_CASE("damage: a repair says how much room it waits for",
          "[unit][events]") {
  twins both{1};
  auto& log = *both.hurt.log;
  while (log.files() < 4)
    both.write(0, std::string(3000, 'x'));
  both.hurt.fs.find(first_file)->flip(1, 1);
  log.check(1);
  auto needs_with = [&](std::uint64_t free) {
    log.check_files();
    REQUIRE(log.compact(false, free));
    return log.damage().needs_free;
  };
  auto needed = needs_with(0);
  REQUIRE(needed > log.bytes(key(0)));
  CHECK(needs_with(needed - 1) == needed);
  CHECK(needs_with(needed) == 0);
}

TEST_CASE("damage: a repair goes on when there is room, without a new event",
          "[unit][events]") {
  twins both{1};
  auto& [fs, log] = both.hurt;
  both.write(0, "one");
  both.flip("one");
  log->check(1);
  REQUIRE(fs.unlink("/events/0000000002.log") == 0);
  fs.set_capacity(fs.used());
  REQUIRE(!log->compact(true, 0));
  REQUIRE(log->is_out_of_space());
  log->check_files();
  CHECK(log->compact(true, 0)); // it does not try again in vain
  fs.set_capacity(0);
  both.hurt.look();
  REQUIRE(log->unreadable().size() == 1);
  both.give(log->unreadable().front());
  both.hurt.look();
  both.require_mended();
}

TEST_CASE("damage: all files are deleted, also those that are to be used again",
          "[unit][events]") {
  twins both{1};
  auto& log = *both.hurt.log;
  while (both.hurt.fs.paths().size() < log.files() + 5) {
    both.write(1, std::string(3000, 'x'));
    std::string gone;
    replication::write({log_record::kind::erase, key(1), epoch{3}}, gone);
    REQUIRE((log.append(gone) && both.whole.log->append(gone)));
    while (log.files() > 8)
      both.hurt.look();
  }
  both.write(0, "one");
  for (auto& path : both.hurt.fs.paths())
    if (path.starts_with("/events/"))
      both.hurt.fs.unlink(path);
  CHECK(!log.read_state(key(0))); // it knows of that file alone
  for (int i = 0; i < 10; ++i)
    REQUIRE(log.compact());
  for (int round = 0; round < 3; ++round) {
    for (auto& one : log.unreadable())
      both.give(one);
    both.hurt.look();
  }
  both.require_mended();
}

TEST_CASE("damage: a state mends it though many files come between its pieces",
          "[unit][events]") {
  twins both{1};
  both.write(0, "rotten");
  both.flip("rotten");
  auto state = exported(*both.whole.log, {key(0), {epoch{3}, 1}}).value_or("");
  auto put = [&](std::size_t offset, std::size_t bytes) {
    log_record piece{log_record::kind::snapshot, key(0), epoch{3}, 1};
    piece.offset = offset;
    piece.total = state.size();
    piece.body = std::string_view{state}.substr(offset, bytes);
    std::string rows;
    replication::write(piece, rows);
    REQUIRE(both.hurt.log->append(rows));
  };
  put(0, 4);
  while (both.hurt.log->files() < 8)
    both.write(1, std::string(1000, 'x'));
  both.hurt.look();
  REQUIRE(both.hurt.log->damage().remains);
  put(4, state.size());
  both.hurt.look();
  both.require_mended();
}
