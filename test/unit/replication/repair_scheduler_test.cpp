#include <test/catch.hpp>

#include <troupe/cluster/replication/repair_scheduler.hpp>

using namespace troupe;
using namespace troupe::replication;
using namespace std::chrono_literals;

namespace {

const repair_need first{{region_id{1}, 0}, {epoch{3}, 7}};
const repair_need second{{region_id{1}, 1}, {epoch{4}, 9}};
const node_id a{2};
const node_id b{3};

bool none_is_whole(partition_key /*key*/) {
  return false;
}

repair_request next_of(repair_scheduler& who, boot_time now) {
  auto out = who.next(now);
  REQUIRE(out);
  return out.value_or(repair_request{});
}

} // namespace

TEST_CASE("mender: asks one node after the other, and first who has given",
          "[unit][keep]") {
  repair_scheduler m{100, none_is_whole};
  m.begin({first, second}, {a, b});
  auto of_a = next_of(m, 0s);
  CHECK(of_a.to == a);
  CHECK(!m.next(1s));
  CHECK(!m.receive(1s, {of_a.serial, 0, 4, "ol"}));
  CHECK(next_of(m, 1s).offset == 2);
  CHECK(!m.receive(1s, {of_a.serial, 2, 0})); // it was restarted
  auto of_b = next_of(m, 1s);
  CHECK((of_b.to == b && of_b.offset == 0));
  CHECK(!m.receive(1s, {of_a.serial, 0, 2, "no"}));
  CHECK(!m.receive(1s, {of_b.serial, 0, 4, "go"}));
  CHECK(next_of(m, 1s).serial == of_b.serial);
  CHECK(!m.receive(1s, {of_b.serial, 0, 4, "go"})); // it has that
  auto whole = m.receive(1s, {of_b.serial, 2, 4, "od"})
                   .value_or(chunked_snapshot{{}, {}, nullptr});
  REQUIRE(whole.last() == first.last);
  CHECK(whole.take().body == "good");
  auto then = next_of(m, 1s);
  CHECK((then.to == b && then.need.key == second.key));
  CHECK(m.take_failed().empty());
}

TEST_CASE("mender: a silent node holds up a round once, and gets longer in the "
          "next",
          "[unit][keep]") {
  repair_scheduler m{100, none_is_whole};
  m.begin({first, second}, {a});
  auto late = next_of(m, 0s);
  CHECK(!m.next(5s));
  CHECK(m.take_failed() == std::vector{first.key, second.key});
  CHECK(!m.may_begin(6s));
  REQUIRE(m.may_begin(7s));
  m.begin({first}, {a});
  auto again = next_of(m, 7s);
  CHECK(!m.receive(8s, {late.serial, 0, 1, "x"}));
  CHECK(!m.next(16s));
  CHECK(m.receive(16s, {again.serial, 0, 1, "x"}));
  CHECK(m.may_begin(17s));
}

TEST_CASE("mender: rounds that bring nothing come once a minute in the end",
          "[unit][keep]") {
  bool is_given = GENERATE(false, true); // and not written
  repair_scheduler m{100, none_is_whole};
  int rounds = 0;
  for (boot_time now = 0s; now < 1h; now += 1s)
    if (m.may_begin(now)) {
      ++rounds;
      m.begin({first}, {a});
      m.receive(now, {next_of(m, now).serial, 0, is_given ? 1u : 0u, "x"});
      REQUIRE(!m.next(now));
    }
  CHECK(rounds == (is_given ? 65 : 64));
}

TEST_CASE("mender: nobody is asked for what can be read again",
          "[unit][keep]") {
  repair_scheduler m{100, [](partition_key key) { return key == first.key; }};
  m.begin({first, second}, {a});
  CHECK(next_of(m, 0s).need.key == second.key);
  CHECK(m.take_failed().empty());
}
