// What a suspension and a compaction do to transactions.
#include <test/catch.hpp>

#include "workload.hpp"

namespace firm {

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

TEST_CASE("operator: a job whose code has changed is reported at once",
          "[sim][operator]") {
  outside = {};
  deployment site{1, troupe::map_level_newest};
  auto began = site.cluster.now();
  outside.broken.insert(work_kind::job);
  workload{}.start(site, work_kind::job, obstacle::broken_code,
                   Order::NOTIFIES);
  site.cluster.run_for(1s);
  CHECK_FALSE(site.health().contains("job_stalled"));
  site.deploy_job(true);
  site.cluster.run_for(3s);
  CHECK(site.health().contains("job_stalled"));
  CHECK(site.cluster.now() - began < 30s);
  site.deploy_job(false);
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
  CHECK(site.scrub() == (form == Order::PLAIN));
  CHECK_FALSE(work.has_finished(site, job).value());
}

} // namespace firm
