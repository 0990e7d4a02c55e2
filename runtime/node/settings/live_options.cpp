#include <troupe/runtime/node/settings/live_options.hpp>

#include <algorithm>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe {

namespace {

bool covers(const std::vector<std::string>& names, const std::string& option) {
  return std::any_of(names.begin(), names.end(), [&](auto& one) {
    return one.ends_with('.') ? option.starts_with(one) : option == one;
  });
}

} // namespace

void tidy(node_options& options) {
  options.settings = fitted(options.settings);
  for (auto* list : {&options.join, &options.roles})
    for (auto& one : *list)
      one = std::string{trimmed(one)};
}

live_options::live_options(const node_options& given)
    : sources_(given.sources), now_(given), rows_(settings_of(given)) {
  tidy(now_);
  for (auto& row : rows_) {
    if (sources_ && sources_->values.at(row.name) != row.value)
      fixed_[row.name] = row.value;
    row.value = find_option(row.name)->get(now_);
  }
}

void live_options::on_reload(std::string_view names, taker take) {
  parts_.push_back({names_in(names), std::move(take)});
}

node_options live_options::now() const {
  std::lock_guard guard{mutex_};
  return now_;
}

std::vector<setting> live_options::rows() const {
  std::lock_guard guard{mutex_};
  return rows_;
}

node::reloaded live_options::reload() {
  if (!sources_ || sources_->file.empty()) {
    // No option can change, but the files that the options name can.
    node::reloaded out;
    auto options = this->now();
    tell(options, {}, out.why);
    return out;
  }
  auto read = read_again(*sources_);
  if (!read)
    return {read.error()};
  for (auto& [name, value] : fixed_)
    set_option(*read, *find_option(name), value);
  if (auto why = check(*read))
    return {why};
  auto next = settings_of(*read);
  tidy(*read);
  auto options = this->now();
  auto now = rows();
  values changed;
  for (std::size_t i = 0; i < now.size(); ++i) {
    next[i].value = find_option(next[i].name)->get(*read);
    if (next[i].value != now[i].value)
      changed[next[i].name] = next[i].value;
  }
  node::reloaded out;
  auto taken = tell(options, changed, out.why);
  for (std::size_t i = 0; i < now.size(); ++i) {
    auto& row = now[i];
    bool waits = changed.count(row.name) != taken.count(row.name);
    if (waits) {
      auto is_its = [&](auto& part) { return covers(part.names, row.name); };
      if (std::ranges::none_of(parts_, is_its)) // else it was refused
        out.waiting.push_back(row.name);
      row.next = next[i].value;
      continue;
    }
    if (taken.count(row.name) != 0)
      out.taken.push_back(row.name);
    row = next[i];
  }
  if (out.why && !out.taken.empty())
    out.why.detail += "; applied nevertheless: " + list_of(out.taken);
  sources_ = read->sources;
  std::lock_guard guard{mutex_};
  now_ = std::move(options);
  rows_ = std::move(now);
  return out;
}

// Which of the changed ones are taken.
live_options::values live_options::tell(node_options& in_force,
                                        const values& changed, failure& first) {
  values out;
  for (auto& part : parts_) {
    auto next = in_force;
    values its;
    for (auto& [name, value] : changed)
      if (covers(part.names, name)) {
        its[name] = value;
        set_option(next, *find_option(name), value);
      }
    if (auto why = part.take(next, !its.empty())) {
      first = first ? first : why;
      continue;
    }
    in_force = std::move(next);
    out.merge(its);
  }
  return out;
}

} // namespace troupe
