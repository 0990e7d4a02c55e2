#include <troupe/cluster/entity/objects/snapshot_writer.hpp>

#include <algorithm>

namespace troupe::entities {

void snapshot_writer::add(const std::string& key, object_head covered,
                          std::string snapshot) {
  table_.pin(key, covered.number);
  all_.push_back({key, std::move(covered), std::move(snapshot)});
}

bool snapshot_writer::has(std::string_view key) const {
  return std::ranges::contains(all_, key, &writing::key);
}

void snapshot_writer::cancel_if(
    const std::function<bool(std::string_view)>& which) {
  for (auto next = all_.begin(); next != all_.end();)
    if (which(next->key)) {
      table_.unpin(next->key, next->covered.number);
      next = all_.erase(next);
    } else {
      ++next;
    }
}

void snapshot_writer::write(std::size_t bytes_max) {
  auto one = std::move(all_.front());
  all_.pop_front();
  if (one.written == 0)
    table_.add_chore(one.key);
  auto piece = std::string_view{one.snapshot}.substr(one.written, bytes_max);
  table_.add_pages(one.key, one.covered.number, one.written, piece);
  one.written += piece.size();
  if (one.written < one.snapshot.size())
    return all_.push_back(std::move(one));
  table_.unpin(one.key, one.covered.number);
  auto now = table_.head_of(one.key);
  table_.switch_to(one.key, {one.covered.number, true, one.snapshot.size(),
                             one.covered.number, now.last_event,
                             now.event_bytes - one.covered.event_bytes,
                             now.event_cost - one.covered.event_cost});
}

} // namespace troupe::entities
