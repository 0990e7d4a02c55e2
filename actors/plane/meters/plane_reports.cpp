#include <troupe/actors/plane/meters/plane_reports.hpp>

#include <algorithm>

#include <troupe/actors/plane/message/envelope.hpp>

namespace troupe {

std::uint64_t plane_counters::dropped_sum() const {
  std::uint64_t sum = 0;
  for (auto& one : dropped)
    sum += one.load(std::memory_order_relaxed);
  return sum;
}

std::uint64_t plane_counters::settled() const {
  // The reads are not atomic: a message may appear only in the last counter.
  auto sum = static_cast<std::int64_t>(processed + dropped_sum() + by_others
                                       - for_others);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(sum, 0));
}

std::uint64_t plane_counters::mailbox_bytes() const {
  // The reads are not atomic: a new message may appear in only one counter.
  auto waiting = static_cast<std::int64_t>(delivered - processed - unbegun);
  auto payload = static_cast<std::int64_t>(mailbox_payload.value());
  return static_cast<std::uint64_t>(std::max<std::int64_t>(waiting, 0))
             * element_bytes
         + static_cast<std::uint64_t>(std::max<std::int64_t>(payload, 0));
}

} // namespace troupe
