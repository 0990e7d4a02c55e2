#include <troupe/runtime/options/app_settings.hpp>

#include <algorithm>

#include <troupe/cluster/text.hpp>

namespace troupe {

const config::toml_value* app_settings::find(std::string_view name) {
  if (!std::ranges::contains(asked_, name))
    asked_.emplace_back(name);
  auto* value = file_.all.find(app_table);
  for (auto dot = name.find('.'); value && dot != std::string_view::npos;
       dot = name.find('.')) {
    value = value->find(name.substr(0, dot));
    name.remove_prefix(dot + 1);
  }
  return value ? value->find(name) : nullptr;
}

void app_settings::refuse(std::string_view name, const std::string& expected) {
  throw invalid_app_setting{file_.place_of(*find(name)) + ": app."
                            + std::string{name} + " must be " + expected};
}

void app_settings::check_all_read() const {
  if (auto* table = file_.all.find(app_table))
    check_read(*table, {});
}

void app_settings::check_read(const config::toml_value& table,
                              const std::string& prefix) const {
  for (auto& [name, value] : *table.as<config::toml_value::table>()) {
    auto path = prefix + name;
    if (value.as<config::toml_value::table>())
      check_read(value, path + '.');
    else if (name.contains('.') || !std::ranges::contains(asked_, path))
      throw invalid_app_setting{
          file_.place_of(value) + ": app." + for_people(path, 100)
          + " is not a setting of this program, which has "
          + list_of(asked_, "none")};
  }
}

} // namespace troupe
