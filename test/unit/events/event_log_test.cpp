#include <test/catch.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <random>

#include <test/sim/seeds.hpp>
#include <test/sim_fs/sim_fs.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/log/event_log.hpp>

using namespace troupe;
using namespace troupe::disk;
using namespace troupe::test;

namespace {

segment_log_settings small_files() {
  segment_log_settings to;
  to.cluster[0] = 7;
  to.node = node_id{1};
  to.self = incarnation{1};
  to.segment_bytes = 8192;
  to.background = false;
  to.marks_end = true;
  return to;
}

/// Partitions that record texts, and what each must have.
class event_run {
public:
  event_run(std::uint64_t seed, sim_fs& fs)
      : random_(seed), fs_(fs), simulated_(&fs) {}
  event_run(std::uint64_t seed, std::string directory)
      : random_(seed),
        fs_(posix_file_system()),
        directory_(std::move(directory)) {}

  /// Why not; empty: it is open, and has what it must.
  std::string open() {
    log_.reset();
    if (auto made = make_directory(fs_, directory_); !made)
      return made.error().what;
    auto opened = event_log::open(fs_, directory_ + "/events", small_files());
    if (!opened)
      return opened.error().what;
    log_ = std::move(*opened);
    return verify();
  }
  void close() { log_.reset(); }

  /// False: the disk has died.
  bool step() {
    std::string rows;
    after_ = kept_;
    for (auto& [p, one] : kept_)
      if (one.number > 0 && p != left)
        replication::write({replication::log_record::kind::commit, key(p),
                            epoch{one.at}, one.number},
                           rows);
    if (random_() % 8 == 0)
      put_state(rows);
    for (auto n = random_() % 6; n > 0 || rows.empty(); n -= n > 0)
      put_events(rows);
    if (!with_room([&] { return bool{log_->append(rows)}; }))
      return false;
    kept_ = after_;
    return with_room([&] {
      auto cleaned = log_->compact();
      cleans_ += cleaned && *cleaned;
      return bool{cleaned};
    });
  }

  int refusals() const { return refusals_; }

  /// What is there must be all that was kept, or that with the last batch.
  std::string verify() {
    std::string before, after;
    for (partition_id p = 0; p < 5; ++p) {
      auto has = text_of(p);
      if (has != kept_[p].text)
        before += "partition " + std::to_string(p) + " has '" + has + "', not '"
                  + kept_[p].text + "'; ";
      if (has != after_[p].text)
        after += "x";
    }
    if (before.empty())
      after_ = kept_;
    else if (after.empty())
      kept_ = after_;
    else
      return before;
    return {};
  }

  int cleans() const { return cleans_; }
  event_log& log() { return *log_; }

private:
  struct partition {
    std::string text;
    std::uint64_t number = 0;
    std::uint64_t at = 0;
    std::uint64_t since = 0; // it has been here at this epoch
  };

  // It has few rows, and of the last ones nobody says that they are kept.
  static constexpr partition_id left = 4;

  static partition_key key(partition_id p) { return {region_id{3}, p}; }

  std::string text_of(partition_id p) {
    auto bytes = log_->read_state(key(p));
    if (!bytes)
      return bytes.error().what;
    if (!*bytes)
      return {};
    proto::KeptState state;
    REQUIRE(state.ParseFromString(**bytes));
    auto out = state.saved();
    for (auto& one : state.events())
      for (auto& event : one.events())
        out += event.data();
    return out;
  }

  // What finds no room is tried again when there is some, and changes nothing
  // until then.
  bool with_room(const std::function<bool()>& f) {
    while (!f()) {
      if (!simulated_ || simulated_->dead() || !log_->is_out_of_space())
        return false;
      ++refusals_;
      simulated_->set_capacity(0);
      for (partition_id p = 0; p < 5; ++p)
        REQUIRE(text_of(p) == kept_[p].text);
    }
    return true;
  }

