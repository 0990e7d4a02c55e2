#include <troupe/cluster/replication/log_summary.hpp>

#include <algorithm>

namespace troupe::replication {

troupe::epoch log_summary::epoch_of(std::uint64_t index) const {
  if (index == snapshot_.index)
    return snapshot_.epoch;
  if (index < snapshot_.index || index > last_)
    return {};
  if (index >= epochs_.back().first)
    return epochs_.back().epoch;
  auto after =
      std::upper_bound(epochs_.begin(), epochs_.end(), index,
                       [](auto n, auto& one) { return n < one.first; });
  return std::prev(after)->epoch;
}

std::vector<entry_id> log_summary::epoch_ends() const {
  std::vector<entry_id> out;
  if (snapshot_.index > 0)
    out.push_back(snapshot_);
  for (std::size_t i = 0; i < epochs_.size(); ++i)
    out.push_back({epochs_[i].epoch,
                   i + 1 < epochs_.size() ? epochs_[i + 1].first - 1 : last_});
  return out;
}

std::uint64_t
log_summary::common_index(const std::vector<entry_id>& ends) const {
  std::uint64_t out = 0;
  for (auto& mine : this->epoch_ends())
    for (auto& other : ends)
      if (mine.epoch == other.epoch)
        out = std::max(out, std::min(mine.index, other.index));
  return out < snapshot_.index ? 0 : out;
}

bool log_summary::is_behind(const std::vector<entry_id>& ends,
                            troupe::epoch in_epoch) const {
  auto last_of = [&](const std::vector<entry_id>& all) {
    std::uint64_t out = 0;
    for (auto& one : all)
      out = one.epoch == in_epoch ? one.index : out;
    return out;
  };
  // A snapshot of a later epoch includes at least that epoch's first entry.
  return last_of(ends) > (snapshot_.epoch > in_epoch
                              ? snapshot_.index - 1
                              : last_of(this->epoch_ends()));
}

log_match log_summary::match(const log_record& entry) const {
  if (entry.index == 1) // the partition starts empty
    return last_ > 0 && entry.epoch <= last().epoch ? log_match::duplicate
                                                    : log_match::next;
  if (last_ == 0)
    return log_match::gap;
  bool in_snapshot =
      entry.index <= snapshot_.index && entry.epoch <= snapshot_.epoch;
  if (entry.epoch < last().epoch || entry.index <= committed_)
    return in_snapshot || epoch_of(entry.index) == entry.epoch
               ? log_match::duplicate
               : log_match::stale;
  if (entry.index > last_ + 1)
    return log_match::gap;
  if (epoch_of(entry.index - 1) != entry.previous_epoch)
    return log_match::gap;
  return epoch_of(entry.index) == entry.epoch ? log_match::duplicate
                                              : log_match::next;
}

void log_summary::truncate(std::uint64_t index) {
  if (index <= snapshot_.index)
    *this = {};
  while (!epochs_.empty() && epochs_.back().first >= index)
    epochs_.pop_back();
  last_ = std::min(last_, index - 1);
  committed_ = std::min(committed_, last_);
}

void log_summary::add(const log_record& entry, std::size_t count) {
  truncate(entry.index);
  if (epochs_.empty() || epochs_.back().epoch != entry.epoch)
    epochs_.push_back({entry.index, entry.epoch});
  last_ = entry.index + count - 1;
  commit(entry.committed);
}

bool log_summary::add_snapshot(entry_id covered) {
  auto end = last();
  if (epoch_of(covered.index) != covered.epoch || last_ == 0) {
    if (covered <= end)
      return false;
    *this = {};
    last_ = covered.index;
  }
  snapshot_ = covered;
  // The entries after the snapshot stay.
  while (epochs_.size() > 1 && epochs_[1].first <= covered.index + 1)
    epochs_.erase(epochs_.begin());
  if (!epochs_.empty())
    epochs_.front().first = std::max(epochs_.front().first, covered.index + 1);
  if (last_ == covered.index)
    epochs_.clear();
  commit(covered.index);
  return true;
}

} // namespace troupe::replication
