#include <troupe/cluster/entity/wave_pacer.hpp>

#include <catch2/catch.hpp>

#include <troupe/cluster/entity/dispatcher.hpp>

namespace {

using namespace std::chrono_literals;
using troupe::entities::wave_pacer;

// Each batch has one item.
struct paced_node {
  explicit paced_node(wave_pacer::time delay_max = 4ms,
                      std::size_t processors = 2)
      : pacer({delay_max, processors}) {}

  wave_pacer::time wait_after(std::size_t calls) {
    pacer.became_ready(calls);
    ready += calls;
    return std::max(pacer.due(now), now) - now;
  }

  /// Returns the first batch's id.
  std::uint64_t send() {
    pacer.sent(now, next_batch, ready);
    return std::exchange(next_batch, next_batch + std::exchange(ready, 0));
  }

  std::uint64_t send(std::size_t calls) {
    now += wait_after(calls);
    return send();
  }

  void answer(std::uint64_t first, std::size_t count) {
    now += 100us;
    for (auto id = first; id < first + count; ++id)
      pacer.ended(id, 1);
    pacer.answered(now);
  }

  wave_pacer pacer;
  wave_pacer::time now = 1s;
  std::size_t ready = 0;
  std::uint64_t next_batch = 1;
};

} // namespace

TEST_CASE("waves: a few callers never wait", "[sim][entity]") {
  paced_node node;
  for (int round = 0; round < 10; ++round) {
    auto first = node.next_batch;
    for (std::size_t i = 1; i < wave_pacer::items_min; ++i) {
      CHECK(node.wait_after(1) == 0ns);
      node.send();
    }
    node.answer(first, wave_pacer::items_min - 1);
  }
}

TEST_CASE("waves: returning callers leave together", "[sim][entity]") {
  paced_node node;
  auto first = node.send(64);
  node.answer(first, 20);
  CHECK(node.wait_after(20) == 4ms);
  node.answer(first + 20, 44);
  CHECK(node.wait_after(43) == 3900us);
  CHECK(node.wait_after(1) == 0ns);
}

TEST_CASE("waves: the wait is limited", "[sim][entity]") {
  auto wait_of = [](paced_node node, std::size_t callers) {
    node.answer(node.send(callers), 1);
    return node.wait_after(1);
  };
  CHECK(wait_of(paced_node{4ms, 2}, 8) == 1600us);
  CHECK(wait_of(paced_node{4ms, 32}, 8) == 100us);
  CHECK(wait_of(paced_node{1ms, 2}, 64) == 1ms);
  CHECK(wait_of(paced_node{0ms, 2}, 64) == 0ns);
}

TEST_CASE("waves: a full or an urgent one leaves at once", "[sim][entity]") {
  paced_node node;
  node.answer(node.send(1000), 500);
  CHECK(node.wait_after(wave_pacer::items_max - 1) > 0ns);
  if (GENERATE(false, true))
    node.pacer.hurry();
  else
    node.wait_after(1);
  CHECK(node.wait_after(0) == 0ns);
}

TEST_CASE("waves: a lone caller does not wait for those that have left",
          "[sim][entity]") {
  paced_node node;
  node.answer(node.send(64), 64);
  if (GENERATE(false, true))
    node.now += 5ms;
  else
    node.answer(node.send(1), 1);
  CHECK(node.wait_after(1) == 0ns);
}

TEST_CASE("waves: a stalled partition soon delays nobody", "[sim][entity]") {
  paced_node node;
  auto stalled = node.send(64);
  CHECK_FALSE(node.pacer.is_overtaken(stalled));
  node.answer(node.send(1), 1);
  CHECK(node.pacer.is_overtaken(stalled));
  node.answer(node.send(1), 1);
  CHECK(node.wait_after(1) == 0ns);
  auto last = node.send();
  node.answer(stalled, 64);
  node.answer(last, 1);
  CHECK(node.wait_after(1) == 0ns);
}

TEST_CASE("waves: nobody waits for the callers of a slow partition",
          "[sim][entity]") {
  using namespace troupe::entities;
  struct two_partitions final : dispatcher::directory {
    troupe::key_layout layout_of(std::string_view) override { return {2, 2}; }
    bool is_durable(std::string_view) override { return true; }
  } regions;
  dispatcher node{"n1", regions, batch_bytes_max, {4ms, 2}};
  moment now{{}, 1s};
  auto add_call = [&](troupe::partition_id partition) {
    call request{.region = "r", .key = "k", .partition = partition};
    REQUIRE_FALSE(node.add_call(now, request));
  };
  auto send = [&] {
    now.steady = std::max(now.steady, node.batches_due(now.steady));
    return node.take_batches(now).at(0).id;
  };
  auto answer_one = [&](std::uint64_t batch) {
    std::string reply;
    item_result{}.write(reply);
    REQUIRE(node.answered(now, batch, reply).size() == 1);
  };
  add_call(0);
  node.tick(now);
  for (int i = 0; i < 31; ++i)
    add_call(0);
  answer_one(send());
  send();
  for (int i = 0; i < 3; ++i) {
    add_call(1);
    CHECK(node.batches_due(now.steady) <= now.steady);
    answer_one(send());
  }
}
