#include <troupe/actors/entity/read_ahead.hpp>

#include <semaphore>
#include <thread>

#include <test/catch.hpp>
#include <troupe/runtime/store/memory_store.hpp>
#include <troupe/runtime/store/record_store.hpp>

TEST_CASE("read ahead: a disk that hangs fills no queue", "[actor][entity]") {
  using namespace troupe;
  struct hanging_store : storage::memory_store {
    bool get(std::string_view, std::string&) const override {
      hangs.wait(true);
      return false;
    }
    std::atomic<bool> hangs{true};
  };
  auto disk = std::make_shared<hanging_store>();
  storage::record_store records{disk};
  std::set<entities::record_name> half;
  while (half.size() < entities::read_ahead::pending_max / 2)
    half.insert({entities::table::states, std::to_string(half.size())});
  std::counting_semaphore<> ended{0};
  entities::read_ahead reader;
  auto start = [&](partition_id p) {
    return reader.start(records, {region_id{1}, p}, half,
                        [&] { ended.release(); });
  };
  CHECK(start(0));
  CHECK_FALSE(start(0)); // the rest is for other partitions
  CHECK(start(1));
  CHECK_FALSE(start(2));
  disk->hangs = false;
  disk->hangs.notify_all();
  for (int i = 0; i < 2; ++i)
    REQUIRE(ended.try_acquire_for(std::chrono::minutes{1}));
  CHECK(start(0));
}

TEST_CASE("read ahead: it is for reads that wait, and its own hits keep it on",
          "[actor][entity]") {
  using namespace troupe;
  using namespace std::chrono_literals;
  struct timed_store : storage::memory_store {
    bool get(std::string_view key, std::string&) const override {
      if (key.ends_with("waits"))
        std::this_thread::sleep_for(500us);
      auto until = std::chrono::steady_clock::now() + 1ms;
      while (key.ends_with("spins") && std::chrono::steady_clock::now() < until)
        ;
      return false;
    }
  };
  storage::record_store records{std::make_shared<timed_store>()};
  auto source = records.open({region_id{1}, 0});
  auto is_slow_after = [&](int rounds, std::vector<std::string> keys) {
    for (std::string value; rounds > 0; --rounds)
      for (const auto& key : keys)
        source->get(entities::table::states, key, value);
    return records.reads_slowly();
  };
  CHECK_FALSE(is_slow_after(100, {"spins"}));
  CHECK(is_slow_after(100, {"waits"}));
  CHECK(is_slow_after(100, {"waits", "cached"}));
  CHECK_FALSE(is_slow_after(200, {"cached"}));
}
