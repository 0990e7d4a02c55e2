#include <troupe/actors/plane/endpoint/voucher.hpp>

#include <algorithm>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/endpoint/promise_anchor.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

static caf::strong_actor_ptr& spare_voucher() {
  thread_local caf::strong_actor_ptr x;
  return x;
}

voucher& voucher::of(const caf::strong_actor_ptr& stage) {
  return *static_cast<voucher*>(stage->get());
}

// Vouchers take no actor id, as their count depends on the thread's history.
static caf::strong_actor_ptr make_voucher(caf::actor_system& sys) {
  caf::actor_config cfg;
  return caf::make_actor<voucher, caf::strong_actor_ptr>(caf::invalid_actor_id,
                                                         sys.node(), &sys, cfg);
}

TROUPE_IN_PLACE caf::strong_actor_ptr voucher::issue(partition_endpoint& by) {
  auto& spare = spare_voucher();
  auto out = spare ? std::exchange(spare, nullptr)
                   : make_voucher(*by.address()->home_system);
  of(out).by_ = by.address();
  of(out).direct_ = false;
  return out;
}

caf::strong_actor_ptr voucher::issue_direct(partition_endpoint& by) {
  auto out = issue(by);
  of(out).direct_ = true;
  return out;
}

bool voucher::any_in(const caf::mailbox_element& x,
                     const partition_endpoint& by) {
  return std::ranges::any_of(x.stages, [&](auto& stage) {
    auto* one = stage ? exactly<voucher>(*stage->get()) : nullptr;
    return one && one->partition().get() == by.address();
  });
}

void voucher::set_plain(const caf::strong_actor_ptr& stage, bool is) {
  of(stage).plain_.store(is, std::memory_order_relaxed);
}

void voucher::end_plain() {
  if (plain_.load(std::memory_order_relaxed) && plain_.exchange(false))
    if (auto by = partition())
      --partition_endpoint::of(by).lent;
}

void voucher::weaken(const caf::strong_actor_ptr& stage) {
  auto& self = of(stage);
  if (self.by_)
    self.weak_by_.reset(std::exchange(self.by_, nullptr).get());
}

// Copies of a promise share one voucher.
TROUPE_IN_PLACE caf::strong_actor_ptr
voucher::redeem(caf::strong_actor_ptr stage) {
  auto& self = of(stage);
  self.open_.store(false, std::memory_order_relaxed);
  self.end_plain();
  if (stage->strong_refs.load(std::memory_order_acquire) > 1)
    return self.partition();
  auto by = self.by_ ? std::move(self.by_)
                     : std::exchange(self.weak_by_, nullptr).lock();
  if (!spare_voucher())
    spare_voucher() = std::move(stage);
  return by;
}

void voucher::open(const caf::strong_actor_ptr& stage,
                   const caf::strong_actor_ptr& source, caf::message_id mid,
                   bool acted) {
  auto& self = of(stage);
  self.acted_ = acted;
  self.source_ = source.get();
  self.mid_ = mid;
  self.open_.store(true, std::memory_order_relaxed);
}

void voucher::close(const caf::strong_actor_ptr& stage) {
  of(stage).open_.store(false, std::memory_order_relaxed);
}

TROUPE_IN_PLACE node_path voucher::take_over(caf::mailbox_element& what,
                                             bool& acted) {
  node_path path;
  // A direct voucher may lie above the voucher of the request's first target.
  for (bool direct = true; direct;) {
    auto* owed = in(what);
    if (!owed)
      break;
    promise_anchor::restore_sender(what);
    direct = is_direct(*owed);
    acted = acted || has_acted(*owed);
    auto& stages = what.stages;
    stages.pop_back();
    auto previous = redeem(std::move(stages.back()));
    stages.pop_back();
    if (!previous) { // its requests have failed with it
      acted = true;
      continue;
    }
    auto& by = partition_endpoint::of(previous);
    acted = acted || by.region().durable;
    path = by.forwarded(what.sender, what.mid);
  }
  return path;
}

void voucher::on_destroy() {
  end_plain();
  if (open_.load(std::memory_order_relaxed))
    if (auto by = partition())
      partition_endpoint::of(by).promise_dropped(source_, mid_);
}

} // namespace troupe
