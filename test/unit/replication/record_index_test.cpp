#include <test/catch.hpp>

#include <random>

#include <troupe/cluster/replication/record_index.hpp>

#include <test/sim/seeds.hpp>

using namespace troupe;
using namespace troupe::replication;

namespace {

constexpr partition_key some{region_id{1}, 7};

log_record event(std::uint64_t at, std::uint64_t number, std::uint64_t before) {
  log_record out{log_record::kind::entry, some, epoch{at}, number,
                 epoch{before}};
  return out;
}

log_record piece(std::uint64_t at, std::uint64_t number, std::uint64_t offset,
                 std::uint64_t total) {
  log_record out{log_record::kind::snapshot, some, epoch{at}, number};
  out.offset = offset;
  out.total = total;
  return out;
}

struct lab : record_index {
  std::uint32_t next = 0;

  // Each row in a file of its own, of ten bytes.
  void put(const log_record& what) { add(what, {++next, 0, 10, 0}); }
  log_match check(const log_record& what) const {
    auto* has = find(some);
    return has ? has->summary.match(what) : log_summary{}.match(what);
  }
  std::vector<std::uint32_t> files() const {
    std::vector<std::uint32_t> out;
    if (auto* has = find(some)) {
      for (auto& one : has->snapshot.chunks)
        out.push_back(one.file);
      out.push_back(0);
      for (auto& one : has->entries)
        out.push_back(one.file);
    }
    return out;
  }
};

using files = std::vector<std::uint32_t>;

} // namespace

TEST_CASE("keep: a row fits behind the one that it names [INV-KEEP-6]",
          "[unit][keep]") {
  lab x;
  REQUIRE(x.check(event(5, 2, 5)) == log_match::gap);
  x.put(event(5, 1, 0));
  x.put(event(5, 2, 5));
  x.put(event(5, 3, 5));
  REQUIRE(x.check(event(5, 3, 5)) == log_match::duplicate);
  REQUIRE(x.check(event(5, 4, 5)) == log_match::next);
  REQUIRE(x.check(event(5, 5, 5)) == log_match::gap);
  REQUIRE(x.check(event(9, 4, 5)) == log_match::next);
  REQUIRE(x.check(event(9, 4, 6)) == log_match::gap); // another third one
  // The next owner had heard of two.
  REQUIRE(x.check(event(9, 3, 5)) == log_match::next);
  x.put(event(9, 3, 5));
  REQUIRE(x.files() == files{0, 1, 2, 4});
  REQUIRE(x.last(some).epoch == epoch{9});
  REQUIRE(x.live_bytes() == 30);
  REQUIRE(x.check(event(5, 4, 5)) == log_match::stale);
  REQUIRE(x.check(event(5, 3, 5)) == log_match::stale);
  REQUIRE(x.check(event(5, 2, 5)) == log_match::duplicate);
}

TEST_CASE("keep: a state replaces what it holds, once it is whole",
          "[unit][keep]") {
  lab x;
  for (std::uint64_t n = 1; n <= 4; ++n)
    x.put(event(5, n, n == 1 ? 0 : 5));
  x.put(piece(5, 3, 0, 20));
  REQUIRE(x.files() == files{0, 1, 2, 3, 4});
  REQUIRE(x.partial_snapshot_index(some) == 3);
  x.put(event(5, 5, 5));
  x.put(piece(5, 3, 10, 20));
  REQUIRE(x.partial_snapshot_index(some) == 0);
  REQUIRE(x.files() == files{5, 7, 0, 4, 6});
  REQUIRE(x.last(some).index == 5);
  REQUIRE(x.find(some)->summary.epoch_of(4) == epoch{5});
  REQUIRE(x.live_bytes() == 40);
  REQUIRE(x.check(event(5, 2, 5)) == log_match::duplicate);

  SECTION("an older one does not") {
    x.put(piece(5, 2, 0, 10));
    REQUIRE(x.files() == files{5, 7, 0, 4, 6});
    REQUIRE(x.live_bytes() == 40);
  }
  SECTION("one that was not written to its end is forgotten") {
    x.put(piece(5, 5, 0, 20));
    x.put(piece(5, 4, 0, 10)); // another one, whole
    REQUIRE(x.files() == files{9, 0, 6});
    x.put(piece(5, 5, 10, 20)); // continues nothing
    REQUIRE(x.files() == files{9, 0, 6});
    REQUIRE(x.live_bytes() == 20);
  }
  SECTION("one of a later owner replaces all") {
    x.put(piece(8, 9, 0, 10));
    REQUIRE(x.files() == files{8, 0});
    REQUIRE(x.last(some).index == 9);
    REQUIRE(x.live_bytes() == 10);
    x.put(piece(5, 6, 0, 10)); // of one that was replaced
    REQUIRE(x.files() == files{8, 0});
  }
}

