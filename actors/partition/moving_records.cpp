#include <troupe/actors/partition/moving_records.hpp>

#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>

namespace troupe {

// An owner of an earlier release would not remove the records that it outdates.
bool moving_records::is_stored() const {
  return self_.plane().level() >= map_level_registrations;
}

const std::string* moving_records::find(std::string_view name) const {
  auto found = all_.find(name);
  return found == all_.end() ? nullptr : &found->second;
}

void moving_records::put(const std::string& name, std::string value) {
  if (auto* known = find(name); known && *known == value)
    return;
  log(name, &value);
  all_[name] = std::move(value);
}

void moving_records::erase(const std::string& name) {
  if (auto found = all_.find(name); found != all_.end()) {
    log(name, nullptr);
    all_.erase(found);
  }
}

void moving_records::log(const std::string& name, const std::string* value) {
  has_unlogged_ = has_unlogged_ || !is_stored();
  if (!self_.journal() || !is_stored())
    return;
  proto::KeptEvents part;
  auto& row = *part.add_records();
  row.set_name(name);
  if (value)
    row.set_value(*value);
  self_.journal()->add_note(part);
}

void moving_records::catch_up() {
  if (!has_unlogged_ || !is_stored())
    return;
  has_unlogged_ = false;
  for (auto& [name, value] : all_)
    log(name, &value);
}

void moving_records::load(const proto::KeptRecord& row) {
  if (row.has_value())
    all_[row.name()] = row.value();
  else
    all_.erase(row.name());
}

void moving_records::save(std::string& to) const {
  if (!is_stored())
    return;
  proto::KeptState part;
  auto& row = *part.add_records();
  for (auto& [name, value] : all_) {
    row.set_name(name);
    row.set_value(value);
    (void)part.AppendToString(&to);
  }
}

} // namespace troupe
