#include <troupe/actors/plane/endpoint/reply_gate.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/endpoint/promise_anchor.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/scheduling/rundown.hpp>

namespace troupe {

caf::mailbox_element::forwarding_stack& spare_stages() {
  thread_local caf::mailbox_element::forwarding_stack x;
  return x;
}

void keep_spare(caf::mailbox_element::forwarding_stack& stages) {
  stages.clear();
  if (stages.capacity() > spare_stages().capacity())
    spare_stages().swap(stages);
}

void refuse_after_end(const caf::mailbox_element& what) {
  if (what.sender && what.mid.is_request())
    what.sender->enqueue(
        caf::make_mailbox_element(
            nullptr, what.mid.response_id(), {},
            make_error(errc::stopping, "this node has stopped")),
        nullptr);
}

// `sender` is still the caller, `mid` is the request's id, and the top stage is
// the responding partition's voucher. The result of a one-way message is
// delivered only if its sender supplied a stage.
void reply_gate::enqueue(caf::mailbox_element_ptr what,
                         caf::execution_unit* ctx) {
  if (what->stages.empty())
    return;
  // The message has passed through CAF's own remoting, which loses vouchers.
  if (!what->stages.back()) {
    if (what->sender && what->mid.is_request())
      what->sender->enqueue(
          nullptr, what->mid.response_id(),
          caf::make_message(make_error(errc::outcome_unknown,
                                       "a partition cannot delegate through "
                                       "CAF's middleman: use request")),
          nullptr);
    return;
  }
  promise_anchor::restore_sender(*what);
  bool acted = voucher::has_acted(what->stages.back());
  bool direct = voucher::is_direct(what->stages.back());
  auto partition_ptr = voucher::redeem(std::move(what->stages.back()));
  what->stages.pop_back();
  if (!partition_ptr) // its requests have failed with it
    return;
  auto& owner = partition_endpoint::of(partition_ptr);
  if (rundown::use node{owner.region().lifetime})
    owner.respond(std::move(what), acted, direct, ctx);
  else if (direct) // routed requests have failed with their partition
    refuse_after_end(*what);
}

} // namespace troupe
