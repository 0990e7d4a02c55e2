#include <troupe/runtime/health/condition_table.hpp>

#include <utility>

#include <troupe/cluster/text.hpp>

namespace troupe::health {

void condition_table::set(std::string_view check, problems found, scope where) {
  std::lock_guard guard{mutex_};
  if (!found.empty())
    checks_[std::string{check}] = {std::move(found), where, clock_()};
  else if (checks_.erase(std::string{check}) == 0)
    return;
  log_changes();
}

void condition_table::set_for(boot_time span, std::string_view check,
                              problem found) {
  std::lock_guard guard{mutex_};
  checks_[std::string{check}] = {
      {std::move(found)}, scope::node, clock_(), clock_() + span};
  log_changes();
}

void condition_table::tick() {
  std::lock_guard guard{mutex_};
  log_changes();
}

problems condition_table::all(std::optional<scope> only) const {
  problems out;
  std::lock_guard guard{mutex_};
  for (auto& [name, check] : checks_)
    if (check.where == only.value_or(check.where) && clock_() < check.until)
      out.insert(out.end(), check.found.begin(), check.found.end());
  sort_by_severity(out);
  return out;
}

bool condition_table::may_log(boot_time now, line_budget budget) {
  if (now - lines_since_ >= quiet_time) {
    lines_.clear();
    lines_since_ = now;
  }
  return ++lines_[budget] <= lines_max;
}

void condition_table::log_changes() {
  auto now = clock_();
  std::erase_if(checks_, [&](auto& one) { return now >= one.second.until; });
  for (auto& [name, check] : checks_)
    for (auto& one : check.found)
      log_current(now, one, check);
  for (auto& [name, one] : histories_) {
    if (std::exchange(one.holds, false))
      continue;
    if (std::exchange(one.needs_end, false))
      log_(severity::warning,
           "resolved after " + seconds_of(now - *one.since) + ": " + name);
    one.since.reset();
  }
  std::erase_if(histories_, [&](auto& entry) {
    auto& one = entry.second;
    return !one.since && (!one.logged || now - *one.logged >= quiet_time);
  });
}

void condition_table::log_current(boot_time now, const problem& one,
                                  const findings& check) {
  auto where = check.where;
  if (one.remark && where == scope::cluster)
    return;
  for (auto& name : one.stands_for)
    if (auto found = histories_.find(name); found != histories_.end())
      found->second.holds = true;
  auto& past = histories_[identity_of(one)];
  past.holds = true;
  past.since = past.since.value_or(now);
  bool is_repeat = past.logged >= past.since;
  boot_time pause = is_repeat ? std::chrono::minutes{1} : quiet_time;
  if ((is_repeat && !one.urgent && one.what == past.what)
      || (past.logged && now - *past.logged < pause)
      || (where == scope::cluster && check.checked - *past.since < quiet_time)
      || !may_log(now, is_repeat ? std::nullopt : std::optional{where}))
    return;
  past.logged = now;
  past.what = one.what;
  past.needs_end = !one.remark;
  log_(severity_of(one),
       one.what + " [" + one.id + "]; " + one.step
           + (one.log_detail.empty() ? "" : "; " + one.log_detail));
}

} // namespace troupe::health
