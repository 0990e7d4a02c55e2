// Messages of a stream in a durable region: an effect and the memory of it are
// kept together, or not at all.
#include <test/actor/fed.hpp>

#include "accounts.hpp"

#include <troupe/actors/partition/feed_offsets.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// A bank that a stream pays into.
struct paid_bank {
  cluster all{3};
  testing::region bank;

  explicit paid_bank(bool standby = false)
      : bank(all.spawn_region("bank", account,
                              {.partitions = 1,
                               .durability = durability::replicated,
                               .standby = standby})) {
    all.settle();
  }
  std::string pay(std::uint64_t number, std::int64_t how_much,
                  std::size_t blob = 0) {
    std::string out;
    auto what = add(how_much);
    what.set_blob(std::string(blob, 'x'));
    std::size_t by = 0;
    while (!all.running(by))
      ++by;
    feed(all.system(by), bank.router(by), {"paid", 1, number},
         caf::make_message(std::string{"alice"}, what),
         [&](std::string x) { out = std::move(x); });
    all.run_until([&] { return !out.empty(); });
    return out;
  }
};

} // namespace

TEST_CASE("places: a payment counts once, whatever is lost behind it",
          "[actor][durable][places]") {
  paid_bank b{GENERATE(true, false)};
  CHECK(b.pay(1, 5) == "done");
  CHECK(b.pay(2, 2) == "done");
  CHECK(b.pay(2, 2) == "nothing");
  b.all.run_for(1s);
  SECTION("after a move") {
    b.bank.move(0, (*b.bank.owner(0) + 1) % 3);
    b.all.settle();
  }
  SECTION("after a crash of the owner") {
    b.all.crash(*b.bank.owner(0));
    b.all.settle();
  }
  SECTION("after a crash of all nodes") {
    for (std::size_t n : {0, 1, 2})
      b.all.crash(n);
    for (std::size_t n : {0, 1, 2})
      b.all.start(n);
    b.all.settle();
  }
  SECTION("after a state has replaced its events") {
    for (std::uint64_t i = 3; i < 203; ++i)
      CHECK(b.pay(i, 0, 1000) == "done");
    b.all.crash(*b.bank.owner(0));
    b.all.settle();
  }
  CHECK(b.pay(1, 5) == "nothing");
  CHECK(b.pay(2, 2) == "nothing");
  CHECK(b.pay(900, 1) == "done");
  std::size_t by = b.all.running(0) ? 0 : 1;
  CHECK(ask(b.bank, by, "alice") == 8);
}

TEST_CASE("places: a payment whose events are undone may come again",
          "[actor][durable][places]") {
  paid_bank b;
  CHECK(b.pay(1, -5) == "handler_failed"); // behind its event
  b.all.settle();
  CHECK(b.pay(1, -5) == "handler_failed");
  b.all.settle();
  CHECK(b.pay(1, 5) == "done");
  CHECK(b.pay(1, 5) == "nothing");
  CHECK(ask(b.bank, 0, "alice") == 5);
}

TEST_CASE("places: one that was handed on does not run again beside the next",
          "[actor][durable][places]") {
  feed_offsets all;
  ledger owed;
  auto begin = [&](std::uint64_t number, std::uint64_t request) {
    return all.begin({"paid", 1, number}, nullptr,
                     caf::make_message_id(request), owed);
  };
  REQUIRE(begin(1, 1)
          == feed_offsets::verdict::begin); // another one answers it
  owed.begin(nullptr, caf::make_message_id(2));
  REQUIRE(begin(2, 2) == feed_offsets::verdict::begin);
  CHECK(begin(1, 3) == feed_offsets::verdict::open); // of the next reader
  all.answered(nullptr, caf::make_message_id(2), false);
  CHECK(begin(1, 4) == feed_offsets::verdict::done);
  CHECK(begin(2, 5) == feed_offsets::verdict::done);
}
