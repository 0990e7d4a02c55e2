#include "world.hpp"

#include <test/mutated.hpp>

namespace probe {

using namespace std::chrono_literals;
using namespace troupe::entities;
using troupe::test::mutated;

TEST_CASE("entity format: corrupt batches and replies end each call once",
          "[sim][entity]") {
  troupe::raft::random_engine random{1};
  for (int i = 0; i < 3000; ++i) {
    world w{1};
    std::uint64_t last = 2;
    channel sender{last, batch_bytes_max};
    for (std::uint64_t order : {1, 2}) {
      auto item = std::make_unique<queued_item>();
      item->number = item->order = order;
      item->request = {item_kind::call, "probe", "k0", name_of<Step>(),
                       "\10\1"};
      sender.push(std::move(item));
    }
    auto batch = sender.take_batch(
        {}, {world::initial_partitions, "c", {}, troupe::wall_time{1h}});
    std::string reply;
    w.host_of("k0").run_batch(i % 2 ? mutated(batch, random) : batch, reply);
    finished_calls finished;
    sender.answered({}, i % 2 ? reply : mutated(reply, random), finished);
    REQUIRE(finished.size() + sender.take_all().size() == 2);
  }
}

} // namespace probe
