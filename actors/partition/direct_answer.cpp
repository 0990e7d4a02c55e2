#include <troupe/actors/partition/direct_answer.hpp>

#include <utility>

#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/partition/voucher.hpp>

namespace troupe {

direct_answer::direct_answer(caf::actor_config& cfg, partition& of)
    : monitorable_actor(cfg), of_(of.ctrl()) {
}

// What has a voucher was handed back, and passes the gate.
direct_answer::scope::scope(partition& of, caf::mailbox_element& x)
    : x_(x),
      put_(of.region_->durable && x.mid.is_request() && x.sender
           && x.sender.get() != of.ctrl() && voucher::in(x) == nullptr) {
  if (!put_)
    return;
  auto& sys = of.home_system();
  caf::actor_config cfg;
  x.stages.push_back(caf::make_actor<direct_answer, caf::strong_actor_ptr>(
      caf::invalid_actor_id, sys.node(), &sys, cfg, of));
}

direct_answer::scope::~scope() {
  if (put_ && !x_.stages.empty())
    x_.stages.pop_back();
}

void direct_answer::enqueue(caf::mailbox_element_ptr what,
                            caf::execution_unit* ctx) {
  auto& from = *static_cast<partition*>(of_->get());
  if (from.holds()) // first: one that is given up holds nothing
    return from.say(keep::held_answer{std::move(what)});
  reply_gate::send(of_, std::move(what), !from.killed_, ctx);
}

} // namespace troupe
