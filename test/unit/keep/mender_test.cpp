#include <test/catch.hpp>

#include <troupe/cluster/keep/mender.hpp>

using namespace troupe;
using namespace troupe::keep;
using namespace std::chrono_literals;

namespace {

const lack first{{region_id{1}, 0}, {epoch{3}, 7}};
const lack second{{region_id{1}, 1}, {epoch{4}, 9}};
const node_id a{2};
const node_id b{3};

bool none_is_whole(partition_key /*key*/) {
  return false;
}

plea next_of(mender& who, boot_time now) {
  auto out = who.next(now);
  REQUIRE(out);
  return out.value_or(plea{});
}

} // namespace

TEST_CASE("mender: asks one node after the other, and first who has given",
          "[unit][keep]") {
  mender m{100, none_is_whole};
  m.begin({first, second}, {a, b});
  auto of_a = next_of(m, 0s);
  CHECK(of_a.to == a);
  CHECK(!m.next(1s));
  CHECK(!m.take(1s, {of_a.serial, 0, 4, "ol"}));
  CHECK(next_of(m, 1s).offset == 2);
  CHECK(!m.take(1s, {of_a.serial, 2, 0})); // it was restarted
  auto of_b = next_of(m, 1s);
  CHECK((of_b.to == b && of_b.offset == 0));
  CHECK(!m.take(1s, {of_a.serial, 0, 2, "no"}));
  CHECK(!m.take(1s, {of_b.serial, 0, 4, "go"}));
  CHECK(next_of(m, 1s).serial == of_b.serial);
  CHECK(!m.take(1s, {of_b.serial, 0, 4, "go"})); // it has that
  auto whole = m.take(1s, {of_b.serial, 2, 4, "od"})
                   .value_or(state_in_pieces{{}, {}, nullptr});
  REQUIRE(whole.upto() == first.upto);
  CHECK(whole.take().body == "good");
  auto then = next_of(m, 1s);
  CHECK((then.to == b && then.what.key == second.key));
  CHECK(m.take_unmended().empty());
}

TEST_CASE("mender: a silent node holds up a round once, and gets longer in the "
          "next",
          "[unit][keep]") {
  mender m{100, none_is_whole};
  m.begin({first, second}, {a});
  auto late = next_of(m, 0s);
  CHECK(!m.next(5s));
  CHECK(m.take_unmended() == std::vector{first.key, second.key});
  CHECK(!m.may_begin(6s));
  REQUIRE(m.may_begin(7s));
  m.begin({first}, {a});
  auto again = next_of(m, 7s);
  CHECK(!m.take(8s, {late.serial, 0, 1, "x"}));
  CHECK(!m.next(16s));
  CHECK(m.take(16s, {again.serial, 0, 1, "x"}));
  CHECK(m.may_begin(17s));
}

TEST_CASE("mender: rounds that bring nothing come once a minute in the end",
          "[unit][keep]") {
  bool is_given = GENERATE(false, true); // and not written
  mender m{100, none_is_whole};
  int rounds = 0;
  for (boot_time now = 0s; now < 1h; now += 1s)
    if (m.may_begin(now)) {
      ++rounds;
      m.begin({first}, {a});
      m.take(now, {next_of(m, now).serial, 0, is_given ? 1u : 0u, "x"});
      REQUIRE(!m.next(now));
    }
  CHECK(rounds == (is_given ? 65 : 64));
}

TEST_CASE("mender: nobody is asked for what can be read again",
          "[unit][keep]") {
  mender m{100, [](partition_key key) { return key == first.key; }};
  m.begin({first, second}, {a});
  CHECK(next_of(m, 0s).what.key == second.key);
  CHECK(m.take_unmended().empty());
}
