#pragma once

#include <array>
#include <list>

#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Shares the threads of one effect function among keys, which take turns. Keys
/// that have a thread already, and retries, leave some threads to the others,
/// so that a key whose attempts hang delays nobody. [INV-ENTITY-14]
///
/// Threads: none of its own.
template <class Task>
class effect_turns {
public:
  enum rank : std::uint8_t { first_attempt, retry, further_thread };

  struct turn {
    std::string key;
    bool is_retry;
    Task task;
    rank started_as = first_attempt;
  };

  explicit effect_turns(std::size_t threads) {
    auto most = std::max<std::size_t>(threads * 3 / 4, 1);
    free_ = {threads, most + 1, most - 1};
  }

  void add(turn next) {
    auto found = keys_.try_emplace(next.key).first;
    found->second.waiting.push_back(std::move(next));
    if (found->second.waiting.size() == 1)
      line_up(found);
  }

  bool can_start() const { return next_rank().has_value(); }

  /// Needs `can_start`. The caller reports the end with `finished`.
  turn start() {
    auto chosen = next_rank().value();
    auto& line = lines_[chosen];
    auto found = keys_.find(line.extract(line.begin()).mapped());
    auto next = std::move(found->second.waiting.front());
    found->second.waiting.pop_front();
    ++found->second.running;
    next.started_as = chosen;
    for (int i = 0; i <= chosen; ++i)
      --free_[i];
    line_up(found);
    return next;
  }

  void finished(const turn& done) {
    for (int i = 0; i <= done.started_as; ++i)
      ++free_[i];
    auto found = keys_.find(done.key);
    auto& one = found->second;
    if (--one.running > 0)
      return;
    if (one.waiting.empty())
      keys_.erase(found);
    else
      lines_[rank_of(one)].insert(lines_[further_thread].extract(one.ticket));
  }

private:
  struct user {
    std::list<turn> waiting;
    std::size_t running = 0;
    std::uint64_t ticket = 0; // its place in a line
  };

  static rank rank_of(const user& one) {
    return one.running > 0                ? further_thread
           : one.waiting.front().is_retry ? retry
                                          : first_attempt;
  }

  // The key that has waited longest, among the ranks that may have a thread.
  std::optional<rank> next_rank() const {
    std::optional<rank> best;
    for (std::size_t i = 0; i < lines_.size() && free_[i] > 0; ++i)
      if (!lines_[i].empty()
          && (!best || *lines_[i].begin() < *lines_[*best].begin()))
        best = static_cast<rank>(i);
    return best;
  }

  void line_up(typename text_map<user>::iterator found) {
    if (auto& one = found->second; !one.waiting.empty())
      lines_[rank_of(one)].emplace(one.ticket = ++last_ticket_, found->first);
  }

  std::array<std::size_t, 3>
      free_{}; // for each rank and the later ones together
  std::array<std::map<std::uint64_t, std::string>, 3> lines_; // keys by ticket
  text_map<user> keys_;
  std::uint64_t last_ticket_ = 0;
};

} // namespace troupe::entities
