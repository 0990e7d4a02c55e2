#include "bad_day.hpp"

namespace firm {

bad_day::bad_day(std::uint64_t seed, plan what)
    : seed_(seed), plan_(std::move(what)) {
  outside = {};
}

bad_day::~bad_day() {
  has_changed_job = false;
}

void bad_day::run(pair_set& met) {
  if (has(work_kind::subscription))
    audience_.emplace(*site_);
  stall_work();
  if (plan_.finishes_upgrade)
    site_->finish_upgrade();
  check_isolation();
  // A split cannot be stalled for long, so it begins with the actions.
  if (has(work_kind::split))
    work_.start(*site_, work_kind::split, obstacle::none);
  for (auto what : plan_.actions) {
    for (auto* one : unfinished())
      met.emplace(one->kind, what);
    if (audience_ && audience_->is_listening())
      met.emplace(work_kind::subscription, what);
    act(what);
  }
  if (saved_)
    restore(1min);
  if (plan_.crashes)
    crash_an_owner();
  check_reports();
  apply_remedies();
  for (auto& one : work_.pieces)
    work_.audit(*site_, one);
  check_mirror();
  if (audience_)
    audience_->audit();
  // Nothing is suspended or unfinished now, so this one has no excuse.
  if (std::ranges::count(plan_.actions, action::compact) > 0 && !compact())
    throw violation{"commands", "compact", "it fails without a cause"};
}

std::vector<const piece*> bad_day::unfinished() {
  std::vector<const piece*> found;
  for (auto& one : work_.pieces)
    if (!work_.has_finished(*site_, one)
             .value_or(one.kind == work_kind::transaction))
      found.push_back(&one);
  return found;
}

void bad_day::stall_work() {
  using enum work_kind;
  auto& site = *site_;
  outside.broken = {plan_.kinds.begin(), plan_.kinds.end()};
  auto job_form = plan_.job_form.value_or(
      any_of({Order::PLAIN, Order::SETTLES, Order::PICKS, Order::DIRECT,
              Order::NOTIFIES, Order::TRANSFERS}));
  // These need all partitions of the accounts.
  bool may_stop_accounts = !has(split) && !has(migration)
                           && job_form != Order::SETTLES
                           && job_form != Order::PICKS;
  auto job_obstacle = plan_.job_obstacle.value_or(
      may_stop_accounts ? obstacle::account_stops
                        : any_of({obstacle::broken_code, obstacle::ledger_stops,
                                  obstacle::coupon_stops}));
  auto suspend = [&](obstacle which) {
    auto* name = which == obstacle::ledger_stops   ? "ledger"
                 : which == obstacle::coupon_stops ? "coupon"
                                                   : "account";
    if (site.is_running(name, workload::stopped))
      site.region(name).suspend(workload::stopped);
  };
  // Some of these pieces meet the suspension halfway.
  auto race = [&](work_kind kind, obstacle which, Order::Form form) {
    for (int i = 0; i < 12; ++i)
      site.after(700us * i, [=, this] {
        bool undoes = kind == transaction && i % 2 == 1;
        work_.start(*site_, kind, which, undoes ? Order::UNDOES : form);
      });
    site.cluster.run_for(5ms);
    suspend(which);
    site.cluster.run_for(100ms);
  };
  if (has(transaction)) // it sets out only for a running partition
    race(transaction, any_of({obstacle::ledger_stops, obstacle::coupon_stops}),
         Order::PLAIN);
  if (has(job) && job_obstacle == obstacle::account_stops)
    race(job, job_obstacle, job_form);
  suspend(obstacle::ledger_stops);
  suspend(obstacle::coupon_stops);
  site.cluster.run_for(1s);

  if (has(message))
    for (auto waits_for : {obstacle::broken_code, obstacle::ledger_stops,
                           obstacle::coupon_stops})
      work_.start(site, message, waits_for);
  for (auto kind : {timer, effect, mirror})
    if (has(kind))
      work_.start(site, kind, obstacle::broken_code);
  if (has(job) && job_obstacle != obstacle::account_stops)
    work_.start(site, job, job_obstacle, job_form);
  for (int i = 0; plan_.floods && i < 70; ++i)
    work_.start(site, job, obstacle::ledger_stops, Order::PLAIN, 16 << 10);
  if (has(migration))
    work_.start(site, migration, obstacle::broken_code);
  site.cluster.run_for(1s);
}

void bad_day::crash_an_owner() {
  if (audience_)
    audience_->expect_gaps();
  auto owner = site_->region("account").owner(1);
  site_->crash_and_start(owner.value_or(0), any_of({0ms, 4000ms}));
  site_->cluster.run_until([&] { return site_->is_running("account", 1); });
}

// -- the oracles --------------------------------------------------------------

void bad_day::check_commands() {
  for (auto& one : work_.pieces)
    if ((one.is_paused || one.is_dropped) && work_.has_booked(*site_, one))
      throw violation{"commands", one.name(),
                      one.is_dropped ? "it ran after its drop"
                                     : "it ran during its pause"};
}

// Whatever is still unsent must arrive, or be reported.
void bad_day::check_mirror() {
  for (int round = 0; !site_->wrong_row().empty(); ++round) {
    if (round == 20)
      throw violation{"ledger", "mirror",
                      "the destination differs (" + site_->wrong_row() + ")"};
    for (auto& [condition, text] : site_->health())
      remedy(condition, text);
    site_->cluster.run_for(2s);
  }
}

void bad_day::check_isolation() {
  using enum work_kind;
  auto healthy = work_;
  healthy.pieces.clear();
  for (auto kind : {message, timer, effect, job, mirror})
    healthy.start(*site_, kind, obstacle::none);
  for (auto end = site_->cluster.now() + 10s; auto& one : healthy.pieces) {
    while (!healthy.has_finished(*site_, one).value_or(false)) {
      if (site_->cluster.now() > end)
        throw violation{"isolation", one.name(), "it waits for other keys"};
      site_->cluster.run_for(200ms);
    }
    healthy.audit(*site_, one);
  }
  healthy.pieces = std::move(work_.pieces); // no id or key is used again
  work_ = std::move(healthy);
}

static std::string text_of(const health_report& report) {
  std::string text;
  for (auto& [id, what] : report)
    text += "; " + what;
  return text;
}

// The conditions that lead an operator to this work.
static std::vector<std::string> conditions_for(const piece& one) {
  switch (one.kind) {
  case work_kind::message:
    return {"messages_parked", "messages_stalled", "messages_overdue"};
  case work_kind::timer:
    return {"messages_parked", "timers_overdue"};
  case work_kind::job:
    return {"job_stalled"};
  case work_kind::effect:
    return {"effect_unfinished", "effects_overdue"};
  case work_kind::transaction:
    if (one.order.form() == Order::UNDOES)
      return {"receipts_overdue"};
    return {"entities_held"};
  case work_kind::mirror:
    return {"mirror_lagging", "mirror_rows_refused", "mirror_stale"};
  case work_kind::migration:
    return {"migration_stalled"};
  default:
    return {};
  }
}

void bad_day::check_reports() {
  for (auto end = site_->cluster.now() + 2min;;) {
    site_->cluster.run_for(8s);
    auto report = site_->health();
    if (!has_pauses_ && report.contains("work_paused"))
      throw violation{"commands", "resume", "work is still paused"};
    auto waiting = unfinished();
    auto silent = std::ranges::find_if(waiting, [&](auto* one) {
      // Nobody can see into a partition that does not run.
      bool is_hidden =
          (one->order.is_for_coupon() && report.contains("region_unhosted"))
          || (one->waits_for == obstacle::account_stops
              && report.contains("partition_suspended"));
      return !one->is_excused && !is_hidden && !report.contains("work_paused")
             && std::ranges::none_of(conditions_for(*one), [&](auto& id) {
                  return report.contains(id);
                });
    });
    if (silent == waiting.end())
      return;
    if (site_->cluster.now() > end)
      throw violation{"reports", (*silent)->name(),
                      "health does not name it" + text_of(report)};
  }
}

void bad_day::remedy(const std::string& condition, const std::string& text) {
  using enum work_kind;
  auto repair = [](auto... kinds) { (outside.broken.erase(kinds), ...); };
  if (condition == "partition_suspended") {
    for (auto& region : site_->region_names())
      site_->region(region).resume(workload::stopped);
  } else if (condition == "region_unhosted") {
    random_.below(2) == 0 ? site_->deploy(release::current) : delete_coupons();
  } else if (condition == "messages_parked") {
    repair(message, timer);
  } else if (condition == "effect_unfinished") {
    repair(effect);
  } else if (condition == "job_stalled") {
    repair(job);
    if (text.contains("differs from its journal"))
      site_->deploy_job(!has_changed_job);
    if (site_->running_release() == release::old
        && std::ranges::any_of(unfinished(), [](auto* one) {
             return one->kind == job && one->order.is_for_coupon()
                    && !one->is_dropped;
           }))
      site_->deploy(release::current); // its error says that it needs this
  } else if (condition == "entities_held" || condition == "receipts_overdue") {
    abort_transactions(&piece::is_excused); // their outcome went with a region
  } else if (condition == "mirror_lagging") {
    repair(mirror);
  } else if (condition == "mirror_rows_refused") {
    repair(mirror);
    site_->command_mirror(proto::ViewCommand::ACTION_RETRY);
  } else if (condition == "mirror_stale") {
    if (needs_take_over_) // otherwise it repairs itself
      needs_take_over_ =
          site_->command_mirror(proto::ViewCommand::ACTION_REBUILD, true)
              .reloading()
          < site_->layout("account").count;
  } else if (condition == "migration_stalled") {
    repair(migration);
  }
}

// Pauses end last, so that paused work has had its chance to run.
void bad_day::apply_remedies() {
  health_report report;
  const piece* left = nullptr;
  for (auto end = site_->cluster.now() + 5min; site_->cluster.now() < end;) {
    report = site_->health();
    auto waiting = unfinished();
    std::erase_if(waiting, [](auto* one) {
      return one->is_excused && one->kind != work_kind::transaction
             && one->kind != work_kind::job;
    });
    left = waiting.empty() ? nullptr : waiting[0];
    if (report.empty() && !left
        && std::ranges::all_of(site_->region_names(), [&](auto& name) {
             return site_->has_running(name);
           }))
      return check_commands();
    bool has_stopped = report.contains("partition_suspended")
                       || report.contains("region_unhosted");
    for (auto next = report.begin(); next != report.end();
         next = report.upper_bound(next->first))
      remedy(next->first, next->second);
    site_->cluster.run_for(3s);
    if (!has_stopped && report.contains("work_paused")) {
      check_commands();
      resume_work();
    }
  }
  throw violation{"remedies", left ? left->name() : "health",
                  "it has not ended" + text_of(report)};
}

} // namespace firm
