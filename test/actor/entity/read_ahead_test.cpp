#include <troupe/actors/entity/read_ahead.hpp>

#include <semaphore>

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
