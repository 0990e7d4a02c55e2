#include <test/catch.hpp>

#include <troupe/runtime/health/condition_table.hpp>
#include <troupe/runtime/health/node_checks.hpp>
#include <troupe/runtime/support/disk_space.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

using namespace health;

struct table_fixture {
  boot_time now = 100s;
  names lines;
  condition_table table{
      [this] { return now; },
      [this](severity, auto& line) { lines.push_back(line); }};

  /// The lines that these findings cause.
  names after(boot_time passed, problems found, scope where = scope::node) {
    now += passed;
    table.set("check", std::move(found), where);
    return std::exchange(lines, {});
  }
};

names ids_of(const problems& all) {
  names ids;
  for (auto& one : all)
    ids.push_back(one.id);
  return ids;
}

} // namespace

TEST_CASE("conditions: values fill both texts and stay text",
          "[unit][health]") {
  auto x = make<partition_suspended>(3, "{reason}", "a { b");
  CHECK(x.what == "partition 3 of region {reason} is suspended: a { b");
  CHECK(x.step == "when it may run again: troupectl resume {reason} 3");
  CHECK(x.id == "partition_suspended");
  CHECK(x.subject == "region={reason} partition=3");
  CHECK(x.urgent);
}

TEST_CASE_METHOD(
    table_fixture,
    "conditions: an urgent one is logged at once, each minute, and at its end",
    "[unit][health]") {
  auto writing = [](boot_time x) {
    return check_disk_speed("n1", "/data", x, false);
  };
  CHECK(after(0s, writing(1s)).empty());
  CHECK(after(1s, writing(2s))
        == names{"the disk of n1 has not completed a read or write for 2.0 s "
                 "[disk_hangs]; check the disk: /data"});
  CHECK(after(59s, writing(61s)).empty());
  CHECK(after(1s, writing(62s)).at(0).find("62.0 s") != std::string::npos);
  CHECK(after(4s, writing(1s))
        == names{"resolved after 64.0 s: [disk_hangs] node=n1"});
  CHECK(after(0s, {}).empty());
  CHECK(table.all().empty());
  CHECK(after(10s, writing(2s)).size() == 1);
}

TEST_CASE_METHOD(
    table_fixture,
    "conditions: flapping does not flood the log, and a relapse is not lost",
    "[unit][health]") {
  problems slow{make<disk_slow>("n1")};
  std::size_t count = 0;
  for (int i = 0; i <= 100; ++i)
    count += after(10ms, i % 2 == 0 ? slow : problems{}).size();
  CHECK(count == 2);
  CHECK(after(10s, slow).size() == 1);
  CHECK(after(1h, slow).empty());
  slow[0].what += " again";
  CHECK(after(1s, slow).size() == 1);
}

TEST_CASE_METHOD(
    table_fixture,
    "conditions: the cluster's are shown at once, and logged if they last",
    "[unit][health]") {
  problems down{make<node_down>("n2")};
  CHECK(after(0s, down, scope::cluster).empty());
  CHECK(table.all() == down);
  CHECK(table.all(scope::node).empty());
  now += 1min; // no check has confirmed it
  table.tick();
  CHECK(after(0s, {}).empty());
  CHECK(after(1s, down, scope::cluster).empty());
  CHECK(after(10s, down, scope::cluster).size() == 1);
}

TEST_CASE_METHOD(table_fixture, "conditions: many are logged in turns",
                 "[unit][health]") {
  problems many;
  for (int i = 0; i < 50; ++i)
    add<hot_key>(many, i, "bank", "n1", "");
  for (std::size_t count : {20, 20, 10, 0})
    CHECK(after(10s, many).size() == count);
}

TEST_CASE_METHOD(table_fixture, "conditions: a past event expires",
                 "[unit][health]") {
  table.set_for(90s, "links", make<duplicate_node>("n1"));
  after(89s, {make<disk_space_low>("n1")});
  CHECK(ids_of(table.all()) == names{"disk_space_low", "duplicate_node"});
  now += 1s;
  CHECK(ids_of(table.all()) == names{"disk_space_low"});
}

TEST_CASE("conditions: a log that is starved despite free space has a quota",
          "[unit][health]") {
  constexpr auto enough = disk_space::enough_bytes;
  disk_space_check check;
  auto with = [&](std::uint64_t free, bool is_starved) {
    auto found = check("n1", "/data", free, is_starved);
    return found.empty() ? "" : found[0].log_detail;
  };
  CHECK(with(enough, false).empty());
  CHECK(with(enough - 1, false) == "only 63 MiB are free in /data");
  CHECK(with(2 * enough, true).ends_with("quota"));
  CHECK(with(2 * enough, false).empty());
  CHECK(with(0, true).starts_with("only 0 MiB"));
  CHECK(with(2 * enough, true).empty()); // the log has not retried yet
}

TEST_CASE("room: a disk is tight below a fifth and below 10 GiB",
          "[unit][health]") {
  constexpr std::uint64_t gib = 1U << 30;
  CHECK(disk_space{1 * gib, 6 * gib}.is_tight());
  CHECK_FALSE(disk_space{1 * gib, 5 * gib}.is_tight());
  CHECK(disk_space{9 * gib, 1000 * gib}.is_tight());
  CHECK_FALSE(disk_space{10 * gib, 1000 * gib}.is_tight());
}

TEST_CASE_METHOD(table_fixture,
                 "conditions: one that is only counted is not resolved",
                 "[unit][health]") {
  auto first = make<partition_suspended>(30, "r", "test");
  auto rest = make<more_suspended>(1, "r");
  rest.stands_for = {identity_of(first)};
  CHECK(after(0s, {first}).size() == 1);
  CHECK(after(1s, {rest}).size() == 1);
  CHECK(after(1s, {}).at(1)
        == "resolved after 2.0 s: [partition_suspended] region=r partition=30");
}
