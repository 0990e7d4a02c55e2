// A stream that is the log of a region in memory.
#include "world.hpp"

#include <troupe/runtime/testing/stream.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

caf::behavior
list(stateful_partition<std::map<std::string, std::string>>* self) {
  return {[=](const std::string& key, int number) {
            self->state[key] += std::to_string(number) + ' ';
          },
          [=](const std::string& key, caf::atom_value) {
            return self->state[key];
          }};
}

} // namespace

TEST_CASE("streams: who starts without its state gets the whole stream again",
          "[actor][testing]") {
  cluster c{3};
  auto lists =
      c.spawn_region("list", list, {.partitions = 6, .disposable = true});
  c.settle();
  testing::stream numbers{c, "NUMBERS", lists, true};
  std::map<std::string, std::string> due;
  int next = 0;
  auto publish = [&](int count) {
    for (; count > 0; --count, ++next) {
      auto key = "k" + std::to_string(next % 11);
      due[key] += std::to_string(next) + ' ';
      numbers.publish(key, next);
    }
  };
  auto check = [&] {
    c.run_for(1s); // nothing comes that would tell it
    numbers.finish();
    for (auto& [key, text] : due) {
      CAPTURE(key);
      CHECK(lists.ask<std::string>(0, key, caf::atom("read")) == text);
    }
  };
  publish(100);
  check();
  c.crash(1);
  c.settle();
  check();
  lists.move(0u, *lists.owner(0u) == 0 ? 2 : 0); // nothing is saved
  c.settle();
  check();
  c.start(1);
  c.settle();
  check();
  publish(22);
  check();
}
