// What is usual with other actor frameworks: stashes, children, passivation.
#include "one_partition.hpp"

#include <memory>
#include <string>
#include <vector>

#include <caf/after.hpp>
#include <caf/skip.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

auto tells_total(bank_partition* self) {
  return [=](const std::string& who, const Total&) {
    return total(self->state.money[who]);
  };
}

// The first payment opens the account, which takes two steps.
caf::behavior opens_first(bank_partition* self) {
  account(self); // for its hooks
  self->once([](const Add& x) { return std::to_string(x.by_how_much()); });
  return {
      [=](const std::string& who, const Add& what) -> caf::result<Total> {
        if (self->state.money["steps"] == 0) {
          self->persist("steps", add(1));
          self->send(self, true);
        }
        if (self->state.money["steps"] < 2)
          return caf::skip();
        self->persist(who, what);
        return total(0);
      },
      [=](bool) { self->persist("steps", add(1)); },
      tells_total(self),
  };
}

} // namespace

TEST_CASE("patterns: a message that records and is skipped runs again",
          "[actor][durable][patterns]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", opens_first, only_one());
  testing::stream paid{c, "paid", bank};
  c.settle();
  const std::string how = GENERATE("stream", "tell", "ask");
  for (const int cents : {1, 10, 1, 100}) {
    if (how == "stream")
      paid.publish("alice", add(cents));
    else if (how == "tell")
      bank.tell(0, "alice", add(cents));
    else
      bank.ask<Total>(0, "alice", add(cents));
  }
  c.run_for(5s);
  CHECK(ask(bank, 0, "alice") == 111);
}
