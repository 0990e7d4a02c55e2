#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>

#include <test/catch.hpp>
#include <test/entity_probe.hpp>
#include <troupe/cluster/raft/random.hpp>

namespace probe {

using ids = std::vector<std::uint64_t>;

inline ids ids_in(const google::protobuf::RepeatedField<std::uint64_t>& field) {
  return {field.begin(), field.end()};
}

/// Draws random steps, and compares the final records with their results.
class ledger {
public:
  static constexpr unsigned keys = 6;
  static std::string key_of(std::uint64_t i) { return "k" + std::to_string(i); }

  struct entry {
    std::string key;
    Step request;
    std::optional<troupe::reply<Count>> result{};
  };

  entry& draw(troupe::raft::random_engine& random) {
    auto request = step(entries_.size() + 1);
    for (auto hops = random.below(3); hops > 0; --hops)
      request.add_route(key_of(random.below(keys)));
    request.set_timer_ms(random.below(4) == 0 ? 1 + random.below(2000) : 0);
    request.set_work(random.below(5) == 0);
    auto ending = random.below(10);
    request.set_ending(ending < 4 ? Step::Ending(ending) : Step::COMMIT);
    return entries_.emplace_back(entry{key_of(random.below(keys)), request});
  }

  /// For a copy: the steps that it has no result of may have run since, or not.
  void add_unknown(const ledger& later) {
    for (auto i = entries_.size(); i < later.entries_.size(); ++i)
      entries_.push_back({later.entries_[i].key, later.entries_[i].request});
    for (auto& one : entries_)
      if (!one.result)
        one.result.emplace(
            troupe::call_error{troupe::errc::outcome_unknown, ""});
  }

  bool is_answered() const {
    return std::all_of(entries_.begin(), entries_.end(),
                       [](auto& one) { return one.result.has_value(); });
  }

  void audit(std::map<std::string, Record> records) const {
    std::map<std::string, ids> notes, rings, results;
    for (auto& [key, request, result] : entries_) {
      auto id = request.id();
      auto steps = ids_in(records[key].steps());
      auto times = std::count(steps.begin(), steps.end(), id);
      INFO("step " << id << ": " << result.value().why());
      if (result->code() == troupe::errc::outcome_unknown)
        REQUIRE(times <= 1);
      else
        REQUIRE(times == (*result ? 1 : 0));
      if (*result)
        REQUIRE(steps.at((*result)->steps() - 1) == id);
      if (times == 0)
        continue;
      for (auto& to : request.route())
        notes[to].push_back(id);
      if (request.timer_ms() != 0)
        rings[key].push_back(id);
      if (request.work())
        results[key].push_back(id);
    }
    auto sorted = [](auto& field) {
      auto out = ids_in(field);
      std::sort(out.begin(), out.end());
      return out;
    };
    for (auto& [key, record] : records) {
      REQUIRE(sorted(record.notes()) == notes[key]);
      REQUIRE(sorted(record.rings()) == rings[key]);
      REQUIRE(sorted(record.results()) == results[key]);
      REQUIRE(record.out_of_order() == 0);
      REQUIRE(record.early_rings() == 0);
    }
  }

private:
  std::deque<entry> entries_;
};

} // namespace probe
