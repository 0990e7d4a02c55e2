#include <algorithm>
#include <functional>
#include <future>

#include <test/catch.hpp>
#include <test/sim_fs/sim_fs.hpp>
#include <test/unit/log/small_settings.hpp>

#include <troupe/runtime/log/read_retry.hpp>
#include <troupe/runtime/node/disk/disk_writer.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

// On a disk in memory, with three entries. What came of it: after `stop`.
struct lab {
  using preparation = std::function<void(sim_fs&, disk::raft_store&)>;

  explicit lab(const preparation& before = {}) {
    auto opened = disk::raft_store::open(lock, small_segments());
    auto states = disk::partition_state_files::open(lock);
    REQUIRE(write(*opened->store, entries(1, 3)));
    disk::segment_log_settings late;
    late.begins_late = true;
    late.background = false;
    auto events = disk::event_log::open(fs, "/data/events", late);
    if (before)
      before(fs, *opened->store);
    writer = std::make_unique<disk_writer>(
        std::move(opened->store), std::move(*states), std::move(*events), 0,
        disk_writer::callbacks{
            [this](disk_done x) {
              done.push_back(x.what);
              if (x.what == disk_done::kind::state_read)
                found.push_back(std::move(x.found));
              if (x.what == disk_done::kind::state_read && between)
                std::exchange(between, nullptr)();
              if (wait)
                std::exchange(wait, nullptr)();
            },
            [this](const failure& x) { broken = x.detail; },
            [this](const disk::refusal& x) { refused.push_back(x.code); },
            [this](log_index at, const disk::refusal&) {
              unstored.push_back(at.value);
            },
            [this] { ++warnings; }, [](auto&&...) {}, [](auto) {},
            [](auto, auto) {}, [this](bool starved) { is_starved = starved; }},
        raft_log_mirror{{}, entries(1, 3).append});
  }

  /// Runs `f` on the writer's thread, behind all that it was given.
  void in_between(std::function<void()> f) {
    std::promise<void> ran;
    between = [&] {
      f();
      ran.set_value();
    };
    writer->perform(read_from_disk{{}, epoch{1}}, "r");
    ran.get_future().wait();
  }

  static std::shared_ptr<const std::string> map() {
    return std::make_shared<const std::string>(5000, 'm');
  }

  sim_fs fs{1};
  disk::directory_lock lock =
      std::move(*disk::directory_lock::acquire(fs, "/data"));
  std::vector<disk_done::kind> done;
  std::vector<state_on_disk> found;
  std::function<void()> wait; // after the first that is done
  std::function<void()> between;
  std::string broken;
  std::vector<disk::errc> refused;
  std::vector<std::uint64_t> unstored;
  int warnings = 0;
  std::optional<bool> is_starved; // at the last look
  std::unique_ptr<disk_writer> writer;
};

using kind = disk_done::kind;

} // namespace

TEST_CASE("disk writer: a late snapshot of a former leader is ignored",
          "[actor][node]") {
  lab l;
  l.writer->perform(store_snapshot{snapshot_at(20), l.map()});
  raft::persist_batch install;
  install.install = snapshot_at(20);
  l.writer->perform(persist{install});
  l.writer->perform(store_snapshot{snapshot_at(10), l.map()});
  l.writer->perform(persist{entries(21, 21)});
  l.writer->stop();
  CHECK(l.broken.empty());
  CHECK(
      l.done
      == std::vector{kind::snapshot_stored, kind::persisted, kind::persisted});
}

TEST_CASE("disk writer: a snapshot of the leader that finds no room is refused "
          "alone, and taken when there is some",
          "[actor][node]") {
  lab l;
  l.fs.set_capacity(l.fs.used() + 1000);
  l.writer->perform(store_snapshot{snapshot_at(20), l.map()});
  l.writer->perform(persist{entries(4, 4)});
  l.writer->stop();
  CHECK(l.broken.empty());
  CHECK(l.unstored == std::vector<std::uint64_t>{20});
  CHECK(l.done == std::vector{kind::persisted});
}

TEST_CASE("disk writer: a snapshot without room fails alone, and little room "
          "for the log is told once",
          "[actor][node]") {
  lab l;
  l.fs.set_capacity(l.fs.used() + 1000);
  l.writer->perform(save_snapshot{snapshot_at(2), l.map()});
  for (std::uint64_t i = 4; i <= 24; ++i)
    l.writer->perform(persist{entries(i, i, 400)});
  l.writer->stop();
  CHECK(l.broken.empty());
  CHECK(l.refused == std::vector{disk::errc::no_space});
  CHECK(l.warnings == 1);
}

TEST_CASE("disk writer: a log that has met a quota looks whether that is over",
          "[actor][node]") {
  lab l{[](sim_fs& fs, disk::raft_store& store) {
    fs.set_capacity(fs.used() + 1000);
    for (std::uint64_t i = 4; !store.space_low(); ++i)
      REQUIRE(write(store, entries(i, i, 400)));
    fs.set_capacity(0);
  }};
  l.writer->perform(drop_from_disk{}, "r");
  l.writer->stop();
  CHECK(l.is_starved == false);
}