TEST_CASE("keep: a partition that is gone leaves nothing, unless it came back",
          "[unit][keep]") {
  lab x;
  x.put(event(5, 1, 0));
  x.put(event(8, 2, 5));
  x.put({log_record::kind::erase, some, epoch{7}});
  REQUIRE(x.files() == files{0, 1, 2});
  x.put({log_record::kind::erase, some, epoch{8}});
  REQUIRE(x.find(some) == nullptr);
  REQUIRE(x.live_bytes() == 0);
}

TEST_CASE("keep: a partition that begins from nothing has nothing of before",
          "[unit][keep]") {
  lab x;
  x.put(event(5, 1, 0));
  x.put(event(5, 2, 5));
  x.put(piece(5, 2, 0, 10));
  x.put(event(5, 3, 5));
  x.put(piece(5, 3, 0, 20));
  x.put(event(9, 1, 0));
  REQUIRE(x.files() == files{0, 6});
  x.put(piece(5, 3, 10, 20)); // of before
  REQUIRE(x.files() == files{0, 6});
  REQUIRE(x.live_bytes() == 10);
}

TEST_CASE("keep: a state may come behind rows that go on from it",
          "[unit][keep]") {
  lab x;
  x.begin_recovery();
  x.put(event(5, 3, 5)); // the first two were in a file that is gone
  x.put(event(5, 4, 5));
  REQUIRE(x.files().empty()); // of no use without it
  SECTION("which is there") {
    x.put(piece(5, 2, 0, 10));
    REQUIRE(x.end_recovery());
    REQUIRE(x.files() == files{3, 0, 1, 2});
    REQUIRE(x.check(event(5, 5, 5)) == log_match::next);
  }
  SECTION("with older ones left over") {
    x.put(piece(5, 2, 0, 10));
    x.put(event(5, 7, 5));
    REQUIRE(x.files() == files{3, 0, 1, 2}); // that row may yet be undone
    x.put(piece(5, 6, 0, 10));
    REQUIRE(x.end_recovery());
    REQUIRE(x.files() == files{5, 0, 4});
    REQUIRE(x.live_bytes() == 20);
  }
  SECTION("or is not") {
    x.put(piece(5, 2, 0, 20));
    REQUIRE_FALSE(x.end_recovery());
  }
}

TEST_CASE("keep: what all have kept is not undone", "[unit][keep]") {
  lab x;
  x.put(event(5, 1, 0));
  x.put(event(5, 2, 5));
  x.put(event(5, 3, 5));
  x.put({log_record::kind::commit, some, epoch{4}, 3}); // another third one
  REQUIRE(x.check(event(9, 2, 5)) == log_match::next);
  x.put({log_record::kind::commit, some, epoch{5}, 2});
  REQUIRE(x.check(event(9, 2, 5)) == log_match::stale);
  REQUIRE(x.check(event(9, 3, 5)) == log_match::next);
  auto after = event(5, 4, 5);
  after.committed = 3;
  x.put(after);
  REQUIRE(x.check(event(9, 3, 5)) == log_match::stale);
}

TEST_CASE("keep: what is in old files is named", "[unit][keep]") {
  lab x;
  x.put(event(5, 1, 0));
  x.put(event(5, 2, 5));
  REQUIRE(x.in_files_through(1) == std::vector{some});
  x.put(piece(5, 1, 0, 10));
  REQUIRE(x.in_files_through(1).empty());
  REQUIRE(x.in_files_through(2) == std::vector{some});
}

