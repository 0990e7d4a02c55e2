#include <troupe/cluster/placement/load.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

#include <troupe/cluster/placement/balanced.hpp>
#include <troupe/cluster/placement/refuse.hpp>

namespace troupe {

namespace {

/// A difference below this many standard errors is noise.
constexpr double errors_of_noise = 4;
// Relative to the mean level:
constexpr double gain_min = 0.03;
constexpr double copy_penalty = 0.02;
constexpr double swap_penalty = 0.04;

class load_leveller {
public:
  load_leveller(const placement_input& in, double tolerance)
      : all_(in.partitions), tolerance_(tolerance), owners_(all_.size()) {
    for (auto& one : in.nodes)
      if (takes_partitions(in, one))
        nodes_.push_back(
            {one.id, static_cast<double>(one.weight),
             static_cast<double>(one.other_load + one.load),
             std::pow(static_cast<double>(one.other_load_error), 2)});
    for (std::size_t i = 0; i < all_.size(); ++i)
      by_weight_.push_back(i);
    std::ranges::stable_sort(by_weight_, {},
                             [this](auto i) { return all_[i].weight; });
  }

  std::vector<node_id> run() {
    place_all();
    double load = 0, capacity = 0;
    for (auto& one : nodes_) {
      load += one.load;
      capacity += one.capacity;
    }
    mean_ = load / capacity;
    std::vector<node*> order;
    for (auto& one : nodes_)
      order.push_back(&one);
    // A node that has taken a large partition may pass on smaller ones.
    constexpr int passes_max = 4;
    bool has_changed = true;
    for (int pass = 0; has_changed && pass < passes_max; ++pass) {
      has_changed = false;
      std::ranges::stable_sort(order, std::greater{}, &node::level);
      for (auto* one : order)
        has_changed = relieve(*one) || has_changed;
    }
    return std::move(owners_);
  }

private:
  struct node {
    node_id id;
    double capacity;
    double load;
    double variance;
    std::vector<std::size_t> movable{}; // by weight

    double level() const { return load / capacity; }
  };
  /// Moves one partition, and possibly a lighter one back.
  struct exchange {
    node* to;
    std::size_t given;
    std::optional<std::size_t> taken;
    double score;
  };

  double weight(std::size_t i) const { return all_[i].weight; }
  double variance(std::size_t i) const {
    return std::pow(all_[i].weight_error, 2);
  }
  bool needs_copy(std::size_t i, const node& on) const {
    return !all_[i].keepers.empty()
           && std::ranges::count(all_[i].keepers, on.id) == 0;
  }
  auto first_at_least(const node& of, double amount) const {
    return std::ranges::lower_bound(of.movable, amount, {},
                                    [this](auto i) { return weight(i); });
  }

  void put(std::size_t i, node& on) {
    owners_[i] = on.id;
    on.load += weight(i);
    on.variance += variance(i);
    if (all_[i].movable)
      on.movable.insert(first_at_least(on, weight(i) + 1), i);
  }
  void shift(std::size_t i, node& from, node& to) {
    from.movable.erase(
        std::find(first_at_least(from, weight(i)), from.movable.cend(), i));
    from.load -= weight(i);
    from.variance = std::max(0.0, from.variance - variance(i));
    put(i, to);
  }

  // Partitions without a usable owner are placed last, the heaviest first.
  void place_all() {
    std::vector<std::size_t> homeless;
    for (auto i : by_weight_) {
      owners_[i] = all_[i].owner;
      auto owner = std::ranges::lower_bound(nodes_, owners_[i], {}, &node::id);
      if (owner != nodes_.end() && owner->id == owners_[i])
        put(i, *owner);
      else if (all_[i].movable)
        homeless.push_back(i);
    }
    for (; !homeless.empty(); homeless.pop_back()) {
      auto i = homeless.back();
      put(i, *std::ranges::min_element(nodes_, {}, [&](const node& on) {
            return (on.load + weight(i)) / on.capacity
                   * (needs_copy(i, on) ? 1 + copy_penalty : 1);
          }));
    }
  }

  /// Calls `use` for the partitions whose weights are nearest to `amount`.
  template <class F>
  void each_near(const node& of, double amount, F use) const {
    constexpr std::ptrdiff_t reach = 4;
    auto at = first_at_least(of, amount) - of.movable.begin();
    for (auto i = std::max<std::ptrdiff_t>(0, at - reach);
         i < std::min(at + reach, std::ssize(of.movable)); ++i)
      use(of.movable[static_cast<std::size_t>(i)]);
  }

