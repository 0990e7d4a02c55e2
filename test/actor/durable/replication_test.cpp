// What partitions record leaves on many threads.
#include <atomic>
#include <cstring>
#include <mutex>
#include <thread>

#include <test/actor/no_rows.hpp>
#include <test/actor/quiet_links.hpp>
#include <test/catch.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/cluster/replication/record_index.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/support/work_queue.hpp>

using namespace troupe;

namespace {

/// Notes whether the rows for node 2 leave in the order of their numbers.
struct counting_links final : test::quiet_links {
  std::mutex mutex;
  std::uint64_t last = 0;
  std::atomic<int> astray{0};

  link::send_result send(node_id, const link::outgoing_frame& what) override {
    if (what.kind != static_cast<std::uint8_t>(frame_kind::rows))
      return link::send_result::accepted;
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
  work_queue thread{"disk"};

  void append(std::vector<std::string>, std::function<void()> done) override {
    thread.give(std::move(done));
  }
};

using replication::entry_id;
using replication::log_record;

constexpr partition_key key{region_id{1}, 0};

/// Writes when it is told to, into a book.
struct noting_disk final : test::no_rows {
  replication::record_index book;
  std::function<void()> ends;
  mutable std::vector<entry_id> read_at; // what it had then
  bool starved = false;

  bool is_starved() const override { return starved; }
  entry_id last(partition_key of) const override { return book.last(of); }

  void append(std::vector<std::string> parts,
              std::function<void()> done) override {
    ends = [this, parts = std::move(parts), done = std::move(done)] {
      for (auto& part : parts)
        replication::for_each_record(part, [&](const log_record& one, auto) {
          book.add(one, {1, 0, static_cast<std::uint32_t>(one.body.size()), 0});
        });
      done();
    };
  }
  std::optional<std::vector<std::string>>
  read_missing(replication::gap& missing) const override {
    read_at.push_back(book.last(missing.key));
    return std::nullopt;
  }
  void discard_partial_snapshot(partition_key of) override {
    book.discard_partial_snapshot(of);
  }
};

/// Node 1.
struct bench {
  noting_disk disk;
  counting_links links;
  boot_time now{1};
  std::uint64_t busy_rows = 0;
  replication::replication_driver driver{
      {{node_id{1}, incarnation{2}, 1u << 30}, disk, disk, links, [this] {
         return now;
       }}};

