#include <troupe/actors/partition/direct_request.hpp>

#include <caf/system_messages.hpp>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/partition/voucher.hpp>
#include <troupe/actors/plane/data_plane.hpp>

namespace troupe {

namespace {

// For CAF's streams the stages are the pipeline.
bool needs_voucher(const partition& to, const caf::mailbox_element& x) {
  return x.mid.is_request() && x.sender && x.sender.get() != to.ctrl()
         && (x.stages.empty() || voucher::in(x) != nullptr)
         && !voucher::any_in(x, to)
         && !x.content().match_elements<caf::open_stream_msg>();
}

} // namespace

direct_request::direct_request(partition& to, caf::mailbox_element& x)
    : x_(x), vouched_(to.region_->durable && needs_voucher(to, x)) {
  if (!vouched_)
    return;
  x.stages.push_back(voucher::issue_direct(to));
  x.stages.push_back(to.plane().gate());
}

direct_request::~direct_request() {
  if (vouched_ && !x_.stages.empty())
    partition::take_off_stages(x_);
}

} // namespace troupe
