#include <troupe/cluster/entity/caller/wave_pacer.hpp>

#include <test/catch.hpp>

#include <troupe/cluster/entity/caller/dispatcher.hpp>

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

struct two_partitions final : troupe::entities::dispatcher::directory {
  two_partitions() { // a tick tells it that the region is durable
    add_calls(0, 1);
    node.tick(now);
    answer(send(), 1);
  }
  troupe::key_layout layout_of(std::string_view) override { return {2, 2}; }
  bool is_durable(std::string_view) override { return true; }

  void add_calls(troupe::partition_id partition, int count) {
    for (; count > 0; --count) {
      troupe::entities::call request{
          .region = "r", .key = "k", .partition = partition};
      REQUIRE_FALSE(node.add_call(now, request));
    }
  }
  bool waits() { return node.batches_due(now.steady) > now.steady; }
  std::uint64_t send() {
    now.steady = std::max(now.steady, node.batches_due(now.steady));
    return node.take_batches(now).at(0).id;
  }
  void answer(std::uint64_t batch, std::size_t count) {
    std::string reply;
    for (std::size_t i = 0; i < count; ++i)
      troupe::entities::item_result{}.write(reply);
    REQUIRE(node.answered(now, batch, reply).size() == count);
  }

  troupe::entities::dispatcher node{
      "n1", *this, troupe::entities::batch_bytes_max, {4ms, 2}};
  troupe::entities::moment now{{}, 1s};
};

} // namespace

TEST_CASE("waves: a few callers never wait", "[unit][entity]") {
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

TEST_CASE("waves: returning callers leave together", "[unit][entity]") {
  paced_node node;
  auto first = node.send(64);
  node.answer(first, 20);
  CHECK(node.wait_after(20) == 4ms);
  node.answer(first + 20, 43);
  CHECK(node.wait_after(43) == 3900us);
  node.answer(first + 63, 1);
  CHECK(node.wait_after(1) == 0ns);
}

TEST_CASE("waves: after the last reply, only a steady flow of calls delays one",
          "[unit][entity]") {
  paced_node node;
  node.answer(node.send(64), 64);
  CHECK(node.wait_after(40) == 400us);
  node.now += 300us;
  CHECK(node.wait_after(0) == 100us);
  for (int call = 0; call < 12; ++call, node.now += 300us)
    CHECK(node.wait_after(1) == std::min(400us, 3700us - call * 300us));
  CHECK(node.wait_after(1) == 100us);
}

TEST_CASE("waves: the wait is limited", "[unit][entity]") {
  auto wait_of = [](paced_node node, std::size_t callers) {
    node.answer(node.send(callers), 1);
    return node.wait_after(1);
  };
  CHECK(wait_of(paced_node{4ms, 2}, 8) == 1600us);
  CHECK(wait_of(paced_node{4ms, 32}, 8) == 100us);
  CHECK(wait_of(paced_node{1ms, 2}, 64) == 1ms);
  CHECK(wait_of(paced_node{0ms, 2}, 64) == 0ns);
}

TEST_CASE("waves: a full or an urgent one leaves at once", "[unit][entity]") {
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
          "[unit][entity]") {
  paced_node node;
  node.answer(node.send(64), 64);
  if (GENERATE(false, true))
    node.now += 5ms;
  else
    node.answer(node.send(1), 1);
  CHECK(node.wait_after(1) == 0ns);
}

TEST_CASE("waves: a stalled partition soon delays nobody", "[unit][entity]") {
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

TEST_CASE("waves: a call after a fan-out waits briefly, unless others follow",
          "[unit][entity]") {
  paced_node node;
  node.answer(node.send(64), 64);
  CHECK(node.wait_after(1) == 400us);
  node.now += 300us;
  CHECK(node.wait_after(1) == 100us);
  CHECK(node.wait_after(2) == 400us);
}

TEST_CASE("waves: nobody waits for the callers of a slow partition",
          "[unit][entity]") {
  two_partitions x;
  x.add_calls(0, 32);
  x.answer(x.send(), 1);
  x.send();
  for (int i = 0; i < 3; ++i) {
    x.add_calls(1, 1);
    CHECK_FALSE(x.waits());
    x.answer(x.send(), 1);
  }
}

TEST_CASE("waves: calls wait, but messages do not", "[unit][entity]") {
  using namespace troupe::entities;
  two_partitions x;
  x.add_calls(0, 32);
  x.answer(x.send(), 32);
  x.add_calls(1, 8);
  CHECK(x.waits());
  x.node.add_message(nullptr, std::make_shared<outgoing>(outgoing{
                                  .to = {target_kind::entity, 0, "r"}}));
  CHECK_FALSE(x.waits());
}
