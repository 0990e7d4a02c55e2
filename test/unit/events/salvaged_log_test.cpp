// What is saved of logs of events that no start takes.
#include <test/catch.hpp>

#include <array>
#include <random>

#include <test/sim/seeds.hpp>
#include <test/sim_fs/sim_fs.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/log/salvaged_log.hpp>

using namespace troupe;
using namespace troupe::disk;
using namespace troupe::test;
using replication::log_record;

namespace {

constexpr partition_id how_many = 6;
const segment_log_settings settings{.node = node_id{1},
                                    .self = incarnation{1},
                                    .segment_bytes = 8192,
                                    .background = false,
                                    .marks_end = true};

partition_key nth(partition_id p) {
  return {region_id{1}, p};
}

template <class T>
T must(result<T> x) {
  if (!x)
    FAIL(x.error().what);
  return std::move(*x);
}

std::string text_of(const event_log& log, partition_id p) {
  proto::KeptState state;
  REQUIRE(state.ParseFromString(must(log.read_state(nth(p))).value_or("")));
  auto out = state.saved();
  for (const auto& one : state.events())
    out += one.events(0).data();
  return out;
}

struct node_disk {
  salvaged_log remains() {
    return must(salvaged_log::read(fs, "/events", settings));
  }

  void flip(const std::string& text) {
    for (const auto& path : fs.paths())
      if (auto* file = fs.find(path))
        if (auto at = file->bytes().find(text); at != std::string::npos)
          return file->flip(at, 1);
    FAIL("no file has " << text);
  }

  void harm(std::mt19937_64& random) {
    std::vector<std::string> names;
    fs.list("/events", names);
    auto path = "/events/" + names.at(random() % names.size());
    auto& file = *fs.find(path);
    auto at = random() % (file.bytes().size() + 1);
    if (auto how = random() % 8; how == 0 && names.size() > 1)
      fs.unlink(path);
    else if (how == 1)
      file.truncate(at);
    else if (how == 2)
      file.write(at, std::string(random() % 3000, '\0'));
    else if (how == 3)
      file.bad_sector = at / sector_bytes;
    else if (at < file.bytes().size())
      file.flip(at, 1);
    file.sync();
  }

  sim_fs fs{1};
  std::unique_ptr<event_log> log =
      must(event_log::open(fs, "/events", settings));
};

/// Writes the same to two disks.
class history {
public:
  /// `undoes`: a new owner's, in the place of the last one if that is not kept.
  void write(partition_id p, const std::string& text, bool undoes = false) {
    auto& [rows, kept, by] = parts_.at(p);
    if (undoes && rows.size() > kept)
      rows.pop_back();
    by += undoes ? 1 : 0;
    proto::KeptEvents events;
    events.add_events()->set_data(text);
    auto body = events.SerializeAsString();
    log_record next{log_record::kind::entry, nth(p), epoch{by},
                    rows.size() + 1};
    next.previous_epoch = rows.empty() ? epoch{} : rows.back().by;
    next.committed = kept = rows.size();
    next.body = body;
    rows.push_back({next.epoch, (rows.empty() ? "" : rows.back().all) + text});
    ever_.at(p).insert(rows.back().all);
    append(next);
  }

  void save(partition_id p) {
    auto& [rows, kept, by] = parts_.at(p);
    if (kept == 0)
      return;
    proto::KeptState state;
    state.set_saved(rows[kept - 1].all);
    replication::chunked_snapshot pieces{
        nth(p),
        {rows[kept - 1].by, kept},
        std::make_shared<const std::string>(state.SerializeAsString())};
    append(pieces.take());
  }

  /// Some partitions are far busier than others.
  void go_on(std::mt19937_64& random) {
    auto p = static_cast<partition_id>(random() % (random() % how_many + 1));
    if (random() % 8 == 0)
      save(p);
    else
      write(p, std::to_string(random()) + ',', random() % 8 == 0);
    REQUIRE(disks.at(random() % 2).log->compact());
  }

  std::string all(partition_id p) const {
    const auto& rows = parts_.at(p).rows;
    return rows.empty() ? "" : rows.back().all;
  }
  bool once_was(partition_id p, const std::string& text) const {
    return text.empty() || ever_.at(p).contains(text);
  }