TEST_CASE("keep: half a state of a lost owner is of no use once another writes",
          "[unit][keep]") {
  lab x;
  bool recovers = GENERATE(false, true);
  if (recovers)
    x.begin_recovery();
  x.put(event(5, 1, 0));
  x.put(piece(5, 1, 0, 20));
  x.put(event(5, 2, 5));
  CHECK(x.partial_snapshot_index(some) == 1);
  x.put(event(6, 3, 5));
  CHECK(x.live_bytes() == (recovers ? 40 : 30));
  CHECK(x.partial_snapshot_index(some) == (recovers ? 1 : 0));
}

TEST_CASE("keep: the same is read again, whichever files of no use are gone",
          "[unit][keep]") {
  for (auto seed : troupe::test::seeds_of(3000)) {
    INFO(troupe::test::replay_of(seed));
    std::mt19937_64 random{seed};
    auto between = [&](std::uint64_t a, std::uint64_t b) {
      return a + random() % (b - a + 1);
    };
    lab live;
    std::vector<log_record> log;
    auto put = [&](const log_record& what) {
      live.put(log.emplace_back(what));
    };
    std::uint64_t at = 1;
    for (auto steps = between(3, 30); steps > 0; --steps) {
      auto has = live.find(some) ? live.find(some)->summary : log_summary{};
      auto last = has.last().index;
      auto open =
          between(has.committed(), last); // those behind it may be undone
      auto kind = last == 0 ? 9 : random() % 12;
      if (kind < 3 && open > 0) {
        put(piece(has.epoch_of(open).value, open, 0, 10));
      } else if (kind == 3 && open < last) {
        put({log_record::kind::truncate, some, epoch{++at}, open + 1});
      } else if (kind == 4 && random() % 4 == 0) {
        put({log_record::kind::erase, some, epoch{at++}});
      } else if (kind == 5 && random() % 4 == 0) {
        auto whole = piece(++at, between(1, last + 3), 0, 10);
        whole.type = log_record::kind::reset;
        put(whole);
      } else if (kind == 6) {
        put(event(++at, open + 1, has.epoch_of(open).value));
      } else {
        auto next = event(at, last + 1, has.last().epoch.value);
        next.committed = random() % 4 == 0 ? open : has.committed();
        put(next);
      }
    }
    for (std::uint32_t gone = 0;
         gone < log.size() && live.in_files_through(gone).empty(); ++gone) {
      INFO("seed " << seed << ", without " << gone << " of " << log.size());
      lab again;
      again.begin_recovery();
      for (again.next = gone; again.next < log.size();)
        again.put(log[again.next]);
      REQUIRE(again.end_recovery());
      REQUIRE(again.files() == live.files());
      REQUIRE(again.last(some) == live.last(some));
      REQUIRE(again.live_bytes() == live.live_bytes());
    }
  }
}

TEST_CASE("keep: half a state is given up only if its rows are there",
          "[unit][keep]") {
  lab x;
  std::uint64_t upto = GENERATE(1, 9);
  x.put(event(5, 1, 0));
  x.put(piece(5, upto, 0, 20));
  x.discard_partial_snapshots(1);
  CHECK(x.partial_snapshot_index(some) == upto);
  x.discard_partial_snapshots(2);
  CHECK(x.partial_snapshot_index(some) == (upto == 1 ? 0 : upto));
}

TEST_CASE("book: half a state is nothing of a partition, and a log that has "
          "given it up can be read",
          "[unit][keep]") {
  using replication::log_record;
  partition_key key{region_id{1}, 0};
  replication::record_index all;
  log_record piece{log_record::kind::reset, key, epoch{5}, 7};
  piece.total = 2;
  piece.body = "s";
  all.add(piece, {1, 0, 1, 0});
  CHECK(all.partitions().empty());
  std::string bytes;
  replication::write({log_record::kind::erase, key, all.last(key).epoch},
                     bytes);
  CHECK(replication::for_each_record(
      bytes, [&](const log_record& one, auto) { all.add(one, {}); }));
  CHECK(all.live_bytes() == 0);
}
