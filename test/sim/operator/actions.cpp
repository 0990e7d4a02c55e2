// What the operator does, and what that excuses or forbids.
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/proto/view.pb.h>

#include "bad_day.hpp"

namespace firm {

void bad_day::act(action what) {
  switch (what) {
  case action::pause:
    return command_pending(proto::PendingCommand::ACTION_PAUSE);
  case action::drop:
    return command_pending(proto::PendingCommand::ACTION_DROP);
  case action::skip:
    return skip();
  case action::suspend:
    site_->region("account").suspend(1);
    site_->cluster.run_for(2s);
    site_->region("account").resume(1);
    return site_->cluster.run_until(
        [&] { return site_->is_running("account", 1); });
  case action::compact:
    return void(compact());
  case action::delete_region:
    return delete_coupons();
  case action::back_up:
    return back_up();
  case action::restore:
    back_up();
    return restore(24h);
  case action::roll_back:
    return site_->deploy(release::old);
  case action::clock_jump:
    return jump_clocks();
  case action::change_job:
    if (audience_)
      audience_->expect_gaps();
    return site_->deploy_job(true);
  case action::lose_rows:
    return lose_rows();
  }
}

// A message or a timer may wait in an inbox too, so the command names no kind.
void bad_day::command_pending(proto::PendingCommand::Action command) {
  bool drops = command == proto::PendingCommand::ACTION_DROP;
  auto waiting = unfinished();
  for (auto region : {"account", "ledger"})
    site_->pending(region, command);
  has_pauses_ = has_pauses_ || !drops;
  for (auto& one : work_.pieces) {
    if (one.kind > work_kind::job)
      continue;
    one.is_excused = one.is_excused || drops;
    // A message to a stopped partition is in transit.
    bool is_reached = one.began_behind_obstacle
                      && std::ranges::count(waiting, &one) > 0
                      && (one.kind != work_kind::message
                          || one.waits_for == obstacle::broken_code);
    if (is_reached)
      (drops ? one.is_dropped : one.is_paused) = true;
  }
}

void bad_day::resume_work() {
  for (auto& one : work_.pieces)
    one.is_paused = false;
  has_pauses_ = false;
  for (auto& region : site_->region_names())
    site_->pending(region, proto::PendingCommand::ACTION_RESUME);
}

// Removes the first parked message or unfinished effect of each entity. No
// decision may overrule a transaction's outcome.
void bad_day::skip() {
  using namespace troupe::entities;
  abort_transactions([](auto&) { return true; });
  for (auto& one : work_.pieces) {
    if (one.kind > work_kind::job || one.waits_for == obstacle::account_stops
        || (one.kind == work_kind::message
            && one.waits_for != obstacle::broken_code))
      continue;
    bool is_message = one.kind == work_kind::message;
    call request{.region = is_message ? ledger::name : new_account::name,
                 .key = is_message ? one.order.receiver() : one.key,
                 .type = inspect_type};
    proto::EntityDetails details;
    std::ignore = details.ParseFromString(site_->control(request).value_or(""));
    proto::RetryParked command;
    if (details.parked_size() > 0)
      command.set_skip(details.parked(0).number());
    else if (details.effects_size() > 0)
      command.set_skip_id(details.effects(0).name());
    else
      continue;
    request.type = retry_type;
    request.payload = command.SerializeAsString();
    one.is_excused = true;
    one.is_dropped = site_->control(request) && one.began_behind_obstacle;
  }
}

bool bad_day::compact() {
  std::vector<std::string> secrets;
  for (auto& one : work_.pieces)
    if (one.order.form() == Order::SETTLES
        && !site_->cluster.inspect<ledger>(one.order.purse()).stored())
      secrets.push_back(workload::secret_of(one));
  if (auto secret = work_.empty_purse(*site_))
    secrets.push_back(*secret);
  if (!site_->scrub())
    return false;
  for (auto& region : site_->region_names())
    for (troupe::partition_id p = 0; p < site_->layout(region).count; ++p)
      for (auto& value : site_->records(region, p))
        for (auto& secret : secrets)
          if (value.find(secret) != value.npos)
            throw violation{"commands", "compact",
                            "erased data remains in " + region};
  return true;
}

// A region can be deleted only when no node hosts it.
void bad_day::delete_coupons() {
  if (std::ranges::count(site_->region_names(), "coupon") == 0)
    return;
  if (site_->running_release() == release::current)
    site_->deploy(release::old);
  if (seed_ % 3 > 0) // the decision then waits for the deletion
    abort_transactions([](auto& one) { return one.order.is_for_coupon(); });
  site_->delete_region("coupon");
  for (auto& one : work_.pieces)
    one.is_excused = one.is_excused || one.order.is_for_coupon();
}

void bad_day::abort_transactions(
    const std::function<bool(const piece&)>& which) {
  using namespace troupe::entities;
  for (auto& one : work_.pieces) {
    if (one.kind != work_kind::transaction || one.is_decided || !which(one))
      continue;
    call request{
        .region = new_account::name, .key = one.key, .type = inspect_type};
    proto::EntityDetails details;
    std::ignore = details.ParseFromString(site_->control(request).value_or(""));
    if (!details.has_hold() && details.receipts().empty())
      continue;
    proto::ResolveHold decision;
    decision.set_transaction(
        (details.has_hold() ? details.hold() : details.receipts(0))
            .transaction());
    request.type = resolve_hold_type;
    request.payload = decision.SerializeAsString();
    one.is_decided = site_->control(request).has_value();
  }
}

// Some partitions are suspended, or no node hosts them.
void bad_day::back_up() {
  saved_ = {site_->back_up(), work_};
  follower_.add_meant_cut(*site_);
  if (site_->health().contains("backup_impossible"))
    throw violation{"reports", "backup", "health calls it impossible"};
}

void bad_day::restore(std::chrono::milliseconds downtime) {
  std::exchange(follower_, {}).audit(*site_);
  auto [files, work] = *std::exchange(saved_, std::nullopt);
  bool resumes = plan_.resumes_restored_work.value_or(random_.below(3) == 0);
  bool holds_work = resumes || random_.below(2) == 0;
  if (audience_)
    audience_->expect_gaps();
  audience_.reset();
  site_.emplace(random_.below(1u << 30), files, holds_work, downtime);
  if (has(work_kind::subscription))
    audience_.emplace(*site_);
  work_ = std::move(work);
  has_pauses_ = true; // the backup may have some
  needs_take_over_ = holds_work;
  // The stopped partitions run again, which has ended some obstacles.
  for (auto& one : work_.pieces)
    if (one.waits_for != obstacle::broken_code)
      one.began_behind_obstacle = false;
  if (resumes)
    resume_work();
  site_->cluster.run_until([&] { return site_->has_running("account"); });
  // A rebuild cannot overwrite the rows of a time that has not come yet.
  std::erase_if(outside.rows, [&](auto& one) {
    return std::cmp_greater(one.second.version,
                            1000 * site_->cluster_time_ms());
  });
}

// As in a failover to a standby that is behind.
void bad_day::lose_rows() {
  auto rows = outside.rows;
  auto commits = outside.commits;
  Books state;
  state.set_cents(1);
  for (auto key : {"lost", "lost too", "also lost"})
    std::ignore =
        site_->cluster.call<new_account>(key, state).timeout(1s).get();
  site_->cluster.run_for(1s);
  outside.rows = rows;
  outside.commits = commits;
}

void bad_day::jump_clocks() {
  auto shift = [&](std::chrono::hours by) {
    follower_.add_cut(*site_);
    site_->shift_clocks(by);
    site_->cluster.run_for(2s);
    follower_.add_cut(*site_);
  };
  auto distance = plan_.time_goes_back ? -25h : 25h;
  shift(distance);
  for (auto& one : work_.pieces) // a request makes a partition read the time
    work_.has_booked(*site_, one);
  site_->cluster.run_for(1s);
  if (plan_.time_returns.value_or(random_.below(2) == 0)
      || plan_.time_goes_back)
    shift(-distance);
}

} // namespace firm
