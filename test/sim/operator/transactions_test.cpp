// What an upgrade and a compaction do to transactions.
#include <test/catch.hpp>

#include "workload.hpp"

namespace firm {

// With holds, the account records the result. With the undo, the ledger does.
TEST_CASE("operator: a transaction with an undo runs once, although it is "
          "repeated after an upgrade",
          "[sim][operator]") {
  outside = {};
  deployment site{1, 15};
  Transfer transfer;
  auto& order = *transfer.mutable_order();
  order.set_form(Order::BEGINS_AT_RECEIVER);
  order.set_receiver("shop");
  order.mutable_book()->set_cents(1);
  auto pay = [&](const char* key) {
    site.cluster.call<new_account>("alice", transfer)
        .idempotency_key(key)
        .get()
        .value();
    return site.cluster.call<ledger>("shop", Get{}).get()->cents();
  };
  CHECK(pay("before") == 1);
  site.finish_upgrade();
  CHECK(pay("after") == 2);
  CHECK(pay("before") == 2);
  CHECK(pay("after") == 2);
}

TEST_CASE(
    "operator: a job waits for a transaction that holds nothing [INV-JOB-2]",
    "[sim][operator]") {
  outside = {};
  deployment site{1, troupe::map_level_newest};
  workload work;
  for (int i = 0; i < 12; ++i) // some meet the suspension halfway
    site.after(700us * i, [&] {
      work.start(site, work_kind::job, obstacle::ledger_stops, Order::UNDOES);
    });
  site.cluster.run_for(3ms);
  site.region("ledger").suspend(workload::stopped);
  site.cluster.run_for(70s);
  REQUIRE(site.health().contains("receipts_overdue"));
  site.region("ledger").resume(workload::stopped);
  site.cluster.run_until_idle();
  for (auto& one : work.pieces)
    CHECK_NOTHROW(work.audit(site, one));
}

TEST_CASE("operator: a compaction keeps only unfinished work that quotes an "
          "erased entity",
          "[sim][operator]") {
  outside = {};
  outside.broken = {work_kind::job};
  deployment site{1, troupe::map_level_newest};
  workload work;
  auto form = GENERATE(Order::PLAIN, Order::SETTLES);
  auto& job = work.start(site, work_kind::job, obstacle::broken_code, form);
  site.cluster.call<ledger>(job.order.receiver(), Books{}).get().value();
  REQUIRE(work.empty_purse(site));
  CHECK(site.scrub(false) == (form == Order::PLAIN));
  CHECK_FALSE(work.has_finished(site, job).value());
}

} // namespace firm
