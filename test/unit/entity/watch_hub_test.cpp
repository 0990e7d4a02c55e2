#include <troupe/cluster/entity/caller/watch_hub.hpp>

#include <test/catch.hpp>

#include <troupe/proto/entity.pb.h>

namespace {

struct single_partition final : troupe::entities::dispatcher::directory {
  troupe::key_layout layout_of(std::string_view) override {
    troupe::key_layout layout;
    layout.count = 1;
    return layout;
  }
};

std::string watch_answer(const std::string& key, const std::string& state) {
  troupe::proto::WatchedStates states;
  auto& entry = *states.add_entries();
  entry.set_key(key);
  entry.set_stored(true);
  entry.set_state(state);
  return states.SerializeAsString();
}

} // namespace

// INV-WATCH-3
TEST_CASE("watches: a new watcher ignores the answer to an earlier poll",
          "[unit][entity]") {
  single_partition regions;
  troupe::entities::watch_hub hub{"n1", regions};
  auto first = hub.add("r", "k");
  auto earlier = hub.take_polls().at(0).id;
  auto second = hub.add("r", "k");

  auto states = hub.answered({}, earlier, watch_answer("k", "old"));
  REQUIRE(states.size() == 1);
  CHECK(states[0].first == first);

  auto later = hub.take_polls().at(0).id;
  states = hub.answered({}, later, watch_answer("k", "new"));
  REQUIRE(states.size() == 1); // the first watcher has not resumed
  CHECK(states[0].first == second);
  CHECK(states[0].second->bytes == "new");
}
