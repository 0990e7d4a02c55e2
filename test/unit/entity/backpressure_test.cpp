#include <test/catch.hpp>
#include <troupe/cluster/entity/execution/backpressure.hpp>
#include <troupe/cluster/entity/execution/outbox.hpp>

namespace troupe::entities {

namespace {

struct idle_node : host_environment {
  std::optional<partition_id> locate(target_kind, std::string_view,
                                     std::string_view) override {
    return 0;
  }
  partition_format newest_format() override { return partition_format::newest; }
  bool is_out_of_time() override { return false; }
  void handler_failed(std::string_view, std::string_view,
                      std::string_view) override {}
};

} // namespace

TEST_CASE("backpressure: backlogs of several types leave room for states",
          "[unit][entity]") {
  store data{nullptr};
  data.upgrade_to(partition_format::newest);
  data.limits = {.partition_bytes = 4u << 20,
                 .backlog_bytes = 64u << 10,
                 .pending_bytes = 1u << 20};
  idle_node node;
  const entity_type type{"any", "any.State", {}, {}};
  host_context context{type, node, data, 0};
  outbox sender{context};
  backpressure limiter{context};
  // Returns false if it is refused.
  auto start_job = [&](const std::string& of_type, const std::string& key) {
    std::vector<outgoing> jobs{{.to = {target_kind::job, 0, of_type},
                                .payload = std::string(2000, 'x')}};
    bool is_refused = limiter.check(key, jobs, true).count > 0;
    if (!is_refused)
      sender.send(key, jobs);
    return !is_refused;
  };
  for (int stalled = 0; stalled < 6; ++stalled)
    for (int key = 0; start_job(std::to_string(stalled), std::to_string(key));)
      ++key;
  CHECK(data.bytes() > data.bytes_max() / 2);
  CHECK(data.bytes() < data.bytes_max() / 8 * 7);
  CHECK(start_job("healthy", "key"));
}

} // namespace troupe::entities
