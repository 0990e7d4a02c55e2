// What rollouts, bad rows and restores do to a mirror.
#include <test/catch.hpp>

#include "workload.hpp"

namespace firm {

namespace {

using troupe::test::has_text;
using command = proto::ViewCommand;

struct mirrored_firm {
  mirrored_firm() {
    outside = {};
    site.emplace(1, troupe::map_level_newest);
    for (int i = 0; i < 20; ++i)
      put("k" + std::to_string(i));
    site->cluster.run_until_idle();
  }

  void put(const std::string& key, bool is_fragile = false) {
    Books state;
    state.set_new_field("new");
    state.set_is_fragile(is_fragile);
    site->cluster.call<new_account>(key, state).get().value();
  }
  void resume_all() {
    for (auto& region : site->region_names())
      site->pending(region, proto::PendingCommand::ACTION_RESUME);
  }
  std::string problems() {
    std::string all;
    for (auto& [condition, text] : site->health())
      all += text + '\n';
    return all;
  }
  std::string reported(const char* condition) {
    auto report = site->health();
    auto found = report.find(condition);
    return found == report.end() ? "" : found->second;
  }

  std::optional<deployment> site;
};

} // namespace

TEST_CASE_METHOD(
    mirrored_firm,
    "operator: a mirror that some partitions lack is reported [INV-VIEW-11]",
    "[sim][operator]") {
  auto first = site->region("account").owner(0).value();
  auto second = site->region("account").owner(1).value();
  REQUIRE(first != second);
  bool begins_at_first = GENERATE(false, true);
  site->add_mirror(begins_at_first ? first : second, "more");
  site->cluster.run_for(30s);
  CHECK(problems() == ""); // a rollout may take so long
  site->cluster.run_for(40s);
  CHECK_THAT(
      reported("view_missing"),
      has_text("1 partitions of region account have lacked the mirror more"));
  site->add_mirror(begins_at_first ? second : first, "more");
  site->cluster.run_for(12s);
  CHECK(problems() == "");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: a row is sent again once a release knows all its "
                 "fields [INV-VIEW-9]",
                 "[sim][operator]") {
  site->deploy(release::old);
  site->cluster.call<old_account>("k1", Pulse{}).get().value();
  site->cluster.run_for(40s);
  CHECK(outside.rows["k1"].state->pulses() == 1);
  CHECK(outside.rows["k1"].state->new_field().empty());
  CHECK_THAT(problems(), !has_text("mirror")); // it is no lag
  auto version = outside.rows["k1"].version;
  site->deploy(release::old);
  CHECK(outside.rows["k1"].version == version);
  site->deploy(release::current);
  site->cluster.run_until_idle();
  CHECK(site->wrong_row() == "");
}

TEST_CASE_METHOD(
    mirrored_firm,
    "operator: a refused row is named, and can be retried or skipped",
    "[sim][operator]") {
  outside.broken = {work_kind::mirror};
  put("bad", true);
  site->cluster.run_for(100s);
  CHECK(site->health().size() == 1);
  CHECK_THAT(reported("mirror_rows_refused"), has_text("key 'bad': "));
  bool skips = GENERATE(false, true);
  if (!skips)
    outside.broken.clear();
  CHECK(
      site->command_mirror(skips ? command::ACTION_SKIP : command::ACTION_RETRY)
          .skipped()
      == skips);
  site->cluster.run_for(2s);
  CHECK(problems() == "");
  CHECK(site->wrong_row() == (skips ? "bad" : ""));
  put("bad");
  site->cluster.run_until_idle();
  CHECK(site->wrong_row() == "");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: a rebuild after a restore erases only obsolete "
                 "rows [INV-VIEW-10]",
                 "[sim][operator]") {
  auto saved = site->back_up();
  put("later");
  site->cluster.erase<new_account>("k1").get().value();
  site->cluster.run_until_idle();
  site.emplace(2, saved, true, 1h);
  site->cluster.run_for(5s);
  CHECK_THAT(reported("mirror_stale"), has_text("is stale"));
  // One partition cannot send its rows for a while.
  auto slow = site->region("account").partition_of("k2");
  site->command_mirror(command::ACTION_REBUILD, true);
  site->region("account").suspend(slow);
  site->pending("account", proto::PendingCommand::ACTION_RESUME);
  site->cluster.run_for(20s);
  site->region("account").resume(slow);
  site->cluster.run_for(20s);
  CHECK(outside.rows["later"].state);
  CHECK_FALSE(reported("mirror_stale").empty());
  resume_all();
  site->cluster.run_until([&] {
    REQUIRE(outside.rows["k2"].state);
    return !outside.rows["later"].state;
  });
  site->cluster.run_for(5s);
  CHECK(problems() == "");
  CHECK(site->wrong_row() == "");
}

TEST_CASE_METHOD(
    mirrored_firm,
    "operator: a rebuild keeps the last copy of a refused row [INV-VIEW-10]",
    "[sim][operator]") {
  put("bad", true);
  site->cluster.run_until_idle();
  outside.broken = {work_kind::mirror};
  site->command_mirror(command::ACTION_REBUILD);
  site->cluster.run_for(60s);
  CHECK(outside.rows["bad"].state);
  CHECK(site->command_mirror({}).reloading() > 0);
  CHECK_FALSE(reported("mirror_rows_refused").empty());
  CHECK(site->command_mirror(command::ACTION_SKIP).skipped() == 1);
  site->cluster.run_for(20s);
  CHECK(site->command_mirror({}).reloading() == 0);
  CHECK(site->wrong_row() == "bad");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: a destination that has gone back is noticed "
                 "without a change, and loaded again [INV-VIEW-12]",
                 "[sim][operator]") {
  auto earlier = outside;
  put("later");
  site->cluster.erase<new_account>("k1").get().value();
  site->cluster.run_until_idle();
  outside.rows = earlier.rows;
  outside.commits = earlier.commits;
  if (GENERATE(false, true))
    site->crash_and_start(site->region("account").owner(0).value(), 0ms);
  bool was_reported = false;
  for (int second = 0; second < 45; ++second) {
    site->cluster.run_for(1s);
    was_reported = was_reported || !reported("mirror_stale").empty();
  }
  CHECK(was_reported);
  CHECK(site->wrong_row() == "");
  CHECK(problems() == "");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: an idle mirror reports that it cannot check",
                 "[sim][operator]") {
  outside.is_down = true;
  site->cluster.run_for(55s);
  CHECK_THAT(reported("mirror_lagging"), has_text("it is down"));
  outside.is_down = false;
  site->cluster.run_for(10s);
  CHECK(problems() == "");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: a partition that starts empty erases its rows "
                 "[INV-VIEW-12]",
                 "[sim][operator]") {
  auto& accounts = site->region("account");
  auto emptied = accounts.partition_of("k1");
  accounts.suspend(emptied);
  site->cluster.run_for(2s);
  accounts.start_empty(emptied, 0);
  site->cluster.run_for(30s);
  CHECK_FALSE(outside.rows["k1"].state);
  CHECK(site->wrong_row() == "");
  CHECK(problems() == "");
}

TEST_CASE_METHOD(mirrored_firm,
                 "operator: only a restore without held work takes over the "
                 "destination [INV-VIEW-13]",
                 "[sim][operator]") {
  auto saved = site->back_up();
  put("later");
  site->cluster.run_until_idle();
  if (GENERATE(false, true)) { // an earlier restore has taken it
    site.emplace(3, saved, false, 1h);
    put("later");
    site->cluster.run_for(30s);
  }
  bool is_rehearsal = GENERATE(false, true);
  site.emplace(2, saved, is_rehearsal, 2h);
  resume_all();
  put("rehearsed");
  site->cluster.run_for(30s);
  if (is_rehearsal) {
    site->command_mirror(command::ACTION_REBUILD);
    site->cluster.run_for(30s);
    CHECK_THAT(reported("mirror_stale"), has_text("another owner"));
    CHECK(outside.rows["later"].state);
    CHECK_FALSE(outside.rows["rehearsed"].state);
    outside.owner.clear(); // its owner will notice, and load it again
    site->cluster.run_for(2min);
    CHECK(outside.owner.empty());
    site->command_mirror(command::ACTION_REBUILD, true);
    site->cluster.run_for(30s);
  }
  CHECK(site->wrong_row() == "");
  CHECK(problems() == "");
  // Its right has ended with the reload.
  outside.owner = "another";
  put("last");
  site->cluster.run_for(5s);
  CHECK(outside.owner == "another");
}

} // namespace firm
