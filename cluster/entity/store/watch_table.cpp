#include <troupe/cluster/entity/store/watch_table.hpp>

#include <algorithm>
#include <utility>

#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

void watch_table::poll(time now, std::uint64_t ticket,
                       std::string_view request) {
  proto::WatchPoll next;
  if (!next.ParseFromString(std::string{request}))
    return answers_.push_back({ticket, true});
  auto found = sessions_.find(next.session());
  if (next.interrupt()) {
    if (found != sessions_.end())
      found->second.interrupted =
          std::max(found->second.interrupted, next.number());
    return answers_.push_back({ticket});
  }
  if (found == sessions_.end() && next.number() == 1)
    found = sessions_.try_emplace(next.session()).first;
  // After a gap, changes may have been lost with an answer. [INV-WATCH-2]
  if (found == sessions_.end() || found->second.ticket != 0
      || found->second.number + 1 != next.number())
    return answers_.push_back({ticket, true});
  auto& current = found->second;
  current.modulus = next.modulus();
  current.number = next.number();
  current.ticket = ticket;
  current.deadline = now + watch_poll_time;
  for (auto& key : next.remove())
    if (current.keys.erase(key) > 0)
      unlink(current, key);
  for (auto& key : next.add())
    add(current, key);
}

void watch_table::add(session& to, const std::string& key) {
  if (to.keys.emplace(key, false).second)
    watchers_[key].push_back(&to);
  mark(to, key);
}

void watch_table::unlink(session& from, const std::string& key) {
  auto found = watchers_.find(key);
  std::erase(found->second, &from);
  if (found->second.empty())
    watchers_.erase(found);
}

void watch_table::mark(std::string_view key) {
  if (auto found = watchers_.find(key); found != watchers_.end())
    for (auto* one : found->second)
      mark(*one, key);
}

void watch_table::mark(session& in, std::string_view key) {
  if (!std::exchange(in.keys.find(key)->second, true))
    in.changes.emplace_back(key);
}

void watch_table::end(session& one) {
  if (one.ticket != 0)
    answers_.push_back({one.ticket, true});
  for (auto& [key, is_marked] : one.keys)
    unlink(one, key);
}

std::string watch_table::take_changes(session& from, paged_table& states) {
  proto::WatchedStates reply;
  std::size_t bytes = 0;
  for (; !from.changes.empty() && bytes < batch_bytes_max;
       from.changes.pop_front()) {
    auto found = from.keys.find(from.changes.front());
    if (found == from.keys.end() || !std::exchange(found->second, false))
      continue;
    auto state = states.find(found->first);
    auto& entry = *reply.add_entries();
    entry.set_key(found->first);
    entry.set_stored(state.has_value());
    entry.set_state(std::string{state.value_or("")});
    bytes += entry.key().size() + entry.state().size() + item_overhead_bytes;
  }
  return reply.SerializeAsString();
}

auto watch_table::take_answers(time now, std::uint32_t modulus,
                               paged_table& states) -> std::vector<answer> {
  for (auto next = sessions_.begin(); next != sessions_.end();) {
    auto& one = next->second;
    bool is_due = now >= one.deadline;
    if (modulus == 0 || one.modulus != modulus || (one.ticket == 0 && is_due)) {
      end(one);
      next = sessions_.erase(next);
      continue;
    }
    if (one.ticket != 0
        && (is_due || !one.changes.empty() || one.interrupted == one.number)) {
      answers_.push_back(
          {std::exchange(one.ticket, 0), false, take_changes(one, states)});
      one.deadline = now + session_lifetime;
    }
    ++next;
  }
  return std::exchange(answers_, {});
}

auto watch_table::next_deadline() const -> std::optional<time> {
  std::optional<time> next;
  for (auto& [id, one] : sessions_)
    next = std::min(next.value_or(one.deadline), one.deadline);
  return next;
}

} // namespace troupe::entities
