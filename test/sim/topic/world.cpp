#include "world.hpp"

namespace topic_sim {

world::world(std::uint64_t seed, faults plan) : random_(seed), plan_(plan) {
  limits_.answer_bytes = 200;
  if (plan.small_limits) {
    limits_.queue_bytes = 2000;
    limits_.subscribers = 12;
  }
  for (partition_id p = 0; p < layout_.count; ++p) {
    partitions_[p].modulus = layout_.count;
    start(partitions_[p], {});
  }
  nodes_.resize(3);
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    start_node(i);
  tick();
}

world::~world() = default;

void world::after(time delay, std::function<void()> task) {
  tasks_.emplace(now_ + delay, std::move(task));
}

void world::run_for(time span) {
  auto end = now_ + span;
  while (!tasks_.empty() && tasks_.begin()->first <= end) {
    auto next = tasks_.extract(tasks_.begin());
    now_ = next.key();
    next.mapped()();
  }
  now_ = end;
}

void world::fail(const std::string& text) {
  if (violation_.empty())
    violation_ = text;
}

void world::tick() {
  for (auto& one : nodes_) {
    if (chance(30))
      one->layout = layout_;
    one->hub.tick(now_);
    send_requests(*one);
  }
  for (auto& [number, one] : partitions_)
    if (!one.is_paused) {
      one.table->tick(100ms);
      flush(one);
    }
  after(100ms, [this] { tick(); });
}

void world::publish() {
  auto key = "k" + std::to_string(random_.below(10));
  auto* at = owner_of(key);
  if (!at)
    return;
  for (auto count = 1 + random_.below(chance(5) ? 30 : 3); count > 0; --count) {
    auto previous = std::exchange(at->state[key], ++last_number_);
    at->table->publish(key, {"Tick", std::to_string(previous) + ' '
                                         + std::to_string(last_number_)});
    if (at->table->queued_bytes() > limits_.queue_bytes)
      fail("the queue exceeds its limit");
  }
  flush(*at);
}

void world::act() {
  auto& at = partitions_.at(random_.below(layout_.count));
  auto index = random_.below(nodes_.size());
  auto& on = *nodes_[index];
  if (plan_.churn && chance(20))
    chance(50) ? subscribe(on) : unsubscribe(on);
  if (plan_.moves && chance(3))
    move(at);
  if (plan_.splits && chance(1) && layout_.count < 9)
    split();
  if (plan_.cuts && chance(1))
    on.cut_until = now_ + random_.below(25) * 1s;
  if (plan_.crashes && chance(1))
    chance(70) ? crash(at) : start_node(index);
}

void world::run() {
  for (int step = 0; step < 1000; ++step) {
    publish();
    act();
    run_for(random_.below(60) * 1ms);
  }
  plan_.loss_percent = 0;
  for (int second = 0; second < 60; ++second) {
    if (second < 40)
      publish();
    run_for(1s);
  }
}

std::string world::violation() {
  std::set<std::string> expected, listed, told;
  for (auto& one : nodes_)
    check_node(*one, expected);
  for (auto& [number, one] : partitions_) {
    auto& table = one.table->subscribers();
    for (auto& key : table.keys())
      table.each(key, "Follow", [&](auto& address, auto) {
        listed.insert(name_of(key, address.actor()));
      });
    told.insert(one.present.begin(), one.present.end());
    if (one.table->queued_bytes() > 0)
      fail("a queue has not drained");
  }
  if (listed != expected)
    fail("the partitions list " + std::to_string(listed.size()) + " of "
         + std::to_string(expected.size()) + " subscribers");
  if (told != listed)
    fail("the changes of presence do not add up to the list");
  return violation_;
}

} // namespace topic_sim
