// What partitions record leaves on many threads.
#include <atomic>
#include <cstring>
#include <mutex>
#include <thread>

#include <test/actor/no_rows.hpp>
#include <test/actor/quiet_links.hpp>
#include <test/catch.hpp>
#include <troupe/actors/member/scribe.hpp>
#include <troupe/cluster/keep/book.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/work_queue.hpp>

using namespace troupe;

namespace {

/// Notes whether the rows for node 2 leave in the order of their numbers.
struct counting_links final : test::quiet_links {
  std::mutex mutex;
  std::uint64_t last = 0;
  std::atomic<int> astray{0};

  link::send_result send(node_id, const link::outgoing_frame& what) override {
    std::uint64_t number = 0;
    std::memcpy(&number, what.payload[0].data(), sizeof number);
    // So that somebody may overtake it.
    std::this_thread::sleep_for(std::chrono::microseconds{number % 4 * 20});
    std::lock_guard guard{mutex};
    astray += number != last + 1;
    last = number;
    return link::send_result::accepted;
  }
};

struct slow_disk final : test::no_rows {
  work_queue thread;

  void write(std::vector<std::string>, std::function<void()> done) override {
    thread.give(std::move(done));
  }
};

} // namespace

TEST_CASE("scribe: rows leave for another node in the order of their numbers",
          "[actor][durable]") {
  constexpr std::uint64_t rows = 3000;
  counting_links links;
  slow_disk disk;
  keep::scribe scribe{
      {node_id{1}, disk, links, [] { return boot_time{1}; }, 1u << 30}};
  scribe.connected(node_id{2});
  auto own = [&](partition_id p, bool without) {
    assignment mine;
    mine.stage = stage::running;
    mine.owner = node_id{1};
    mine.epoch = epoch{1};
    // Node 3 is not there: nothing is kept, so that nobody is to be told.
    mine.keepers = keeper_set{{node_id{1}, node_id{3}}, {}, {}};
    if (!without)
      mine.keepers->nodes.push_back(node_id{2});
    scribe.learn({region_id{1}, p}, mine);
  };
  std::vector<std::thread> all;
  for (partition_id p = 0; p < 3; ++p)
    all.emplace_back([&, p] {
      own(p, false);
      for (std::uint64_t number = 1; number <= rows; ++number) {
        keep::row row{
            keep::row::kind::events, {region_id{1}, p}, epoch{1}, number};
        row.before = number > 1 ? epoch{1} : epoch{};
        scribe.write(nullptr, row);
        if (number % 4 == 0) // what it has is asked for once more
          for (bool without : {true, false})
            own(p, without);
        // So that the disk is idle now and then.
        std::this_thread::sleep_for(std::chrono::microseconds{number % 64});
      }
    });
  for (auto& one : all)
    one.join();
  std::atomic<bool> written{false};
  scribe.after_all([&] { written = true; });
  while (!written)
    std::this_thread::yield();
  scribe.stop();
  CHECK(links.last > 1);
  CHECK(links.astray == 0);
}

TEST_CASE("scribe: the next owner's rows go behind the state of a start that "
          "failed [INV-KEEP-10]",
          "[actor][durable]") {
  using keep::row;
  struct noting_disk final : test::no_rows {
    keep::book book;
    std::function<void()> ends;

    void write(std::vector<std::string> parts,
               std::function<void()> done) override {
      for (auto& part : parts)
        keep::each_row(part, [&](const row& one, auto) {
          book.add(one, {1, 0, static_cast<std::uint32_t>(one.body.size()), 0});
        });
      ends = std::move(done);
    }
  } disk;
  test::quiet_links links;
  keep::scribe scribe{
      {node_id{1}, disk, links, [] { return boot_time{1}; }, 1u << 30}};
  scribe.open([](partition_key) { return false; });
  partition_key key{region_id{1}, 0};
  scribe.write_state(key, {epoch{1}, 7},
                     std::make_shared<const std::string>(5u << 20, 's'), true);
  scribe.write(nullptr, {row::kind::events, key, epoch{2}, 8, epoch{1}});
  std::string frame(sizeof(std::uint64_t), '\0');
  keep::write({row::kind::events, key, epoch{3}, 8, epoch{1}}, frame);
  scribe.receive(node_id{2}, frame_kind::rows, frame);
  while (disk.ends)
    std::exchange(disk.ends, {})();
  CHECK(disk.book.last(key) == keep::row_name{epoch{3}, 8});
}

TEST_CASE("scribe: what a node lacks is not read while a large first state is "
          "written [INV-KEEP-7]",
          "[actor][durable]") {
  struct noting_disk final : test::no_rows {
    std::size_t bytes = 0;
    std::function<void()> ends;
    mutable std::vector<std::size_t> read_after; // so many bytes

    void write(std::vector<std::string> parts,
               std::function<void()> done) override {
      for (auto& part : parts)
        bytes += part.size();
      ends = std::move(done);
    }
    std::optional<std::vector<std::string>>
    behind(partition_key, const std::vector<keep::row_name>&,
           std::uint64_t) const override {
      read_after.push_back(bytes);
      return std::nullopt;
    }
  } disk;
  test::quiet_links links;
  keep::scribe scribe{
      {node_id{1}, disk, links, [] { return boot_time{1}; }, 1u << 30}};
  partition_key key{region_id{1}, 0};
  assignment mine;
  mine.stage = stage::starting;
  mine.owner = node_id{1};
  mine.epoch = epoch{2};
  mine.keepers = keeper_set{{node_id{1}, node_id{2}}, {}, {}};
  scribe.connected(node_id{2});
  scribe.learn(key, mine);
  constexpr std::size_t large = 8u << 20;
  scribe.write_state(key, {epoch{1}, 7},
                     std::make_shared<const std::string>(large, 's'), true);
  scribe.write(nullptr, {keep::row::kind::events, key, epoch{2}, 8, epoch{1}});
  std::exchange(disk.ends, {})(); // the row leaves for the keeper
  proto::Kept lacks;
  lacks.set_shipment(1);
  lacks.add_misfits()->set_region(1);
  scribe.receive(node_id{2}, frame_kind::kept, lacks.SerializeAsString());
  while (disk.ends)
    std::exchange(disk.ends, {})();
  REQUIRE(disk.read_after.size() == 1);
  CHECK(disk.read_after[0] > large);
}