  void put_events(std::string& rows) {
    auto p = static_cast<partition_id>(random_() % 5);
    if (p == left && random_() % 8 != 0)
      p = 0;
    auto& to = after_[p];
    if (random_() % 50 == 0) { // it went elsewhere
      if (to.number > 0)
        replication::write(
            {replication::log_record::kind::erase, key(p), epoch{to.at}}, rows);
      to = {{}, 0, to.at, 0};
    }
    auto before = to.number == 0 ? 0 : to.at;
    if (to.number == 0 || random_() % 20 == 0)
      to.at = ++epochs_;
    if (to.number == 0)
      to.since = to.at;
    proto::KeptEvents events;
    auto& text = *events.add_events()->mutable_data();
    text = std::to_string(++texts_) + ",";
    if (to.text.size() < 3000)
      text += std::string(random_() % 200, '.');
    to.text += text;
    auto body = events.SerializeAsString();
    replication::log_record row{replication::log_record::kind::entry, key(p),
                                epoch{to.at}, ++to.number, epoch{before}};
    row.committed =
        kept_[p].number == 0 ? 0 : std::min(kept_[p].number, row.index - 1);
    if (p == left)
      row.committed /= 2;
    row.body = body;
    replication::write(row, rows);
  }

  // What an actor saves is kept by then, and written later, between rows that
  // go on from it.
  void put_state(std::string& rows) {
    auto p = static_cast<partition_id>(random_() % 5);
    auto& from = kept_[p];
    if (saved_.count(p) == 0) {
      proto::KeptState state;
      state.set_saved(from.text);
      if (from.number > 0)
        saved_[p] = {state.SerializeAsString(), from.number, from.at};
      if (from.text.size() >= 1000)
        return;
    }
    auto state = saved_.extract(p);
    auto& now = after_[p];
    if (!state || state.mapped().at < now.since || now.number == 0)
      return;
    auto& bytes = state.mapped().text;
    auto half = bytes.size() / 2;
    replication::log_record row{replication::log_record::kind::snapshot, key(p),
                                epoch{state.mapped().at},
                                state.mapped().number};
    row.total = bytes.size();
    row.body = std::string_view{bytes}.substr(0, half);
    replication::write(row, rows);
    row.offset = half;
    row.body = std::string_view{bytes}.substr(half);
    replication::write(row, rows);
  }

  std::mt19937_64 random_;
  file_system& fs_;
  sim_fs* simulated_ = nullptr;
  std::string directory_ = "/data";
  std::unique_ptr<event_log> log_;
  std::map<partition_id, partition> kept_;
  std::map<partition_id, partition> after_; // with the batch under way
  std::map<partition_id, partition> saved_; // not written yet
  std::uint64_t epochs_ = 0;
  std::uint64_t texts_ = 0;
  int cleans_ = 0;
  int refusals_ = 0; // for want of room
};

} // namespace

TEST_CASE("event_log: has all that was appended, and does not grow for ever",
          "[unit][log]") {
  sim_fs fs{1};
  event_run run{1, fs};
  REQUIRE(run.open() == "");
  std::size_t files = 0;
  for (int i = 0; i < 4000; ++i) {
    REQUIRE(run.step());
    files = std::max(files, run.log().files());
    if (i % 100 == 0)
      REQUIRE(run.verify() == "");
    if (i % 500 == 0) { // files that were used before are among them
      run.close();
      fs.crash();
      REQUIRE(run.open() == "");
    }
  }
  REQUIRE(run.cleans() > 100);
  REQUIRE(files < 40);
}

TEST_CASE("event_log: what goes past the page cache is read as it is",
          "[unit][log]") {
  auto directory =
      std::filesystem::temp_directory_path() / "troupe-events-XXXXXX";
  auto path = directory.string();
  REQUIRE(::mkdtemp(path.data()) != nullptr);
  event_run run{1, path};
  REQUIRE(run.open() == "");
  for (int i = 0; i < 1000; ++i) {
    REQUIRE(run.step());
    if (i % 10 == 0) // reads pages that are written next
      REQUIRE(run.verify() == "");
    if (i % 200 == 0)
      REQUIRE(run.open() == "");
  }
  run.close();
  std::filesystem::remove_all(path);
}

