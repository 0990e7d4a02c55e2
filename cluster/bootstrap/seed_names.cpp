#include <troupe/cluster/bootstrap/seed_names.hpp>

#include <algorithm>

#include <troupe/cluster/text.hpp>

namespace troupe::boot {

namespace {

constexpr std::string_view prefix = "dns+";

bool is_v6(const address& x) {
  return x.starts_with('[');
}

} // namespace

std::optional<address> name_in(std::string_view entry) {
  if (!entry.starts_with(prefix))
    return std::nullopt;
  return address{entry.substr(prefix.size())};
}

std::vector<address> some_of(const std::set<address>& all, std::size_t max,
                             std::size_t turn) {
  std::vector<address> out{all.begin(), all.end()};
  if (out.size() <= max)
    return out;
  auto first = static_cast<std::ptrdiff_t>(turn * max % out.size());
  std::rotate(out.begin(), out.begin() + first, out.end());
  out.resize(max);
  return out;
}

seed_names::seed_names(const bootstrap_config& config)
    : turn_(config.own.uuid.bytes[0]), timing_(config.timing) {
  for (auto& name : config.names)
    names_.emplace_back().name = name;
}

std::vector<address> seed_names::take_due(time_point now) {
  std::vector<address> out;
  for (auto& one : names_)
    if (!one.open && one.due <= now) {
      one.open = true;
      out.push_back(one.name);
    }
  return out;
}

std::optional<time_point> seed_names::wake_at() const {
  std::optional<time_point> out;
  for (auto& one : names_)
    if (!one.open)
      out = std::min(out.value_or(one.due), one.due);
  return out;
}

// A name server that fails does not take back what it said before.
void seed_names::take(const looked_up& x, time_point now) {
  for (auto& one : names_)
    if (one.name == x.name && one.open) {
      one.open = false;
      one.due =
          now + (x.found.empty() ? timing_.reply_timeout : timing_.look_up);
      one.why = x.why;
      if (x.found.empty())
        continue;
      auto share = std::max<std::size_t>(1, asked_by_name_max / names_.size());
      one.asked = some_of(x.found, share, turn_++);
      one.found = x.found.size();
      one.found_v6 =
          static_cast<std::size_t>(std::ranges::count_if(x.found, is_v6));
    }
  auto asked = addresses();
  std::erase_if(said_, [&](auto& row) { return !asked.contains(row.first); });
}

std::set<address> seed_names::addresses() const {
  std::set<address> out;
  for (auto& one : names_)
    out.insert(one.asked.begin(), one.asked.end());
  return out;
}

address seed_names::name_of(const address& at) const {
  for (auto& one : names_)
    if (std::ranges::contains(one.asked, at))
      return one.name;
  return {};
}

void seed_names::hear(const address& from, word what) {
  if (name_of(from).empty())
    return;
  auto& said = said_[from];
  if (what != word::silent || said != word::no_cluster) // it may come and go
    said = what;
}

seed_names::word seed_names::said_by(const address& at) const {
  auto i = said_.find(at);
  return i == said_.end() ? word::nothing : i->second;
}

progress seed_names::objection(bool alone) const {
  std::vector<std::string> rivals, silent;
  for (auto& one : names_) {
    // Nodes may have an address of each family, and listen at one. A family
    // with fewer addresses is not that of all nodes.
    std::map<bool, std::vector<std::string>> missing;
    for (auto& at : one.asked) {
      auto& its = missing[is_v6(at)];
      auto said = said_by(at);
      if (said == word::rival)
        rivals.push_back(at);
      else if (said == word::nothing || (said == word::silent && alone))
        its.push_back(at);
    }
    auto speaks_for_all = [&](auto& row) {
      auto size = row.first ? one.found_v6 : one.found - one.found_v6;
      return row.second.empty() && 2 * size >= one.found;
    };
    if (std::ranges::none_of(missing, speaks_for_all))
      for (auto& [v6, its] : missing)
        silent.insert(silent.end(), its.begin(), its.end());
  }
  if (!rivals.empty())
    return {list_of(rivals) + " would bootstrap a different cluster",
            "give all nodes the same founders in join, and the same expect"};
  if (std::any_of(names_.begin(), names_.end(),
                  [](auto& one) { return one.asked.empty(); }))
    return {"resolving " + list_of(status()), hint()};
  if (!silent.empty())
    return {"no response from " + list_of(silent),
            "start the nodes there; if you are sure that no cluster exists, "
            "leave the dns+ entries out for this start only"};
  return {};
}

std::vector<std::string> seed_names::status() const {
  std::vector<std::string> out;
  for (auto& one : names_) {
    auto what = one.found == 1    ? "1 address"
                : one.found > 1   ? std::to_string(one.found) + " addresses"
                : one.why.empty() ? "being looked up"
                                  : "no address yet: " + one.why;
    out.push_back(one.name + " (" + what + ")");
  }
  return out;
}

std::string seed_names::hint() const {
  bool unknown = std::any_of(names_.begin(), names_.end(), [](auto& one) {
    return one.asked.empty() && !one.why.empty();
  });
  return unknown ? "correct the name; in Kubernetes, a headless service lists "
                   "starting nodes only with publishNotReadyAddresses"
                 : "";
}

} // namespace troupe::boot