  std::array<node_disk, 2> disks;

private:
  struct written {
    epoch by;
    std::string all; // up to it
  };
  struct part {
    std::vector<written> rows;
    std::uint64_t kept = 0;
    std::uint64_t by = 1;
  };

  void append(const log_record& what) {
    std::string bytes;
    replication::write(what, bytes);
    for (auto& one : disks)
      REQUIRE(one.log->append(bytes));
  }

  std::array<part, how_many> parts_;
  std::array<std::set<std::string>, how_many> ever_;
};

void copy_all(const event_log& from, event_log& to) {
  for (auto one : from.partitions())
    for (const auto& part :
         must(from.missing_records(one, {}, from.last(one).index)))
      REQUIRE(to.append(part));
}

} // namespace

TEST_CASE("remains: a partition is as it once was, and lacks nothing unless "
          "that is said [INV-KEEP-16]",
          "[unit][events]") {
  std::size_t sure = 0;
  std::size_t lacking = 0;
  std::size_t joined = 0;
  for (auto seed : troupe::test::seeds_of(400)) {
    INFO(troupe::test::replay_of(seed));
    std::mt19937_64 random{seed};
    history past;
    for (auto n = random() % 150 + 1; n > 0; --n)
      past.go_on(random);
    for (auto n = random() % 5 + 1; n > 0; --n)
      past.disks.at(n % 2).harm(random);
    std::array remains{past.disks[0].remains(), past.disks[1].remains()};
    node_disk merged;
    copy_all(remains[0].log(), *merged.log);
    while (must(remains[1].extend(*merged.log))
           || must(remains[0].extend(*merged.log)))
      ++joined;
    merged.log.reset();
    merged.log = must(event_log::open(merged.fs, "/events", settings));
    for (partition_id p = 0; p < how_many; ++p) {
      INFO("partition " << p);
      auto text = text_of(*merged.log, p);
      REQUIRE(past.once_was(p, text));
      lacking += text != past.all(p) ? 1 : 0;
      if (remains[0].ends().may_lack(nth(p), merged.log->summary_of(nth(p))))
        continue;
      REQUIRE(text == past.all(p));
      sure += remains[0].ends().any_hole() ? 1 : 0;
    }
  }
  CHECK(sure > troupe::test::by_tier(5u, 100u));
  CHECK(lacking > troupe::test::by_tier(2u, 50u));
  CHECK(joined > troupe::test::by_tier(2u, 50u));
}

TEST_CASE(
    "remains: a hole costs the partitions in it, and leaves a doubt about "
    "those that were quiet since",
    "[unit][events]") {
  history past;
  for (partition_id p = 0; p < 4; ++p)
    past.write(p, "first,");
  past.write(0, "lost,");
  for (partition_id p = 0; p < 3; ++p)
    past.write(p, "last,");
  past.write(2, "the end");
  past.disks[0].flip("lost,");
  REQUIRE(!event_log::open(past.disks[0].fs, "/events", settings));
  auto remains = past.disks[0].remains();
  auto may_lack = [&](partition_id p, const event_log& in) {
    return remains.ends().may_lack(nth(p), in.summary_of(nth(p)));
  };
  CHECK(text_of(remains.log(), 0) == "first,");
  CHECK(text_of(remains.log(), 1) == "first,last,");
  CHECK(may_lack(0, remains.log()));
  CHECK(!may_lack(1, remains.log()));
  CHECK(may_lack(3, remains.log()));

  past.disks[1].flip("last,");
  node_disk merged;
  copy_all(past.disks[1].remains().log(), *merged.log);
  CHECK(text_of(*merged.log, 0) == "first,lost,");
  CHECK(must(remains.extend(*merged.log)));
  CHECK(text_of(*merged.log, 0) == "first,lost,last,");
  CHECK(!may_lack(0, *merged.log));
}

TEST_CASE("remains: a damaged header costs nothing, and another node's file is "
          "refused",
          "[unit][events]") {
  history past;
  past.write(0, "first");
  past.write(1, "second");
  auto others = settings;
  others.node = node_id{2};
  auto refused = salvaged_log::read(past.disks[0].fs, "/events", others);
  REQUIRE(!refused);
  CHECK(refused.error().code == disk::errc::foreign);
  past.disks[0].flip("troupeRL");
  CHECK(!past.disks[0].remains().ends().any_hole());
  CHECK(text_of(past.disks[0].remains().log(), 0) == "first");
}
