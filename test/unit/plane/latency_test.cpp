#include <numeric>

#include <test/catch.hpp>
#include <troupe/actors/plane/meters/stopwatch_table.hpp>
#include <troupe/cluster/load/activity_history.hpp>

namespace troupe {

using namespace std::chrono_literals;

namespace {

struct timed_operations {
  void run(boot_time duration) {
    if (++id; latency.is_due()) {
      ++samples;
      table.start(id, latency);
    }
    now += duration;
    table.stop(id);
  }
  double count() const {
    auto counts = latency.histogram.counts();
    return std::accumulate(counts.begin(), counts.end(), 0.0);
  }

  boot_time now = 1h;
  std::function<boot_time()> clock = [this] { return now; };
  stopwatch_table table{clock};
  sampled_latency latency;
  std::uint64_t id = 0;
  int samples = 0;
};

} // namespace

TEST_CASE(
    "latency: few samples estimate many operations, and rare ones are exact",
    "[unit][plane]") {
  timed_operations x;
  for (int i = 0; i < 2'000'000; ++i)
    x.run(i % 16 == 0 ? 80us : 3us);
  CHECK(x.samples < 10'000);
  CHECK(std::abs(x.count() / 2'000'000 - 1) < 0.15);
  CHECK(x.latency.histogram.buckets().quantile(0.9).value() <= 0.000'005);
  CHECK(x.latency.histogram.buckets().quantile(0.97).value() > 0.000'025);

  auto before = x.count();
  x.latency.reset_probability();
  x.now += 5s;
  for (int i = 0; i < 10; ++i)
    x.run(20ms);
  CHECK(x.count() == before + 10);
}

TEST_CASE("latency: unanswered requests do not end the measurements",
          "[unit][plane]") {
  timed_operations x;
  for (int i = 0; i < 5000; ++i)
    x.table.start(++x.id, x.latency);
  x.now += 1min;
  x.latency.reset_probability();
  x.run(2s);
  CHECK(x.latency.histogram.seconds() == 2);
}

TEST_CASE("latency: a stuck region does not hide the others", "[unit][plane]") {
  timed_operations x;
  sampled_latency stuck;
  for (int i = 0; i < 4000; ++i) {
    x.table.start(++x.id, stuck);
    x.run(5ms);
  }
  CHECK(std::abs(x.count() / 4000 - 1) < 0.25);
}

TEST_CASE("activity: steps hold rates by region, and the history is bounded",
          "[unit][plane]") {
  activity_history history;
  history.add({{"a", {.calls = 50}}, {"b", {.calls = 5}}}, 5s);
  history.add({{"a", {.calls = 250, .errors = 10}}, {"b", {.calls = 5}}}, 10s);
  proto::ActivityQuery query;
  query.set_steps(1000);
  auto rates = [&] {
    std::vector<float> out;
    auto all = history.read(query);
    for (auto& step : all.steps())
      out.push_back(step.calls_per_second());
    return out;
  };
  CHECK(rates() == std::vector<float>{20, 20, 11});
  query.set_region("b");
  CHECK(rates() == std::vector<float>{0, 0, 1});
  auto active = history.read(query).regions();
  REQUIRE(active.size() == 1);
  CHECK(active[0].errors_per_second() == 1);
  history.add({}, 24h);
  CHECK(rates().size() == activity_history::steps_max);
}

} // namespace troupe
