#include <troupe/runtime/health/condition.hpp>

#include <troupe/runtime/health/conditions.hpp>

namespace troupe::health {

problem condition::with(const names& values) const {
  auto all = placeholders();
  auto index_of = [&](std::string_view name) -> std::size_t {
    return std::ranges::find(all, name) - all.begin();
  };
  auto fill = [&](std::string_view text) {
    std::string out;
    for (std::size_t open; (open = text.find('{')) != text.npos;) {
      auto close = text.find('}', open);
      out.append(text, 0, open);
      out += values[index_of(text.substr(open + 1, close - open - 1))];
      text.remove_prefix(close + 1);
    }
    return out.append(text);
  };
  problem out{severity == severity::urgent, fill(what), fill(remedy),
              severity == severity::remark, std::string{id}};
  for (std::string name : {"node", "peer", "region", "partition", "stream",
                           "target", "port", "certificate"})
    if (auto i = index_of(name); i < values.size())
      out.subject += (out.subject.empty() ? "" : " ") + name + '=' + values[i];
  return out;
}

void sort_by_severity(problems& all) {
  std::ranges::stable_sort(all, {}, severity_of);
}

problems most_severe(problems all, std::size_t count, const std::string& node) {
  sort_by_severity(all);
  if (all.size() > count + 1) {
    auto rest = make<more_conditions>(node, all.size() - count);
    rest.urgent = all[count].urgent;
    rest.remark = all[count].remark;
    all.resize(count);
    all.push_back(std::move(rest));
  }
  return all;
}

} // namespace troupe::health
