// The examples of "Switch on something new" in the guide to schemas.
#include "fixture.hpp"

#include <test/protos/catalog.pb.h>

namespace probe {

namespace {

struct till : troupe::entity<till, Record> {
  static constexpr auto name = "till";
  using api = troupe::messages<Step, Look, Note, Read>;
  using internal = troupe::messages<troupe::JobFailed>;

  troupe::reply<void> on(const Note& m) {
    if (!m.from().empty() && cluster_release() < 2)
      return troupe::reject{"not yet"};
    edit().add_notes(m.id());
    return {};
  }
  void on(const Step&) { perform<till>(key(), Look{}); }
  void on(const troupe::JobFailed& m) { edit().add_failures(m.reason()); }
  Record on(const Read&) const { return state(); }

  static troupe::task<void> on(troupe::context cx, Look) {
    if (cx.cluster_release() >= 2)
      *co_await cx.call<recorder>("payer", step(5));
    *co_await cx.call<recorder>("payer", step(100));
    *co_await cx.call<recorder>(shop, step(100));
  }

  static inline std::string shop;
};

struct releasing_cluster : probed_cluster {
  releasing_cluster() {
    host<till>({1});
    for (till::shop = "shop"; troupe::partition_of(till::shop, 4)
                              == troupe::partition_of("payer", 4);)
      till::shop += 'p';
    settle();
  }

  void upgrade(std::size_t node, std::uint32_t release) {
    set_release(node, release);
    restart(node);
    settle();
  }
  void upgrade_all(std::uint32_t release) {
    for (std::size_t node = 0; node < size(); ++node)
      upgrade(node, release);
  }
  bool takes_new_field() {
    Note note;
    note.set_from("new");
    return bool{call<till>("k", note).get()};
  }
  ids payments() { return ids_in(read("payer").steps()); }
};

} // namespace

TEST_CASE("releases: a handler reads the lowest among the members",
          "[actor][entity]") {
  releasing_cluster c;
  c.upgrade(0, 2);
  c.upgrade(1, 3);
  CHECK_FALSE(c.takes_new_field());
  c.crash(2); // it may return
  c.run_for(30s);
  CHECK_FALSE(c.takes_new_field());
  c.set_release(2, 2);
  c.start(2);
  c.settle();
  CHECK(c.takes_new_field());
  c.upgrade(1, 1);
  CHECK_FALSE(c.takes_new_field());
}

TEST_CASE("releases: a job keeps the one with which it began",
          "[actor][entity]") {
  releasing_cluster c;
  c.upgrade_all(1);
  auto stopped = troupe::partition_of(till::shop, 4);
  c.probes.suspend(stopped);
  c.run_for(1s);
  REQUIRE(c.call<till>("k", Step{}).get());
  c.run_for(1s);
  c.upgrade_all(2);
  REQUIRE(c.call<till>("k", Step{}).get());
  c.probes.resume(stopped);
  c.run_until_idle();
  CHECK(c.payments() == ids{100, 5, 100});
  CHECK(c.read(till::shop).steps_size() == 2);
}

TEST_CASE("releases: so does a procedure that its caller repeats",
          "[actor][entity]") {
  releasing_cluster c;
  c.upgrade_all(GENERATE(0, 1));
  REQUIRE(c.call<till>("k", Look{}).idempotency_key("a").get());
  c.upgrade_all(2);
  REQUIRE(c.call<till>("k", Look{}).idempotency_key("a").get());
  CHECK(c.payments() == ids{100});
  REQUIRE(c.call<till>("k", Look{}).idempotency_key("b").get());
  REQUIRE(c.call<till>("k", Look{}).get());
  CHECK(c.payments() == ids{100, 5, 100, 5, 100});
}

} // namespace probe