  void find_exchange(const node& from, node& to,
                     std::optional<exchange>& best) const {
    auto ideal = std::min(from.load - mean_ * from.capacity,
                          mean_ * to.capacity - to.load);
    auto share = mean_ * from.capacity;
    auto consider = [&](std::size_t given, std::optional<std::size_t> taken) {
      auto amount = weight(given) - (taken ? weight(*taken) : 0);
      if (amount <= 0 || (to.load + amount) / to.capacity >= from.level())
        return;
      auto copies = needs_copy(given, to) + (taken && needs_copy(*taken, from));
      auto score =
          std::abs(amount - ideal) - ideal
          + share * (copies * copy_penalty + (taken ? swap_penalty : 0));
      if (!best || score < best->score)
        best = exchange{&to, given, taken, score};
    };
    each_near(from, ideal, [&](auto i) { consider(i, std::nullopt); });
    // Among many partitions, single moves are fine enough.
    constexpr std::size_t few = 64;
    if (from.movable.size() <= few)
      for (auto i : from.movable)
        each_near(to, weight(i) - ideal, [&](auto j) { consider(i, j); });
  }

  std::optional<exchange> best_exchange(const node& from) {
    constexpr std::ptrdiff_t receivers_max = 4;
    std::vector<node*> below;
    for (auto& one : nodes_)
      if (one.level() < mean_)
        below.push_back(&one);
    auto end = below.begin() + std::min(receivers_max, std::ssize(below));
    std::ranges::partial_sort(below, end, {}, &node::level);
    std::optional<exchange> best;
    std::for_each(below.begin(), end,
                  [&](node* to) { find_exchange(from, *to, best); });
    return best;
  }

  bool relieve(node& from) {
    auto noise = errors_of_noise * std::sqrt(from.variance) / from.capacity;
    auto before = from.level();
    if (before - noise <= mean_ * (1 + tolerance_))
      return false;
    std::vector<exchange> done;
    double highest = 0; // of the receivers
    while (from.level() > std::max(highest, mean_ * (1 + tolerance_ / 3))) {
      auto next = best_exchange(from);
      if (!next)
        break;
      shift(next->given, from, *next->to);
      if (next->taken)
        shift(*next->taken, *next->to, from);
      highest = std::max(highest, next->to->level());
      done.push_back(*next);
    }
    if (before - std::max(from.level(), highest) > noise + gain_min * mean_)
      return true;
    for (; !done.empty(); done.pop_back()) {
      auto& last = done.back();
      if (last.taken)
        shift(*last.taken, from, *last.to);
      shift(last.given, *last.to, from);
    }
    return false;
  }

  const std::vector<placement_partition>& all_;
  double tolerance_;
  std::vector<node_id> owners_;
  std::vector<node> nodes_; // by id
  std::vector<std::size_t> by_weight_;
  double mean_ = 0;
};

// Balancing by count would undo the placement in each quiet hour.
std::vector<node_id> place_unmeasured(const placement_input& in) {
  auto owners = balanced_strategy{}.place(in);
  std::vector<bool> owns_any(in.nodes.size());
  for (auto& one : in.partitions)
    if (auto* owner = find_node(in, one.owner))
      owns_any[static_cast<std::size_t>(owner - in.nodes.data())] = true;
  for (std::size_t i = 0; i < in.nodes.size(); ++i)
    if (!owns_any[i] && in.nodes[i].load == 0
        && takes_partitions(in, in.nodes[i]))
      return owners;
  for (std::size_t i = 0; i < owners.size(); ++i)
    if (auto* owner = find_node(in, in.partitions[i].owner);
        owner && takes_partitions(in, *owner))
      owners[i] = owner->id;
  return owners;
}

} // namespace

strategy_result load_strategy::make(const strategy_options& given) {
  constexpr std::uint64_t value_max = 1'000'000'000;
  options values;
  for (auto& [name, text] : given) {
    auto* value = name == "tolerance_percent"  ? &values.tolerance_percent
                  : name == "moves_per_minute" ? &values.moves_per_minute
                  : name == "mib_per_minute"   ? &values.mib_per_minute
                                               : nullptr;
    if (!value)
      return refuse(
          placement_errc::bad_option, "strategy 'load' has no option '", name,
          "'; use tolerance_percent, moves_per_minute or mib_per_minute");
    auto* end = text.data() + text.size();
    if (auto read = std::from_chars(text.data(), end, *value);
        read.ec != std::errc{} || read.ptr != end || *value == 0
        || *value > value_max)
      return refuse(placement_errc::bad_option, "option '", name,
                    "' of strategy 'load' is '", text,
                    "'; write a whole number from 1 to 1000000000");
  }
  return std::make_shared<const load_strategy>(values);
}

std::vector<node_id> load_strategy::place(const placement_input& in) const {
  if (!in.is_measured)
    return place_unmeasured(in);
  return load_leveller{in,
                       static_cast<double>(options_.tolerance_percent) / 100}
      .run();
}

} // namespace troupe
