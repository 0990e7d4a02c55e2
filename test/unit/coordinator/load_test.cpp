// The strategy `load`, from the nodes' samples to the leader's moves.
#include <cmath>

#include <test/tier.hpp>
#include <troupe/cluster/load/load_history.hpp>
#include <troupe/cluster/raft/random.hpp>

#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Five nodes, whose partitions are busy for `demand` seconds per second.
struct loaded_lab : coordinator_lab {
  explicit loaded_lab(std::uint32_t partitions = 40)
      : coordinator_lab{5, partitions, {}, {}, "load"}, demand(partitions) {
    run_for(2s);
    run();
  }

  void set_zipf(double total) {
    double sum = 0;
    for (std::size_t p = 0; p < demand.size(); ++p)
      sum += demand[p] = 1.0 / static_cast<double>(p + 2);
    for (auto& one : demand)
      one *= total / sum;
  }

  void report(node_id node) {
    load_window window;
    for (partition_id p = 0; p < demand.size(); ++p) {
      if (row(p).owner != node)
        continue;
      auto factor =
          1 + noise * (static_cast<double>(random.below(2001)) / 1000 - 1);
      window.add({region_id{1}, p}, "key",
                 {100, boot_time{std::llround(1e9 * demand[p] * factor)}});
      window.stored_bytes[{region_id{1}, p}] = bytes;
    }
    auto runs = [&](partition_key key) { return map.find(key)->owner == node; };
    leader.measured(
        now, node,
        histories[node].add(window, 1s, {runs, [](auto) { return 0; }}), map);
  }

  /// Returns the number of moves.
  std::ptrdiff_t serve(std::chrono::seconds span) {
    events.clear();
    for (; span > 0s; --span) {
      now += 1s;
      hear_all();
      for (auto& [id, node] : map.nodes())
        report(id);
      while (follow()) {
      }
    }
    return std::ranges::count(events, proto::EVENT_KIND_PARTITION_PAUSED,
                              &proto::Event::kind);
  }

  double busiest() {
    std::map<node_id, double> load;
    double highest = 0;
    for (partition_id p = 0; p < demand.size(); ++p)
      highest = std::max(highest, load[row(p).owner] += demand[p]);
    return highest;
  }

  void set_option(const std::string& name, const std::string& value) {
    proto::MapEntry entry;
    auto& command = *entry.add_commands()->mutable_configure_region();
    command.set_region("r");
    command.set_strategy("load");
    to_proto({{name, value}}, *command.mutable_strategy_options());
    apply(entry);
  }

  std::vector<double> demand;
  double noise = 0; // the largest relative deviation of one second
  std::uint64_t bytes = 1;
  raft::random_engine random{1};
  std::map<node_id, load_history> histories;
};

struct counting_sink final : load_sink, latency_sink {
  boot_time now() const override { return time; }
  void add(partition_key partition, std::string_view key, std::uint32_t calls,
           boot_time took) override {
    ++samples;
    window.add(partition, key, {calls, took});
  }
  void add(boot_time duration, std::uint32_t weight) override {
    weighted_time += duration * weight;
  }

  boot_time time = 1h;
  boot_time weighted_time{};
  int samples = 0;
  load_window window;
};

} // namespace

TEST_CASE("load: a skewed load is evened out with few moves, and then stays "
          "for a day",
          "[unit][coordinator]") {
  loaded_lab l;
  l.noise = GENERATE(0.0, 0.3);
  l.set_zipf(5);
  REQUIRE(l.busiest() > 1.3);
  CHECK(l.serve(60s) <= 12);
  CHECK(l.busiest() < 1.15);
  auto first = std::ranges::find(l.events, proto::EVENT_KIND_PARTITION_PAUSED,
                                 &proto::Event::kind);
  CHECK_THAT(first->cause(), test::has_text(" % of its share"));
  l.serve(10min);
  // Noise can hide a real excess over the tolerance for hours. Only its one
  // correction may still move partitions.
  constexpr double tolerated = 1.08;
  for (auto minutes = test::scaled(24 * 60); minutes > 0; --minutes)
    if (auto before = l.busiest(); l.serve(1min) > 0) {
      CHECK(l.noise > 0);
      CHECK(before > tolerated);
      CHECK(l.busiest() < tolerated);
    }
}

TEST_CASE("load: noise alone moves nothing in a day", "[unit][coordinator]") {
  loaded_lab l;
  l.noise = 1;
  std::ranges::fill(l.demand, 0.1);
  CHECK(l.serve(test::scaled(24 * 60) * 1min) == 0);
}

TEST_CASE("load: a quiet hour does not undo the placement",
          "[unit][coordinator]") {
  loaded_lab l;
  l.set_zipf(5);
  REQUIRE(l.serve(60s) > 0);
  std::ranges::fill(l.demand, 0);
  CHECK(l.serve(10min) == 0);
}