TEST_CASE("event_log: a full disk loses nothing, and it goes on with more room",
          "[unit][log]") {
  int refusals = 0;
  for (auto seed : troupe::test::seeds_of(10)) {
    INFO(troupe::test::replay_of(seed));
    INFO(seed);
    std::mt19937_64 random{seed};
    sim_fs fs{seed};
    event_run run{seed, fs};
    REQUIRE(run.open() == "");
    for (int i = 0; i < 400; ++i) {
      if (random() % 4 == 0)
        fs.set_capacity(fs.used() + random() % 20'000);
      fs.faults.copies_on_write = seed % 2 == 0;
      REQUIRE(run.step());
      if (random() % 50 == 0) {
        fs.set_capacity(0);
        run.close();
        fs.crash();
        REQUIRE(run.open() == "");
      }
    }
    REQUIRE(run.verify() == "");
    refusals += run.refusals();
  }
  REQUIRE(refusals > 10);
}

TEST_CASE("event_log: another write takes the place of one that found no room",
          "[unit][log]") {
  sim_fs fs{GENERATE(range<std::uint64_t>(0, 8))};
  REQUIRE(make_directory(fs, "/d"));
  auto log = event_log::open(fs, "/d/events", small_files());
  auto append = [&](partition_id p, const std::string& body) {
    replication::log_record row{
        replication::log_record::kind::entry, {region_id{1}, p}, epoch{3}, 1};
    row.body = body;
    std::string rows;
    replication::write(row, rows);
    return bool{(*log)->append(rows)};
  };
  REQUIRE((log && append(0, "first")));
  fs.faults.copies_on_write = true;
  fs.set_capacity(fs.used());
  REQUIRE((!append(1, "refused") && (*log)->is_out_of_space()));
  fs.set_capacity(0);
  REQUIRE(append(2, std::string(7500, 'x')));
  log = event_log::open(fs, "/d/events", small_files());
  REQUIRE(log);
  CHECK((*log)->partitions()
        == std::vector<partition_key>{{region_id{1}, 0}, {region_id{1}, 2}});
}

TEST_CASE("event_log: a power cut at any call loses nothing acknowledged",
          "[unit][log]") {
  constexpr int steps = 120;
  std::uint64_t calls = 0;
  {
    sim_fs fs{5};
    event_run run{5, fs};
    REQUIRE(run.open() == "");
    for (int i = 0; i < steps; ++i)
      REQUIRE(run.step());
    calls = fs.calls();
    REQUIRE(run.cleans() > 0);
  }
  for (std::uint64_t n = 1; n <= calls; ++n) {
    INFO("dies at call " << n << " of " << calls);
    sim_fs fs{n};
    event_run run{5, fs};
    fs.faults.dies_at = n;
    if (run.open().empty())
      for (int i = 0; i < steps && run.step(); ++i)
        continue;
    REQUIRE(fs.dead());
    run.close();
    fs.crash();
    fs.faults.dies_at = 0;
    REQUIRE(run.open() == "");
    for (int i = 0; i < 5; ++i)
      REQUIRE(run.step());
    REQUIRE(run.verify() == "");
  }
}

TEST_CASE("event_log: power cuts soon after each other lose nothing",
          "[unit][log]") {
  for (auto seed : troupe::test::seeds_of(20)) {
    INFO(troupe::test::replay_of(seed));
    INFO(seed);
    std::mt19937_64 random{seed};
    sim_fs fs{seed};
    event_run run{seed, fs};
    for (int cuts = 0; cuts < 200; ++cuts) {
      fs.faults.dies_at = fs.calls() + 1 + random() % 12;
      auto why = run.open();
      REQUIRE((why.empty() || fs.dead()));
      while (why.empty() && run.step())
        continue;
      run.close();
      fs.crash();
    }
    REQUIRE(run.open() == "");
  }
}

TEST_CASE("event_log: a file is not written again while its name may come back",
          "[unit][log]") {
  std::string name = "/d/0000000001.log", content(8192, 'x');
  for (std::uint64_t seed = 0; seed < troupe::test::scaled(80); ++seed) {
    sim_fs fs{seed};
    REQUIRE(make_directory(fs, "/d"));
    REQUIRE(replace_file(fs, name, content));
    fs.faults.dies_at = fs.calls() + 1 + seed % 8;
    segment_supply supply{fs, "/d", content.size(), false};
    if (supply.use_again(name))
      supply.request(2); // as its thread may, at once
    fs.crash();
    auto* file = fs.find(name);
    REQUIRE((!file || file->bytes() == content));
  }
}

TEST_CASE("event_log: what is missing at either end is named, until the mark "
          "is deleted",
          "[unit][log]") {
  sim_fs fs{3};
  REQUIRE(make_directory(fs, "/d"));
  auto open = [&] { return event_log::open(fs, "/d/events", small_files()); };
  {
    auto opened = open();
    REQUIRE(opened);
    std::string body(3000, 'x');
    for (partition_id p = 0; p < 6; ++p) { // two in each file
      replication::log_record row{
          replication::log_record::kind::entry, {region_id{1}, p}, epoch{3}, 1};
      row.body = body;
      std::string rows;
      replication::write(row, rows);
      REQUIRE((*opened)->append(rows));
    }
    REQUIRE((*opened)->files() == 3);
  }
  std::string named;
  SECTION("the oldest file") {
    fs.unlink("/d/events/0000000001.log");
    named = "/d/events/0000000001.log: the file is missing";
  }
  SECTION("the newest files") {
    fs.unlink("/d/events/0000000003.log");
    fs.unlink("/d/events/0000000004.log");
    named = "/d/events/0000000002.log: the log ends at byte";
  }
  SECTION("the last write") {
    auto file = fs.open("/d/events/0000000003.log", open_mode::write).handle;
    REQUIRE(write_fully(*file, "", "y", 5000));
    REQUIRE(file->fdatasync() == 0);
    named = "but 1 more writes were acknowledged";
  }
  auto refused = open();
  REQUIRE(!refused);
  CHECK_THAT(refused.error().what, troupe::test::has_text(named));
  CHECK(!open()); // nothing was changed
  fs.unlink("/d/events.end");
  CHECK(open());
}

TEST_CASE("event_log: cleaning waits until damaged bytes are of no use",
          "[unit][log]") {
  sim_fs fs{9};
  event_run run{9, fs};
  REQUIRE(run.open() == "");
  partition_key cold{region_id{1}, 2};
  replication::log_record row{replication::log_record::kind::entry, cold,
                              epoch{3}, 1};
  row.body = "a cold event";
  std::string rows;
  replication::write(row, rows);
  if (GENERATE(true, false))
    replication::write(
        {replication::log_record::kind::commit, cold, epoch{3}, 1}, rows);
  REQUIRE(run.log().append(rows));
  std::string path = "/data/events/0000000001.log";
  auto flip = [&, at = read_file(fs, path)->find("cold")] {
    fs.find(path)->flip(at, 2);
  };
  flip();
  auto go_on = [&] {
    for (int i = 0; i < 1500; ++i)
      REQUIRE(run.step());
    for (int i = 0; *run.log().compact(true); ++i)
      REQUIRE(i < 1000); // it rests
    REQUIRE(run.verify() == "");
  };
  go_on();
  CHECK(run.log().damage().why.starts_with(path + ": damaged at "));
  SECTION("as the copy is dropped") {
    rows.clear();
    replication::write(
        {replication::log_record::kind::erase, cold, epoch{3}, 0}, rows);
    REQUIRE(run.log().append(rows));
  }
  SECTION("or can be read again") {
    flip();
    run.log().check_files();
    CHECK(!run.log().has_unreadable());
  }
  go_on();
  CHECK(!run.log().damage().remains);
  CHECK(fs.find(path) == nullptr);
  CHECK(run.open() == "");
}

TEST_CASE("event_log: bytes that changed on the disk are not served",
          "[unit][log]") {
  sim_fs fs{9};
  REQUIRE(make_directory(fs, "/data"));
  auto opened = event_log::open(fs, "/data", small_files());
  REQUIRE(opened);
  auto& log = **opened;
  partition_key key{region_id{1}, 2};
  replication::log_record row{replication::log_record::kind::entry, key,
                              epoch{3}, 1};
  row.body = "the only event";
  std::string rows;
  replication::write(row, rows);
  REQUIRE(log.append(rows));
  REQUIRE(log.append(rows)); // known already
  auto path = "/data/0000000001.log";
  auto at = read_file(fs, path)->find("only");
  auto file = fs.open(path, open_mode::write).handle;
  iovec part{rows.data(), 1};
  REQUIRE(file->pwritev({&part, 1}, at) == 1);
  REQUIRE(file->fdatasync() == 0);
  auto state = log.read_state(key);
  REQUIRE(!state);
  REQUIRE(state.error().what.starts_with(path + std::string{": damaged at "}));
  REQUIRE(log.last(key) == replication::entry_id{epoch{3}, 1});
  opened = event_log::open(fs, "/data", small_files());
  REQUIRE(!opened);
  REQUIRE(opened.error().what.starts_with(path + std::string{": damaged at "}));
}

TEST_CASE("event_log: scattered rows cost their own reads, and are cleaned a "
          "few at a time",
          "[unit][events]") {
  using replication::log_record;
  constexpr partition_id quiet = 40; // partitions that never save
  sim_fs fs{1};
  auto settings = small_files();
  settings.segment_bytes = 1u << 20;
  REQUIRE(make_directory(fs, "/d"));
  auto opened = event_log::open(fs, "/d/events", settings);
  REQUIRE(opened);
  auto& log = **opened;
  std::string large(100'000, 's');
  for (std::uint64_t batch = 1; batch <= 60; ++batch) {
    std::string rows;
    for (partition_id p = 0; p < quiet; ++p)
      for (auto number : {2 * batch - 1, 2 * batch}) {
        log_record one{
            log_record::kind::entry, {region_id{3}, p}, epoch{1}, number};
        one.previous_epoch = epoch{number > 1};
        one.committed = number - 1;
        one.body = "event";
        replication::write(one, rows);
      }
    log_record state{
        log_record::kind::snapshot, {region_id{3}, quiet}, epoch{1}, batch};
    state.total = large.size();
    state.body = large;
    replication::write(state, rows);
    REQUIRE(log.append(rows));
  }
  auto before = fs.bytes_read();
  REQUIRE(log.read_state({region_id{3}, 7}));
  CHECK(fs.bytes_read() - before < 120 * 4096);
  REQUIRE(log.files() > 4);
  for (bool more = true; more;) {
    before = fs.bytes_read();
    auto cleaned = log.compact();
    REQUIRE(cleaned);
    REQUIRE(fs.bytes_read() - before < 2u << 20);
    more = *cleaned;
  }
  CHECK(log.files() == 4);
  for (partition_id p = 0; p < quiet; ++p) {
    auto has = log.read_state({region_id{3}, p});
    REQUIRE((has && *has));
    CHECK(std::ranges::count(**has, 'v') == 120);
  }
}

TEST_CASE("event_log: one long history is cleaned a part at a time",
          "[unit][events]") {
  using replication::log_record;
  sim_fs fs{1};
  auto settings = small_files();
  settings.segment_bytes = 4u << 20;
  REQUIRE(make_directory(fs, "/d"));
  auto opened = event_log::open(fs, "/d/events", settings);
  REQUIRE(opened);
  auto& log = **opened;
  partition_key quiet{region_id{3}, 0}, busy{region_id{3}, 1};
  std::string large(10'000, 's');
  std::uint64_t number = 0;
  auto append = [&] {
    std::string rows;
    ++number;
    replication::write({log_record::kind::entry, quiet, epoch{1}, number,
                        epoch{number > 1}, number - 1, 0, 0, "event"},
                       rows);
    replication::write({log_record::kind::snapshot,
                        busy,
                        epoch{1},
                        number,
                        {},
                        0,
                        0,
                        large.size(),
                        large},
                       rows);
    REQUIRE(log.append(rows));
  };
  while (log.files() <= 4)
    append();
  for (bool more = true; more; append()) {
    auto before = fs.bytes_read();
    auto cleaned = log.compact(true);
    REQUIRE(cleaned);
    REQUIRE(fs.bytes_read() - before < 2u << 20);
    more = *cleaned;
  }
  CHECK(log.files() <= 4);
  CHECK(std::ranges::count(**log.read_state(quiet), 'v')
        >= static_cast<long>(number));
  CHECK(log.last(quiet).index == number);
}

namespace {

/// Whole states, in pieces of half a file, on a disk that may have a limit.
struct states_on_disk {
  sim_fs fs{1};
  std::unique_ptr<event_log> log;
  std::uint64_t capacity = ~std::uint64_t{0};
  std::uint64_t number = 0;
  static constexpr std::size_t file = 64u << 10;

  states_on_disk() {
    REQUIRE(make_directory(fs, "/d"));
    open();
  }
  void open() {
    auto settings = small_files();
    settings.segment_bytes = file;
    log.reset();
    auto opened = event_log::open(fs, "/d/events", settings);
    REQUIRE(opened);
    log = std::move(*opened);
  }
  void limit(std::uint64_t bytes) { fs.set_capacity(capacity = bytes); }
  void save(partition_id p, std::size_t files) {
    std::string piece(file / 2 - 1024, 's');
    auto total = 2 * files * piece.size();
    ++number;
    for (std::uint64_t at = 0; at < total; at += piece.size())
      append({replication::log_record::kind::snapshot,
              {region_id{1}, p},
              epoch{1},
              number,
              {},
              0,
              at,
              total,
              piece});
  }
  void append(const replication::log_record& what) {
    std::string bytes;
    replication::write(what, bytes);
    REQUIRE(log->append(bytes));
  }
  void clean(bool needs_room = false) {
    for (int steps = 0; steps < 10'000; ++steps) {
      auto cleaned = log->compact(needs_room, capacity - fs.used());
      REQUIRE(cleaned);
      if (!*cleaned)
        return;
    }
    FAIL("it never ends");
  }
};

} // namespace

TEST_CASE("event_log: what is deleted gives its room back at once",
          "[unit][events]") {
  states_on_disk x;
  x.save(0, 1);
  x.save(1, 60);
  x.clean();
  REQUIRE(x.log->files() > 60);
  x.append({replication::log_record::kind::erase, {region_id{1}, 1}, epoch{1}});
  x.clean();
  CHECK(x.log->files() <= 4);
  CHECK(x.log->partitions().size() == 1);
}

TEST_CASE("event_log: cleaning keeps up with large batches", "[unit][events]") {
  using replication::log_record;
  constexpr partition_id lasting = 20; // partitions that never save
  constexpr std::uint64_t each = 50;   // rows in a batch
  states_on_disk x;
  std::string large(x.file / 4, 's');
  std::uint64_t used = 0;
  for (std::uint64_t batch = 0; batch < 200; ++batch) {
    std::string rows;
    for (partition_id p = 0; p < lasting; ++p)
      for (auto n = batch * each + 1; n <= (batch + 1) * each; ++n)
        replication::write({log_record::kind::entry,
                            {region_id{1}, p},
                            epoch{1},
                            n,
                            epoch{n > 1},
                            n - 1,
                            0,
                            0,
                            "event"},
                           rows);
    replication::write({log_record::kind::snapshot,
                        {region_id{2}, 0},
                        epoch{1},
                        batch + 1,
                        {},
                        0,
                        0,
                        large.size(),
                        large},
                       rows);
    REQUIRE(x.log->append(rows));
    REQUIRE(x.log->compact()); // the next batch is there at once
  }
  for (auto key : x.log->partitions())
    used += x.log->bytes(key);
  CHECK(x.log->files() * x.file < 4 * used + 4 * x.file);
}

TEST_CASE("event_log: a disk of less than three times its use does not fill up",
          "[unit][events]") {
  states_on_disk x;
  x.limit(110 * x.file);
  x.save(0, 30); // it rests
  for (int i = 0; i < 300; ++i) {
    x.save(1 + static_cast<partition_id>(i % 10), 1);
    x.clean();
  }
  CHECK(x.log->bytes({region_id{1}, 0}) > 29 * x.file);
}

TEST_CASE("event_log: a restart in the middle of a copy leaves room for the "
          "next one",
          "[unit][events]") {
  states_on_disk x;
  x.limit((250 + 100 + 19) * x.file); // as the manual says
  x.save(0, 100);                     // it rests
  bool restarted = false;
  for (int i = 0; i < 500; ++i) {
    x.save(1, 1);
    auto before = x.fs.used();
    while (!restarted && *x.log->compact(false, x.capacity - x.fs.used()))
      if (x.fs.used() > before + 80 * x.file) {
        x.open();
        restarted = true;
      }
    x.clean();
  }
  CHECK(restarted);
  CHECK(x.log->bytes({region_id{1}, 0}) > 95 * x.file);
}

TEST_CASE("event_log: a batch that finds no room takes none",
          "[unit][events]") {
  states_on_disk x;
  x.save(0, 2);
  auto before = x.fs.used();
  x.limit(before + 10 * x.file);
  std::string state(20 * x.file, 's'), bytes;
  replication::write({replication::log_record::kind::snapshot,
                      {region_id{1}, 1},
                      epoch{1},
                      1,
                      {},
                      0,
                      0,
                      state.size(),
                      state},
                     bytes);
  REQUIRE_FALSE(x.log->append(bytes));
  CHECK(x.log->is_out_of_space());
  CHECK(x.fs.used() <= before + 2 * x.file);
  x.save(0, 2);
  x.open();
  CHECK(x.log->partitions().size() == 1);
}

TEST_CASE("event_log: a copy that would not fit is not begun, and cleaning for "
          "room comes to an end",
          "[unit][events]") {
  states_on_disk x;
  x.save(0, 30);
  for (int i = 0; i < 100; ++i)
    x.save(1, 1);
  auto before = x.fs.used();
  x.limit(before + 25 * x.file);
  x.clean(true);
  CHECK(x.fs.used() == before);
  x.limit(before + 35 * x.file);
  x.clean(true);
  CHECK(x.log->files() < 45);
}

TEST_CASE("event_log: a state that rests does not grow by being cleaned",
          "[unit][events]") {
  using replication::log_record;
  sim_fs fs{1};
  REQUIRE(make_directory(fs, "/d"));
  auto log = event_log::open(fs, "/d/events", small_files());
  REQUIRE(log);
  auto save = [&](partition_key key, std::uint64_t number, std::size_t size) {
    std::string state(size, 's'), bytes;
    replication::write({log_record::kind::snapshot,
                        key,
                        epoch{1},
                        number,
                        {},
                        0,
                        0,
                        size,
                        state},
                       bytes);
    REQUIRE((*log)->append(bytes));
    for (bool more = true; more;) {
      auto cleaned = (*log)->compact();
      REQUIRE(cleaned);
      more = *cleaned;
    }
  };
  partition_key rests{region_id{1}, 0}, busy{region_id{2}, 0};
  save(rests, 1, 10);
  for (std::uint64_t number = 1; number <= 100; ++number)
    save(busy, number, 3000);
  CHECK((*log)->files() < 10);
  CHECK((*log)->bytes(rests) == 10);
}

TEST_CASE("event_log: rows that are never said to be kept hold no file, and "
          "can still be undone",
          "[unit][events]") {
  using replication::log_record;
  sim_fs fs{1};
  REQUIRE(make_directory(fs, "/d"));
  auto open = [&] { return event_log::open(fs, "/d/events", small_files()); };
  auto log = open();
  REQUIRE(log);
  auto append = [&](const log_record& what) {
    std::string bytes;
    replication::write(what, bytes);
    REQUIRE((*log)->append(bytes));
    for (bool more = true; more;) {
      auto cleaned = (*log)->compact();
      REQUIRE(cleaned);
      more = *cleaned;
    }
  };
  partition_key left{region_id{1}, 0}, busy{region_id{2}, 0};
  auto kept = GENERATE(0u, 2u);
  for (std::uint64_t number = 1; number <= 4; ++number)
    append({log_record::kind::entry, left, epoch{1}, number, epoch{number > 1},
            std::min<std::uint64_t>(kept, number - 1), 0, 0, "event"});
  std::string state(3000, 's');
  for (std::uint64_t number = 1; number <= 100; ++number)
    append({log_record::kind::snapshot,
            busy,
            epoch{1},
            number,
            {},
            0,
            0,
            state.size(),
            state});
  CHECK((*log)->files() < 10);
  log->reset();
  log = open();
  REQUIRE(log);
  CHECK((*log)->last(left) == replication::entry_id{epoch{1}, 4});
  CHECK((*log)->summary_of(left).committed() == kept);
  CHECK(std::ranges::count(**(*log)->read_state(left), 'v') == 4);
  append({log_record::kind::entry, left, epoch{2}, 3, epoch{1}});
  CHECK((*log)->last(left) == replication::entry_id{epoch{2}, 3});
}
