#include <troupe/cluster/replication/repair_scheduler.hpp>

#include <algorithm>
#include <memory>

namespace troupe::replication {

void repair_scheduler::begin(const std::vector<repair_need>& needs,
                             std::vector<node_id> nodes) {
  needs_.assign(needs.begin(), needs.end());
  nodes_ = std::move(nodes);
  // A snapshot that was received in vain usually found no disk space.
  any_failed_ = std::ranges::any_of(
      needs, [&](auto& one) { return received_.contains(one.key); });
  any_timed_out_ = false;
  received_.clear();
}

void repair_scheduler::select_node(std::size_t node) {
  node_index_ = node;
  ++serial_;
  requested_at_.reset();
  bytes_ = {};
}

// A node that timed out may need longer to read a large snapshot.
void repair_scheduler::finish_partition(boot_time now) {
  constexpr boot_time pause_max = std::chrono::minutes{1};
  constexpr boot_time timeout_max = std::chrono::minutes{10};
  needs_.pop_front();
  select_node(0);
  if (is_active())
    return;
  pause_ = any_failed_ ? std::min(2 * pause_, pause_max) : first_pause;
  if (!any_failed_)
    timeout_ = first_timeout;
  else if (any_timed_out_)
    timeout_ = std::min(2 * timeout_, timeout_max);
  next_round_ = now + pause_;
}

std::optional<repair_request> repair_scheduler::next(boot_time now) {
  if (requested_at_ && now - *requested_at_ < timeout_)
    return std::nullopt;
  if (requested_at_) { // possibly an older release: skip it in this round
    any_timed_out_ = true;
    nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(node_index_));
    select_node(node_index_);
  }
  while (is_active()) {
    auto& first = needs_.front();
    if (bytes_.next_offset() == 0 && is_intact_(first.key)) {
      finish_partition(now);
      continue;
    }
    if (node_index_ < nodes_.size()) {
      requested_at_ = now;
      return repair_request{nodes_[node_index_], serial_, first,
                            bytes_.next_offset()};
    }
    failed_.push_back(first.key);
    any_failed_ = true;
    finish_partition(now);
  }
  return std::nullopt;
}

std::optional<chunked_snapshot>
repair_scheduler::receive(boot_time now, const repair_response& response) {
  if (!requested_at_ || response.serial != serial_
      || response.offset != bytes_.next_offset())
    return std::nullopt;
  requested_at_.reset();
  if (response.chunk.empty()
      || !bytes_.add(response.offset, response.total, response.chunk)) {
    if (response.committed > needs_.front().last)
      commits_.push_back({needs_.front().key, response.committed});
    select_node(node_index_ + 1);
    return std::nullopt;
  }
  bool is_streamed = response.streamed.index > 0;
  piece_place place{bytes_.buffer_offset(), bytes_.is_complete()};
  if (!place.is_last && !is_streamed)
    return std::nullopt;
  chunked_snapshot out{needs_.front().key,
                       is_streamed ? response.streamed : needs_.front().last,
                       bytes_.take(), false, place};
  if (!place.is_last)
    return out;
  received_.insert(out.key());
  std::swap(nodes_.front(), nodes_[node_index_]);
  finish_partition(now);
  return out;
}

} // namespace troupe::replication