TEST_CASE("load: a partition that exceeds a node's share is left alone",
          "[unit][coordinator]") {
  loaded_lab l;
  std::ranges::fill(l.demand, 0.02);
  l.demand[0] = 1;
  l.noise = 0.1;
  auto epoch = l.row(0).epoch;
  l.serve(2min);
  CHECK(l.busiest() < 1.1);
  CHECK(l.serve(30min) == 0);
  CHECK(l.row(0).epoch == epoch);
}

TEST_CASE("load: moves stay within their budget, but a drain does not wait",
          "[unit][coordinator]") {
  loaded_lab l{200};
  SECTION("of moves") {
    l.set_option("moves_per_minute", "3");
  }
  SECTION("of bytes") {
    l.set_option("mib_per_minute", "30");
    l.bytes = 10u << 20;
  }
  for (partition_id p = 0; p < l.demand.size(); ++p)
    l.demand[p] = l.row(p).owner == node_id{1} ? 0.05 : 0.001;
  CHECK(l.serve(60s) == 3);
  CHECK(l.serve(60s) == 3);
  l.intend(2, proto::INTENT_DRAIN);
  CHECK(l.serve(2s) >= 40);
}

TEST_CASE("load: shares follow the nodes' weights, and labels hold",
          "[unit][coordinator]") {
  placement_input in{.region = "r",
                     .roles = {},
                     .nodes = {},
                     .partitions = {},
                     .is_measured = true};
  for (std::uint64_t id = 1; id <= 3; ++id)
    in.nodes.emplace_back().id = node_id{id};
  in.nodes[0].labels = {{"gpu", "yes"}};
  in.nodes[2].weight = 200;
  for (partition_id p = 0; p < 40; ++p) {
    auto& one = in.partitions.emplace_back();
    one.partition = p;
    one.owner = node_id{1};
    one.weight = 1000;
    one.wants = p < 8 ? "gpu=yes" : "";
  }
  auto strategy = std::get<placement_strategy_ptr>(make_strategy("load"));
  auto plan = std::get<placement_plan>(make_plan(in, *strategy));
  CHECK(std::ranges::count(plan.owners, node_id{2}) == 10);
  CHECK(std::ranges::count(plan.owners, node_id{3}) == 20);
  CHECK(std::count(plan.owners.begin(), plan.owners.begin() + 8, node_id{1})
        == 8);
  CHECK(std::holds_alternative<placement_refusal>(
      make_strategy("load", {{"moves_per_minute", "many"}})));
}

TEST_CASE(
    "load: few fast calls are timed, and the hottest key is found among many",
    "[unit][coordinator]") {
  counting_sink sink;
  load_sampler sampler;
  constexpr int calls = 1'000'000;
  for (int i = 0; i < calls; ++i) {
    std::optional<load_sample> sample;
    if (sampler.is_due())
      sample.emplace(sampler, sink, partition_key{},
                     i % 4 == 0 ? "hot" : std::to_string(i), sink);
    sink.time += 1us;
  }
  CHECK(sink.samples < calls / 150);
  auto total = sink.window.partitions.at({});
  CHECK(calls - total.calls < 400);
  CHECK(total.time == total.calls * 1us);
  CHECK(sink.weighted_time == total.time);
  CHECK(sink.window.keys.size() == load_window::keys_max);
  auto hottest = std::ranges::max(sink.window.keys, {},
                                  [](auto& one) { return one.load.calls; });
  CHECK(hottest.key == "hot");
  CHECK(std::abs(static_cast<double>(hottest.load.calls) / calls - 0.25)
        < 0.03);
}

TEST_CASE("load: a key is too hot if it fills a thread or causes a backlog",
          "[unit][coordinator]") {
  auto is_too_hot = [](float key, float partition, bool is_backlogged) {
    proto::NodeLoad report;
    report.add_keys()->set_busy(key);
    report.add_partitions()->set_busy(partition);
    return find_saturating_key(report, [&](auto) { return is_backlogged; })
        .has_value();
  };
  CHECK(is_too_hot(0.9F, 0.9F, false));
  CHECK(is_too_hot(0.4F, 0.45F, true));
  CHECK_FALSE(is_too_hot(0.4F, 0.45F, false));
  CHECK_FALSE(is_too_hot(0.4F, 0.9F, true)); // a split can help
  CHECK_FALSE(is_too_hot(0.05F, 0.05F, true));
}

TEST_CASE("load: a report has a bounded size, and its total omits nothing",
          "[unit][coordinator]") {
  constexpr partition_id partitions = 3 * load_window::partitions_max;
  load_window window;
  for (partition_id p = 0; p < partitions; ++p)
    window.add({region_id{1}, p}, {}, {1, 1us});
  CHECK(window.partitions.size() == load_window::partitions_max);
  auto report = load_history{}.add(
      window, 1s, {[](auto) { return true; }, [](auto) { return 0; }});
  CHECK(report.partitions_size() == load_history::partitions_max);
  CHECK(report.total().calls() == partitions);
}
