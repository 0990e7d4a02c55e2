// Work that began at map level 15, without journals and undos.
#include <test/recorded.hpp>
#include <troupe/cluster/map/codec.hpp>

#include "workload.hpp"

namespace firm {

namespace {

struct restored_firm {
  explicit restored_firm(bool holds_work) {
    outside = {};
    auto old = troupe::test::read_recorded<recorded::Backup>("firm.bin");
    backup saved{{},
                 troupe::wall_time{1ms * old.time_ms()},
                 old.map_version(),
                 troupe::map_level_newest};
    for (auto& one : old.regions()) {
      proto::RegionSettings settings;
      proto::Growth growth;
      REQUIRE(settings.ParseFromString(one.settings()));
      REQUIRE(growth.ParseFromString(one.growth()));
      saved.regions[settings.name()] = {
          troupe::from_proto(settings),
          troupe::from_proto(growth).value(),
          {one.states().begin(), one.states().end()}};
    }
    for (auto& job : old.jobs()) {
      work.pieces.push_back({work_kind::job, {}, job.key()});
      REQUIRE(work.pieces.back().order.ParseFromString(job.order()));
    }
    REQUIRE(work.pieces.size() == 2);
    site.emplace(2, saved, holds_work, 1min); // the first seed made its ids
  }

  bool has_booked_any() {
    site->cluster.run_for(30s);
    return std::ranges::any_of(
        work.pieces, [&](auto& one) { return work.has_booked(*site, one); });
  }

  void check_finished() {
    site->cluster.run_for(30s);
    for (auto& one : work.pieces)
      CHECK_NOTHROW(work.audit(*site, one));
    CHECK(site->scrub());
  }

  workload work;
  std::optional<deployment> site;
};

} // namespace

TEST_CASE("old work: a job finishes without repeating a call",
          "[sim][operator]") {
  restored_firm firm{false};
  firm.site->crash_and_start(GENERATE(0, 1, 2), 1s);
  firm.check_finished();
}

TEST_CASE("old work: a job obeys commands, and prevents a compaction",
          "[sim][operator]") {
  using command = proto::PendingCommand;
  restored_firm firm{true};
  CHECK_FALSE(firm.has_booked_any());
  CHECK_FALSE(firm.site->scrub());
  proto::PendingFilter jobs;
  jobs.set_kind(proto::PENDING_KIND_EFFECTS);
  bool drops = GENERATE(false, true);
  if (drops)
    firm.site->pending("account", command::ACTION_DROP, jobs);
  firm.site->pending("account", command::ACTION_RESUME);
  if (drops)
    CHECK_FALSE(firm.has_booked_any());
  else
    firm.check_finished();
}

// With holds, the account has recorded the result. With the undo, the ledger
// does.
TEST_CASE("old work: a transaction with an undo does not run again",
          "[sim][operator]") {
  restored_firm firm{false};
  auto& cluster = firm.site->cluster;
  Transfer transfer;
  auto& order = *transfer.mutable_order();
  order.set_form(Order::BEGINS_AT_RECEIVER);
  order.set_receiver("shop");
  order.mutable_book()->set_cents(1);
  auto pay = [&](const char* key) {
    cluster.call<new_account>("alice", transfer)
        .idempotency_key(key)
        .get()
        .value();
    return cluster.call<ledger>("shop", Get{}).get()->cents();
  };
  CHECK(pay("before") == 1);
  CHECK(pay("after") == 2);
  CHECK(pay("after") == 2);
}

} // namespace firm
