#include <troupe/runtime/node/clock_watch.hpp>

#include <troupe/runtime/logger.hpp>

namespace troupe {

namespace {

constexpr std::chrono::seconds clock_fault_min{2};
constexpr std::chrono::hours clock_remark_time{1};

std::string whole_seconds(clock_offset span) {
  using std::chrono::seconds;
  return std::to_string(round<seconds>(abs(span)).count()) + " s";
}

std::string describe_skew(clock_offset skew) {
  return whole_seconds(skew) + (skew.count() > 0 ? " ahead of" : " behind")
         + " the cluster time";
}

} // namespace

clock_watch::clock_watch(metrics::registry& metrics)
    : skew_(metrics.level(
        "troupe_clock_skew_seconds",
        "How far this node's wall clock is ahead of the cluster time.")),
      faults_(metrics.count("troupe_clock_faults_total",
                            "Times that this node's wall clock left the "
                            "cluster time, or the cluster time jumped.")) {
}

void clock_watch::look(const node_core& core, boot_time now) {
  auto& node = core.config().name;
  auto offset = core.clock().offset();
  auto before = std::exchange(last_offset_, offset);
  // A later time at the start looks like an outage, but an earlier one does
  // not.
  auto last_run =
      offset_of(std::chrono::milliseconds(core.config().last_time_ms), now);
  if (!before && offset && *offset < last_run)
    before = last_run;
  if (before && offset && abs(*offset - *before) > clock_fault_min) {
    faults_.inc();
    reported_skew_ = {};
    report({false,
            "the cluster time on " + node + " has jumped "
                + (offset > before ? "forward" : "back") + " by "
                + whole_seconds(*offset - *before),
            "it follows the majority of the voters' clocks; if it was wrong, "
            "timers and idempotency keys may have ended early",
            true},
           now + clock_remark_time);
  }
  look_at_skew(node, core.clock().skew(), now);
}

void clock_watch::look_at_skew(const std::string& node, clock_offset skew,
                               boot_time now) {
  constexpr auto remedy = "check the time synchronization of its machine; the "
                          "node uses the cluster time, not its own";
  skew_.set(std::chrono::duration<double>{skew}.count());
  bool is_reported = reported_skew_.count() != 0;
  if (abs(skew) <= clock_fault_min / (is_reported ? 2 : 1)) {
    agreed_at_ = now;
    if (is_reported)
      report({false,
              "the clock of " + node + " agrees again, but was "
                  + describe_skew(std::exchange(reported_skew_, {})),
              remedy, true},
             now + clock_remark_time);
  } else if (now - agreed_at_ >= std::chrono::seconds{1}
             && abs(skew - reported_skew_) > clock_fault_min) {
    faults_.inc();
    reported_skew_ = skew;
    report(
        {false, "the clock of " + node + " is " + describe_skew(skew), remedy},
        boot_time::max());
  }
}

void clock_watch::report(http::problem what, boot_time until) {
  logger().warn("{}; {}", what.what, what.step);
  std::lock_guard guard{mutex_};
  problem_ = std::move(what);
  shown_until_ = until;
}

std::optional<http::problem> clock_watch::problem() const {
  std::lock_guard guard{mutex_};
  return boot_now() < shown_until_ ? std::optional{problem_} : std::nullopt;
}

} // namespace troupe
