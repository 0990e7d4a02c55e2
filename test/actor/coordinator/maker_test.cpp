#include <test/catch.hpp>

#include <semaphore>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <troupe/actors/coordinator/actor_maker.hpp>

using namespace troupe;

TEST_CASE("maker: owners go before standbys, and who is called off is not made",
          "[actor][coordinator]") {
  caf::actor_system_config config;
  caf::actor_system sys{config};
  std::counting_semaphore<> entered{0};
  std::counting_semaphore<> go_on{0};
  std::counting_semaphore<> woken{0};
  actor_maker maker{sys, true};
  maker.tell([&] { woken.release(); });
  auto key = [](partition_id p) { return partition_key{region_id{1}, p}; };
  auto order = [&](partition_id p, epoch at) {
    maker.order(
        [&](caf::actor_system&, const partition_context& with) -> caf::actor {
          if (with.key.partition == 0) {
            entered.release();
            go_on.acquire();
          }
          throw std::runtime_error{"made"};
        },
        {nullptr, key(p), at, {}});
  };
  order(0, epoch{5});
  entered.acquire();
  order(1, {});
  order(2, epoch{5});
  order(3, epoch{5});
  maker.cancel(key(0), epoch{5}); // too late
  maker.cancel(key(2), epoch{4}); // not this one
  maker.cancel(key(3), epoch{5});
  CHECK(maker.busy().value_or(actor_maker::at_work{}).key == key(0));
  go_on.release();
  std::string all;
  for (int count = 0; count < 4;) {
    woken.acquire();
    for (auto& one : maker.take()) {
      all += std::to_string(one.key.partition) + (one.why.empty() ? "-" : "+");
      ++count;
    }
  }
  CHECK(all == "3-0+2+1+");
  CHECK_FALSE(maker.busy());
}