TEST_CASE("disk writer: damaged or deleted files of the map are written anew",
          "[actor][node]") {
  auto snapshot = GENERATE(as<std::string>{}, "none", "own", "the leader's");
  auto [ending, is_deleted] = GENERATE(table<std::string, bool>(
      {{".log", false}, {".log", true}, {".snap", false}, {".snap", true}}));
  if (snapshot == "none" && ending == ".snap")
    return;
  lab l;
  raft::persist_batch install = entries(3, 3);
  install.install = snapshot_at(2);
  if (snapshot == "own") {
    l.writer->perform(save_snapshot{snapshot_at(2), l.map()});
  } else if (snapshot != "none") {
    l.writer->perform(store_snapshot{snapshot_at(2), l.map()});
    l.writer->perform(store_snapshot{
        snapshot_at(50), std::make_shared<const std::string>("later")});
    l.writer->perform(persist{install});
  }
  auto later = entries(39, 41, 100, 2);
  later.truncate_from = raft::log_index{39};
  l.writer->perform(persist{entries(4, 40, 400)});
  l.writer->perform(persist{later});
  l.writer->request_map_check(true);
  bool was_sound = false;
  l.in_between([&, ending = ending, is_deleted = is_deleted] {
    was_sound = l.writer->map_damage().found == 0;
    for (auto& path : l.fs.paths())
      if (path.ends_with(ending) && is_deleted)
        l.fs.unlink(path);
      else if (path.ends_with(ending))
        l.fs.find(path)->flip(ending == ".log" ? 512 : 0, 1);
  });
  l.writer->request_map_check(!is_deleted);
  l.in_between([] {});
  l.writer->request_map_check(false); // the file that was made ahead
  l.writer->perform(persist{entries(42, 42, 100, 2)});
  l.writer->stop();
  CHECK(was_sound);
  CHECK(l.broken == "");
  CHECK(l.writer->map_damage().found > 0);
  CHECK(!l.writer->map_damage().remains);
  l.writer.reset();
  auto opened = disk::raft_store::open(l.lock, small_segments());
  REQUIRE(opened);
  auto& log = opened->state.log;
  REQUIRE(log.size() == (snapshot == "none" ? 42 : 40));
  CHECK(log[log.size() - 4].term == raft::term{2});
  CHECK(log[log.size() - 5].term == raft::term{1});
}

TEST_CASE("disk writer: one failed call makes no state unreadable",
          "[actor][node]") {
  const int failures = GENERATE(1, 2);
  int calls = 0;
  auto got = disk::with_one_retry([&]() -> disk::result<int> {
    if (++calls <= failures)
      return disk::failed_call("read", "file", -EIO);
    return 7;
  });
  if (failures == 1)
    CHECK(*got == 7);
  else
    CHECK(got.error().what == "file: read failed: Input/output error");
}

TEST_CASE("disk writer: a state is read as it was last kept", "[actor][node]") {
  lab l;
  partition_key key{region_id{1}, 7};
  auto state = [](const char* text) {
    return partition_state{true, std::make_shared<const std::string>(text)};
  };
  l.writer->perform(read_from_disk{key, epoch{3}}, "r");
  l.writer->perform(keep_on_disk{key, epoch{3}, state("old")}, "r");
  l.writer->perform(keep_on_disk{key, epoch{3}, state("new")}, "r");
  l.writer->perform(read_from_disk{key, epoch{3}}, "r");
  l.writer->perform(keep_on_disk{key, epoch{4}, {}}, "r"); // it has none
  l.writer->perform(read_from_disk{key, epoch{4}}, "r");
  l.writer->stop();
  CHECK(l.broken.empty());
  REQUIRE(l.found.size() == 3);
  CHECK_FALSE(l.found[0].state);
  CHECK(l.found[0].problem.empty());
  REQUIRE(l.found[1].state);
  CHECK(*l.found[1].state->bytes == "new");
  REQUIRE(l.found[2].state);
  CHECK_FALSE(l.found[2].state->present);
}

TEST_CASE("disk writer: the log waits for a few states at most",
          "[actor][node]") {
  lab l;
  std::promise<void> given;
  l.wait = [&] { given.get_future().wait(); };
  for (partition_id p = 0; p < 200; ++p)
    l.writer->perform(keep_on_disk{{region_id{1}, p}, epoch{3}, {}}, "r");
  l.writer->perform(persist{entries(4, 4)});
  given.set_value();
  l.writer->stop();
  REQUIRE(l.done.size() == 201);
  auto at = std::find(l.done.begin(), l.done.end(), kind::persisted);
  CHECK(at - l.done.begin() <= 64);
}

