#include <troupe/runtime/node/checks/clock_watch.hpp>

namespace troupe {

namespace {

constexpr std::chrono::seconds clock_fault_min{2};
constexpr std::chrono::hours clock_remark_time{1};

std::string whole_seconds(clock_offset span) {
  using std::chrono::seconds;
  return std::to_string(round<seconds>(abs(span)).count()) + " s";
}

std::string describe_skew(clock_offset skew) {
  return whole_seconds(skew) + (skew.count() > 0 ? " ahead of" : " behind");
}

} // namespace

clock_watch::clock_watch(metrics::registry& metrics,
                         health::condition_table& table)
    : table_(table),
      skew_(metrics.level(
          "troupe_clock_skew_seconds",
          "How far this node's wall clock is ahead of the cluster time.")),
      faults_(metrics.count("troupe_clock_faults_total",
                            "Times that this node's wall clock left the "
                            "cluster time, or the cluster time jumped.")) {
}

void clock_watch::check(const node_core& core, boot_time now) {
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
    table_.set_for(clock_remark_time, "node clock",
                   health::make<health::cluster_time_jumped>(
                       node, offset > before ? "forward" : "back",
                       whole_seconds(*offset - *before)));
  }
  check_skew(node, core.clock().skew(), now);
}

void clock_watch::check_skew(const std::string& node, clock_offset skew,
                             boot_time now) {
  skew_.set(std::chrono::duration<double>{skew}.count());
  bool is_reported = reported_skew_.count() != 0;
  if (abs(skew) <= clock_fault_min / (is_reported ? 2 : 1)) {
    agreed_at_ = now;
    if (is_reported)
      table_.set_for(
          clock_remark_time, "node clock",
          health::make<health::clock_corrected>(
              node, describe_skew(std::exchange(reported_skew_, {}))));
  } else if (now - agreed_at_ >= std::chrono::seconds{1}
             && abs(skew - reported_skew_) > clock_fault_min) {
    faults_.inc();
    reported_skew_ = skew;
    table_.set("node clock",
               {health::make<health::clock_wrong>(node, describe_skew(skew))});
  }
}

} // namespace troupe
