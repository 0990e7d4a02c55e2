#include <troupe/cluster/placement/by_wish.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <troupe/cluster/fit.hpp>

namespace troupe {

namespace {

// Of all partitions from where they are, which moves the fewest; then from
// where the last round would have them, which always ends for "balanced".
constexpr int rounds_from_here = 8;
constexpr int rounds_max = 24;

/// One run over one region.
class by_wish {
public:
  by_wish(const placement_input& in, const placement_strategy& strategy)
      : in_{in.region, in.roles, in.nodes, {}, in.is_measured},
        all_(in.partitions),
        strategy_(strategy) {
    for (const auto& x : in_.nodes)
      takes_.push_back(takes_partitions(in_, x));
    for (std::size_t i = 0; i < all_.size(); ++i)
      wishes_[all_[i].wants].push_back(i);
  }

  std::optional<placement_refusal> run() {
    return wishes_.size() == 1    ? place(*wishes_.begin())
           : strategy_.improves() ? place_together()
                                  : place_one_by_one();
  }

  std::vector<node_id> owners(std::vector<partition_id>& parked) const {
    std::vector<node_id> out;
    for (const auto& x : all_) {
      out.push_back(x.owner);
      if (x.waits && x.movable && !x.owner && unmet_.count(x.wants) != 0)
        parked.push_back(x.partition);
    }
    return out;
  }

private:
  using wishes = std::map<std::string_view, std::vector<std::size_t>>;

  // Each wish sees the others, as often as that changes something.
  std::optional<placement_refusal> place_together() {
    before_ = all_;
    for (std::size_t i = 0; i < all_.size(); ++i)
      load(i, true);
    changed_ = true;
    for (int round = 0; changed_ && round < rounds_max; ++round) {
      if (round == rounds_from_here)
        before_.clear();
      changed_ = false;
      for (const auto& wish : wishes_) {
        for (auto i : wish.second)
          load(i, false);
        if (auto refusal = place(wish))
          return refusal;
        for (auto i : wish.second)
          load(i, true);
      }
    }
    return std::nullopt;
  }

  // Each wish sees those before it: the next plan comes to the same end,
  // whatever the strategy goes by. Who wants nothing fills up.
  std::optional<placement_refusal> place_one_by_one() {
    for (auto wish = wishes_.rbegin(); wish != wishes_.rend(); ++wish) {
      if (auto refusal = place(*wish))
        return refusal;
      for (auto i : wish->second)
        load(i, true);
    }
    return std::nullopt;
  }

  // Of the nodes that take partitions, those that suit these best become the
  // only ones. None: no node takes any.
  std::optional<fit> open_best(std::string_view wants) {
    std::optional<fit> best;
    for (std::size_t i = 0; i < takes_.size(); ++i)
      if (takes_[i])
        best = std::min(best.value_or(fit::last), fit_of(in_.nodes[i], wants));
    for (std::size_t i = 0; i < takes_.size(); ++i)
      if (takes_[i])
        in_.nodes[i].eligible = fit_of(in_.nodes[i], wants) == best;
    return best;
  }

  void load(std::size_t i, bool add) {
    const auto* node = find_node(in_, all_[i].owner);
    if (node == nullptr)
      return;
    auto& sum =
        in_.nodes[static_cast<std::size_t>(node - in_.nodes.data())].load;
    sum = add ? sum + all_[i].weight : sum - all_[i].weight;
  }

  std::optional<placement_refusal> place(const wishes::value_type& wish) {
    const auto& [wants, some] = wish;
    auto best = open_best(wants);
    if (best != fit::good && (best || !wants.empty()))
      unmet_.insert(wants);
    std::vector<std::size_t> asked;
    in_.partitions.clear();
    for (auto i : some)
      if (best == fit::good || (best && !(all_[i].waits && all_[i].movable))) {
        in_.partitions.push_back(before_.empty() ? all_[i] : before_[i]);
        asked.push_back(i);
      }
    if (asked.empty())
      return std::nullopt;
    auto answer = ask(in_, strategy_);
    if (auto* refusal = std::get_if<placement_refusal>(&answer))
      return std::move(*refusal);
    const auto& wished = std::get<std::vector<node_id>>(answer);
    for (std::size_t i = 0; i < asked.size(); ++i)
      if (auto& x = all_[asked[i]]; x.movable && x.owner != wished[i]) {
        x.owner = wished[i];
        x.since = {}; // if one has to go on from there, it is this one
        changed_ = true;
      }
    return std::nullopt;
  }

  placement_input in_;                      // as the strategy is asked
  std::vector<placement_partition> all_;    // where they are to be
  std::vector<placement_partition> before_; // where they are; empty: forgotten
  const placement_strategy& strategy_;
  std::vector<bool> takes_; // by node
  wishes wishes_;
  std::set<std::string_view> unmet_; // no node has that
  bool changed_ = false;
};

} // namespace

strategy_answer place_by_wish(const placement_input& in,
                              const placement_strategy& strategy,
                              std::vector<partition_id>& parked) {
  by_wish run{in, strategy};
  if (auto refusal = run.run())
    return std::move(*refusal);
  return run.owners(parked);
}

} // namespace troupe
