#include <string>

#include <test/catch.hpp>

#include <troupe/runtime/support/complaints.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("complaints: the same of one peer is said once a minute",
          "[unit][link]") {
  complaints it;
  boot_time now = 5h;
  CHECK(it.add("n2", "refused", now));
  CHECK_FALSE(it.add("n2", "refused", now));
  CHECK_FALSE(it.add("n2", "refused", now + 59s));
  CHECK(it.add("n2", "silent", now + 59s));
  CHECK(it.add("n3", "refused", now + 59s));
  CHECK(it.add("n2", "refused", now + 60s));
  CHECK_FALSE(it.add("n2", "refused", now + 119s));
}

TEST_CASE("complaints: whoever is back is said to be so once, however long it "
          "took",
          "[unit][link]") {
  complaints it;
  CHECK_FALSE(it.settle("n2"));
  CHECK(it.add("n2", "refused", 0s));
  CHECK(it.add("n3", "refused", 10h));
  CHECK(it.settle("n2"));
  CHECK_FALSE(it.settle("n2"));
  // What comes after that is new.
  CHECK(it.add("n2", "refused", 10h));
  CHECK_FALSE(it.add("n3", "refused", 10h));
}

TEST_CASE("complaints: those that anybody may cause take no room without end",
          "[unit][link]") {
  complaints it;
  for (std::size_t i = 0; i <= complaints::kept_max; ++i)
    CHECK(it.add(std::to_string(i), "noise", 0s));
  CHECK_FALSE(it.add("1", "noise", 0s));
  CHECK(it.add("0", "noise", 0s)); // the oldest one made room
}
