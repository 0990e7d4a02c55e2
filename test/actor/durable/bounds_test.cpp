// What waits is bounded by its bytes, wherever these are.
#include "one_partition.hpp"

#include <string>
#include <vector>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

TEST_CASE("bounds: large answers that wait for a keeper pause their partition",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.unkept_bytes_max = 1U << 20U;
  cluster c{3, options};
  int read = 0;
  auto how = only_one();
  how.copies_min = 3;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) -> caf::behavior {
        account(self);
        return {[=](const std::string& who, const Add& x) {
                  self->persist(who, x);
                },
                [&](const std::string&, int) {
                  ++read;
                  return std::string(64U << 10U, 'x');
                }};
      },
      how);
  c.run_for(5s);
  auto owner = *bank.owner(0);
  c.crash((owner + 2) % 3);
  c.run_for(3s);
  auto from = (owner + GENERATE(0U, 1U)) % 3;
  bank.tell(from, "alice", add(1));
  std::vector<testing::answer> all;
  while (all.size() < 100)
    all.push_back(bank.request(from, "alice", 1));
  c.run_for(2s);
  CHECK(read == 8 + 16);
  c.start((owner + 2) % 3);
  for (auto& one : all)
    CHECK(one.ok());
}

TEST_CASE("bounds: long keys count on the way to another node",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.stream_bytes_max = 1U << 20U;
  cluster c{2, options};
  auto bank = c.spawn_region("bank", account, only_one());
  c.settle();
  for (const std::size_t refused : {36, 72}) { // the room comes back
    for (int i = 0; i < 100; ++i)
      bank.tell(1 - *bank.owner(0), std::string(16'200, 'k'), Total{});
    c.run_for(1s);
    CHECK(c.dead_letters().size() == refused);
  }
}