TEST_CASE("row writer: rows that find no room get that of files without use",
          "[actor][node]") {
  sim_fs fs{1};
  REQUIRE(disk::make_directory(fs, "/d"));
  disk::segment_log_settings settings;
  settings.segment_bytes = 8192;
  settings.background = false;
  auto log = disk::event_log::open(fs, "/d/events", settings);
  REQUIRE(log);
  std::uint64_t number = 0;
  auto state = [&](partition_id p, std::size_t size) {
    std::string body(size, 's'), out;
    replication::write({replication::log_record::kind::snapshot,
                        {region_id{1}, p},
                        epoch{1},
                        ++number,
                        {},
                        0,
                        0,
                        size,
                        body},
                       out);
    return out;
  };
  for (partition_id i = 0; i < 40; ++i) // half of it is of use
    REQUIRE((*log)->append(state(i % 20, 6000)));
  fs.set_capacity(fs.used());
  std::promise<void> done;
  entry_writer writer{std::move(*log), [](auto&) {}, [](auto, auto) {}};
  writer.append({state(0, 20'000)}, [&] { done.set_value(); });
  CHECK(done.get_future().wait_for(std::chrono::seconds{30})
        == std::future_status::ready);
}

TEST_CASE("row writer: under a quota it is full before a write is refused, and "
          "until there is room",
          "[actor][node]") {
  sim_fs fs{1};
  REQUIRE(disk::make_directory(fs, "/d"));
  disk::segment_log_settings settings;
  settings.segment_bytes = 8192;
  settings.background = false;
  settings.begins_late = true;
  auto log = disk::event_log::open(fs, "/d/events", settings);
  REQUIRE(log);
  fs.set_capacity(12'000);
  entry_writer writer{std::move(*log), [](auto&) {}, [](auto, auto) {}};
  auto is_soon = [&](bool full, std::string rows, std::function<void()> then) {
    auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{30};
    do {
      std::promise<void> done;
      writer.append({std::exchange(rows, {})}, [&] {
        then(); // on the thread that uses the disk
        done.set_value();
      });
      done.get_future().wait();
    } while (writer.is_full() != full
             && std::chrono::steady_clock::now() < limit);
    return writer.is_full() == full;
  };
  std::string row;
  replication::write(
      {replication::log_record::kind::entry, {region_id{1}, 0}, epoch{1}, 1},
      row);
  CHECK(is_soon(true, row, [] {}));
  CHECK(writer.is_starved());
  CHECK(is_soon(false, {}, [&] { fs.set_capacity(0); }));
}

TEST_CASE("entry writer: a task that it accepts runs without another write",
          "[actor][node]") {
  sim_fs fs{1};
  REQUIRE(disk::make_directory(fs, "/d"));
  disk::segment_log_settings settings;
  settings.segment_bytes = 8192;
  settings.background = false;
  auto log = disk::event_log::open(fs, "/d/events", settings);
  REQUIRE(log);
  std::promise<void> ran;
  entry_writer writer{std::move(*log), [](auto&) {}, [](auto, auto) {}};
  std::string record;
  replication::write(
      {replication::log_record::kind::entry, {region_id{1}, 0}, epoch{1}, 1},
      record);
  auto task = [&] { ran.set_value(); };
  bool wakes = GENERATE(false, true);
  if (wakes) { // after its first pass, the thread sleeps
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
    writer.call_within(std::chrono::milliseconds{1}, task);
  }
  for (int i = 0; !wakes && !writer.call_soon(task); ++i) {
    REQUIRE(i < 10'000);
    auto done = std::make_shared<std::promise<void>>();
    writer.append({record}, [done] { done->set_value(); });
    done->get_future().wait();
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
  CHECK(ran.get_future().wait_for(std::chrono::seconds{4}) // idle: 5 s
        == std::future_status::ready);
}

TEST_CASE("entry writer: a caller writes itself, and its error ends the log",
          "[actor][node]") {
  sim_fs fs{1};
  REQUIRE(disk::make_directory(fs, "/d"));
  disk::segment_log_settings settings;
  settings.background = false;
  auto log = disk::event_log::open(fs, "/d/events", settings);
  REQUIRE(log);
  std::promise<void> failed;
  entry_writer writer{std::move(*log), [&](auto&) { failed.set_value(); },
                      [](auto, auto) {}};
  std::string record;
  replication::write(
      {replication::log_record::kind::entry, {region_id{1}, 0}, epoch{1}, 1},
      record);
  auto begin_write = [&] {
    auto thread = std::make_shared<std::promise<std::thread::id>>();
    writer.append_here(
        {record}, [thread] { thread->set_value(std::this_thread::get_id()); });
    return thread->get_future();
  };
  // Until the log's thread is idle, it takes the writes.
  for (int i = 0; begin_write().get() != std::this_thread::get_id(); ++i) {
    REQUIRE(i < 100'000);
    std::this_thread::yield();
  }
  fs.faults.call_fails_at = fs.calls() + 1; // a repetition would succeed
  auto last = begin_write();
  failed.get_future().wait();
  CHECK_THROWS_AS(last.get(), std::future_error); // never acknowledged
}