  explicit bench(bool is_up = true) {
    if (is_up)
      driver.open({});
  }
  void owner(std::uint64_t node, epoch at, partition_key of = key) {
    assignment next;
    next.stage = stage::running;
    next.owner = node_id{node};
    next.epoch = at;
    // Node 3 is not there: nothing is kept, so that nobody is to be told.
    next.replicas = replica_set{{node_id{1}, node_id{2}, node_id{3}}, {}, {}};
    driver.assign(of, next, {});
  }
  void begin_with(entry_id upto, std::size_t bytes) {
    driver.add_initial_snapshot(
        key, upto, std::make_shared<const std::string>(bytes, 's'));
  }
  void receive(const log_record& what) {
    std::string frame(sizeof(std::uint64_t), '\0');
    replication::write(what, frame);
    driver.receive(node_id{2}, frame_kind::rows, frame);
  }
  /// With rows of another partition.
  void fill_a_batch() {
    constexpr partition_key busy{region_id{1}, 1};
    if (busy_rows == 0)
      owner(1, epoch{2}, busy);
    std::string large(1u << 20, 'e');
    for (int i = 0; i < 3; ++i) {
      log_record next{log_record::kind::entry, busy, epoch{2}, ++busy_rows};
      next.previous_epoch = busy_rows > 1 ? epoch{2} : epoch{};
      next.body = large;
      driver.append(nullptr, nullptr, next);
    }
  }
  void write_one() { std::exchange(disk.ends, {})(); }
  void write_all() {
    while (disk.ends)
      write_one();
  }
};

replication::chunked_snapshot in_two_pieces(entry_id upto) {
  return {
      key, upto,
      std::make_shared<const std::string>(2 * replication::chunk_bytes, 's'),
      true};
}

} // namespace

TEST_CASE(
    "replication: rows leave for another node in the order of their numbers",
    "[actor][durable]") {
  constexpr std::uint64_t rows = 3000;
  counting_links links;
  slow_disk disk;
  replication::replication_driver driver{
      {{node_id{1}, {}, 1u << 30}, disk, disk, links, [] {
         return boot_time{1};
       }}};
  driver.connected(node_id{2});
  auto own = [&](partition_id p, bool without) {
    assignment mine;
    mine.stage = stage::running;
    mine.owner = node_id{1};
    mine.epoch = epoch{1};
    // Node 3 is not there: nothing is kept, so that nobody is to be told.
    mine.replicas = replica_set{{node_id{1}, node_id{3}}, {}, {}};
    if (!without)
      mine.replicas->nodes.push_back(node_id{2});
    driver.assign({region_id{1}, p}, mine, {});
  };
  std::vector<std::thread> all;
  for (partition_id p = 0; p < 3; ++p)
    all.emplace_back([&, p] {
      own(p, false);
      for (std::uint64_t number = 1; number <= rows; ++number) {
        replication::log_record row{replication::log_record::kind::entry,
                                    {region_id{1}, p},
                                    epoch{1},
                                    number};
        row.previous_epoch = number > 1 ? epoch{1} : epoch{};
        driver.append(nullptr, nullptr, row);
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
  driver.after_sync([&] { written = true; });
  while (!written)
    std::this_thread::yield();
  driver.stop();
  CHECK(links.last > 1);
  CHECK(links.astray == 0);
}

TEST_CASE(
    "replication: the next owner's rows go behind the state of a start that "
    "failed [INV-KEEP-10]",
    "[actor][durable]") {
  bench b;
  b.begin_with({epoch{1}, 7}, 5u << 20);
  b.driver.append(nullptr, nullptr,
                  {log_record::kind::entry, key, epoch{2}, 8, epoch{1}});
  b.receive({log_record::kind::entry, key, epoch{3}, 8, epoch{1}});
  b.write_all();
  CHECK(b.disk.book.last(key) == entry_id{epoch{3}, 8});
}

TEST_CASE(
    "replication: what a node lacks is not read while a large first state is "
    "written [INV-KEEP-7]",
    "[actor][durable]") {
  bench b;
  b.driver.connected(node_id{2});
  b.owner(1, epoch{2});
  b.begin_with({epoch{1}, 7}, 8u << 20);
  b.driver.append(nullptr, nullptr,
                  {log_record::kind::entry, key, epoch{2}, 8, epoch{1}});
  b.write_one(); // the row leaves for the keeper
  proto::Kept lacks;
  lacks.set_shipment(b.links.last);
  lacks.add_misfits()->set_region(1);
  b.driver.receive(node_id{2}, frame_kind::kept, lacks.SerializeAsString());
  b.write_all();
  CHECK(b.disk.read_at == std::vector{entry_id{epoch{2}, 8}});
}

TEST_CASE(
    "replication: the state of an actor that was replaced while it loaded does "
    "not end the one that the next owner sends [INV-KEEP-5]",
    "[actor][durable]") {
  bench b;
  b.owner(2, epoch{3});
  auto sent = in_two_pieces({epoch{3}, 150});
  b.receive(sent.take());
  b.begin_with({epoch{1}, 100}, 10);
  b.write_all();
  b.receive(sent.take());
  b.receive({log_record::kind::entry, key, epoch{3}, 151, epoch{3}});
  b.write_all();
  CHECK(b.disk.book.last(key) == entry_id{epoch{3}, 151});
}

TEST_CASE("replication: no row is taken before the map shows the node up "
          "[INV-KEEP-5]",
          "[actor][durable]") {
  bench b{false};
  b.receive({log_record::kind::entry, key, epoch{3}, 1});
  b.write_all();
  CHECK(b.disk.book.last(key).index == 0);
  bool was_replaced = GENERATE(false, true); // while this node was away
  if (was_replaced)
    b.owner(3, epoch{4});
  b.driver.open({});
  b.write_all();
  CHECK(b.disk.book.last(key).index == (was_replaced ? 0 : 1));
}

TEST_CASE("replication: a state gets its turn though rows never end",
          "[actor][durable]") {
  bench b;
  for (int i = 0; i < 3; ++i)
    b.fill_a_batch();
  b.begin_with({epoch{1}, 7}, 10);
  for (int i = 0; i < 5; ++i) {
    b.fill_a_batch();
    b.write_one();
  }
  CHECK(b.disk.book.last(key) == entry_id{epoch{1}, 7});
}

TEST_CASE("replication: half a state whose rest does not come keeps no file",
          "[actor][durable]") {
  using namespace std::chrono_literals;
  bench b;
  b.owner(2, epoch{3});
  auto sent = in_two_pieces({epoch{3}, 150});
  b.receive(sent.take());
  auto look = [&] { b.driver.tick(1h, {}, [](node_id) { return false; }); };
  auto pass = [&](boot_time span) { // with nothing else to write
    b.write_all();
    b.now += span;
    look();
    b.write_all();
  };
  pass(1min);
  pass(1s);
  CHECK(b.disk.book.in_files_through(1) == std::vector{key});
  SECTION("it is given up") {
    pass(1min);
    CHECK(b.disk.book.in_files_through(1).empty());
  }
  SECTION("but not one that begins just then") {
    b.write_all();
    b.now += 1min;
    b.driver.after_sync([] {});
    b.fill_a_batch(); // so that the batch which gives it up has to wait
    b.write_one();
    look();
    auto again = in_two_pieces({epoch{3}, 150});
    b.receive(again.take());
    b.write_all();
    b.receive(again.take());
    b.write_all();
    CHECK(b.disk.book.last(key) == entry_id{epoch{3}, 150});
  }
}

TEST_CASE(
    "replication: a large state leaves as fast as keepers take it, and others "
    "pass it",
    "[actor][durable]") {
  constexpr std::size_t mib = 1u << 20;
  constexpr partition_key large{region_id{1}, 1};
  bench b;
  b.driver.connected(node_id{2});
  b.owner(1, epoch{2}, large);
  b.driver.append(nullptr, nullptr,
                  {log_record::kind::entry, large, epoch{2}, 1});
  b.driver.add_snapshot(large, {epoch{2}, 1},
                        std::make_shared<const std::string>(32 * mib, 's'));
  b.write_all();
  CHECK(b.disk.book.live_bytes() / mib == 4);
  b.begin_with({epoch{1}, 7}, 10);
  b.write_all();
  CHECK(b.disk.book.last(key) == entry_id{epoch{1}, 7});
  proto::Kept stale; // to the start before, which had come as far
  stale.set_shipment(b.links.last % 1024);
  b.driver.receive(node_id{2}, frame_kind::kept, stale.SerializeAsString());
  b.write_all();
  CHECK(b.disk.book.live_bytes() / mib == 4);
  for (int i = 0; i < 7; ++i) {
    proto::Kept all;
    all.set_shipment(b.links.last);
    b.driver.receive(node_id{2}, frame_kind::kept, all.SerializeAsString());
    b.write_all();
  }
  CHECK(b.disk.book.find(large)->snapshot.bytes == 32 * mib);
}

TEST_CASE("replication: a state that waits for a keeper holds up no other",
          "[actor][durable][replication]") {
  constexpr partition_key large{region_id{1}, 1};
  bench b;
  b.driver.connected(node_id{2}); // which says nothing
  b.owner(1, epoch{2}, large);
  assignment without;
  without.stage = stage::running;
  without.owner = node_id{1};
  without.epoch = epoch{2};
  without.replicas = replica_set{{node_id{1}, node_id{3}}, {}, {}};
  b.driver.assign(key, without, {});
  for (auto one : {large, key}) {
    b.driver.append(nullptr, nullptr,
                    {log_record::kind::entry, one, epoch{2}, 1});
    auto bytes = one == large ? 32u << 20 : 10;
    b.driver.add_snapshot(one, {epoch{2}, 1},
                          std::make_shared<const std::string>(bytes, 's'));
  }
  for (int i = 0; i < 10; ++i) {
    b.write_all();
    b.now += std::chrono::milliseconds{50};
    b.driver.tick(std::chrono::hours{1}, {}, [](node_id) { return false; });
  }
  CHECK(b.disk.book.find(large)->snapshot.bytes == 0);
  CHECK(b.disk.book.find(key)->snapshot.bytes == 10);
}

TEST_CASE("replication: the last room of a log is left for deletions",
          "[actor][durable]") {
  bench b;
  b.owner(2, epoch{3});
  b.disk.starved = true;
  std::string large(3u << 20, 'e');
  for (std::uint64_t number = 1; number <= 4; ++number) {
    log_record next{log_record::kind::entry, key, epoch{3}, number};
    next.previous_epoch = number > 1 ? epoch{3} : epoch{};
    next.body = large;
    b.receive(next);
    b.write_all();
  }
  CHECK(b.disk.book.last(key).index == 2);
  b.receive({log_record::kind::erase, key, epoch{3}});
  b.write_all();
  CHECK(b.disk.book.live_bytes() == 0);
}
