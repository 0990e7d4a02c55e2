#include <troupe/cluster/keep/mender.hpp>

#include <algorithm>
#include <memory>

namespace troupe::keep {

void mender::begin(const std::vector<lack>& lacks, std::vector<node_id> nodes) {
  lacks_.assign(lacks.begin(), lacks.end());
  nodes_ = std::move(nodes);
  // The disk has had no room for it, as a rule.
  any_unmended_ = std::ranges::any_of(
      lacks, [&](auto& one) { return given_.contains(one.key); });
  any_silent_ = false;
  given_.clear();
}

void mender::turn_to(std::size_t node) {
  asked_ = node;
  ++serial_;
  since_.reset();
  bytes_ = std::string{};
}

// A node that was silent may have needed longer to read a large state.
void mender::end_one(boot_time now) {
  constexpr boot_time pause_max = std::chrono::minutes{1};
  constexpr boot_time patience_max = std::chrono::minutes{10};
  lacks_.pop_front();
  turn_to(0);
  if (is_at_work())
    return;
  pause_ = any_unmended_ ? std::min(2 * pause_, pause_max) : first_pause;
  if (!any_unmended_)
    patience_ = first_patience;
  else if (any_silent_)
    patience_ = std::min(2 * patience_, patience_max);
  next_ = now + pause_;
}

std::optional<plea> mender::next(boot_time now) {
  if (since_ && now - *since_ < patience_)
    return std::nullopt;
  if (since_) { // perhaps of an earlier release: not again in this round
    any_silent_ = true;
    nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(asked_));
    turn_to(asked_);
  }
  while (is_at_work()) {
    auto& first = lacks_.front();
    if (bytes_.empty() && is_whole_(first.key)) {
      end_one(now);
      continue;
    }
    if (asked_ < nodes_.size()) {
      since_ = now;
      return plea{nodes_[asked_], serial_, first, bytes_.size()};
    }
    unmended_.push_back(first.key);
    any_unmended_ = true;
    end_one(now);
  }
  return std::nullopt;
}

std::optional<state_in_pieces> mender::take(boot_time now, const gift& what) {
  if (!since_ || what.serial != serial_ || what.offset != bytes_.size())
    return std::nullopt;
  since_.reset();
  if (what.piece.empty() || what.offset + what.piece.size() > what.total) {
    if (what.kept > lacks_.front().upto)
      kept_.push_back({lacks_.front().key, what.kept});
    turn_to(asked_ + 1);
    return std::nullopt;
  }
  bytes_ += what.piece;
  if (bytes_.size() < what.total)
    return std::nullopt;
  state_in_pieces out{lacks_.front().key, lacks_.front().upto,
                      std::make_shared<const std::string>(std::move(bytes_))};
  given_.insert(out.key());
  std::swap(nodes_.front(), nodes_[asked_]);
  end_one(now);
  return out;
}

} // namespace troupe::keep
