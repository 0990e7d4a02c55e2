#include <troupe/actors/partition/voucher.hpp>

#include <algorithm>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

static caf::strong_actor_ptr& spare_voucher() {
  thread_local caf::strong_actor_ptr x;
  return x;
}

voucher& voucher::of(const caf::strong_actor_ptr& stage) {
  return *static_cast<voucher*>(stage->get());
}

// Without a number: how many there are depends on the thread's past.
static caf::strong_actor_ptr make_voucher(caf::actor_system& sys) {
  caf::actor_config cfg;
  return caf::make_actor<voucher, caf::strong_actor_ptr>(caf::invalid_actor_id,
                                                         sys.node(), &sys, cfg);
}

TROUPE_IN_PLACE caf::strong_actor_ptr voucher::issue(partition& by) {
  auto& spare = spare_voucher();
  auto out =
      spare ? std::exchange(spare, nullptr) : make_voucher(by.home_system());
  of(out).by_ = by.ctrl();
  of(out).direct_ = false;
  return out;
}

caf::strong_actor_ptr voucher::issue_direct(partition& by) {
  auto out = issue(by);
  of(out).direct_ = true;
  return out;
}

bool voucher::any_in(const caf::mailbox_element& x, const partition& by) {
  return std::ranges::any_of(x.stages, [&](auto& stage) {
    auto* one = stage ? exactly<voucher>(*stage->get()) : nullptr;
    return one && one->by_.get() == by.ctrl();
  });
}

void voucher::set_plain(const caf::strong_actor_ptr& stage, bool is) {
  of(stage).plain_.store(is, std::memory_order_relaxed);
}

void voucher::end_plain() {
  if (plain_.load(std::memory_order_relaxed) && plain_.exchange(false))
    --static_cast<partition*>(by_->get())->lent_;
}

// Copies of a promise share it.
TROUPE_IN_PLACE caf::strong_actor_ptr
voucher::redeem(caf::strong_actor_ptr stage) {
  auto& self = of(stage);
  self.open_.store(false, std::memory_order_relaxed);
  self.end_plain();
  if (stage->strong_refs.load(std::memory_order_acquire) > 1)
    return self.by_;
  auto by = std::move(self.by_);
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

void voucher::on_destroy() {
  end_plain();
  if (open_.load(std::memory_order_relaxed))
    static_cast<partition*>(by_->get())->nobody_answers(source_, mid_);
}

} // namespace troupe
