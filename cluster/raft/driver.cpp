#include <troupe/cluster/raft/driver.hpp>

#include <iterator>

#include <troupe/cluster/assert.hpp>

namespace troupe::raft {

driver::driver(settings cfg, recovered disk)
    : core(cfg, disk), given_(std::move(disk.snapshot)) {
}

bool driver::may_release() const {
  return !restoring_ && !waiting_.empty() && waiting_.front().first <= written_;
}

bool driver::ready() const {
  return may_release() || core::ready();
}

output driver::take() {
  auto out = may_release() ? output{} : core::take();
  if (!out.after_persist.empty())
    waiting_.emplace_back(out.after_batch,
                          std::exchange(out.after_persist, {}));
  if (out.persist && out.persist->install)
    installing_ = {out.persist->id, *out.persist->install};
  if (may_release()) {
    auto& due = waiting_.front().second;
    out.now.insert(out.now.end(), std::move_iterator{due.begin()},
                   std::move_iterator{due.end()});
    waiting_.pop_front();
  }
  return out;
}

std::optional<snapshot_meta> driver::persisted(std::uint64_t batch) {
  TROUPE_ASSERT(batch >= written_, "batch {} after {}", batch, written_);
  written_ = batch;
  if (!installing_ || installing_->first > batch)
    core::persisted(batch);
  else if (!std::exchange(restoring_, true))
    return installing_->second;
  return std::nullopt;
}

void driver::restored() {
  TROUPE_ASSERT(restoring_, "no snapshot by batch {}", written_);
  restoring_ = false;
  given_ = std::exchange(installing_, std::nullopt)->second;
  core::persisted(written_);
}

bool driver::give(const entry& what) {
  TROUPE_ASSERT(what.index.value == given_.index.value + 1,
                "entry {} behind {}", what.index, given_.index);
  given_.index = what.index;
  given_.term = what.term;
  if (!std::holds_alternative<configuration_change>(what.body))
    return false;
  given_.conf = apply_change(what);
  return true;
}

// Who died a moment ago is not suspected yet, and a group that needs its vote
// can change nothing any more.
bool driver::are_heard(const member_change& due,
                       const std::vector<member_id>& voters) {
  if (!pursues() || pursued_->change != due) {
    auto round = start_round(audience::all);
    if (!round)
      return false;
    pursued_ = {due, current().term, *round};
  }
  auto lives = [&](member_id id) { return has_answered(id, pursued_->round); };
  if (due.op == change_op::add_voter && !lives(due.member))
    return false;
  return 2 * std::ranges::count_if(voters, lives) > std::ssize(voters);
}

void driver::pursue(std::optional<member_change> due) {
  if (!due)
    return pursued_.reset();
  auto voters = conf().voters;
  bool gives = due->op == change_op::add_voter;
  if (gives)
    voters.push_back(due->member);
  if (!gives && std::erase(voters, due->member) == 0)
    pursued_.reset(); // it is about a learner
  else if (!are_heard(*due, voters))
    return;
  (void)change({{*due}, transition::automatic});
}

} // namespace troupe::raft
