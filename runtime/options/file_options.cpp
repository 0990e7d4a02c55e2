// From a TOML file to options.
#include <algorithm>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/options/app_settings.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe {

namespace {

using config::toml_file;
using config::toml_value;

std::string how_to_write(const option_row& row) {
  std::string name = row.name;
  switch (row.kind) {
  case option_kind::text:
    return "write a string in quotes: " + name + " = \"...\"";
  case option_kind::list:
    return "write a list of strings: " + name + R"( = ["...", "..."])";
  case option_kind::table:
    return "write a table of strings: " + name + ".zone = \"a\"";
  case option_kind::flag:
    return "write true or false";
  case option_kind::number:
    return "write a whole number";
  case option_kind::time:
    return "write a whole number of ms, or a string such as \"2s\"";
  }
  return {};
}

// As a variable of the environment would say it. None: the option is of
// another type.
class text_maker {
public:
  explicit text_maker(const option_row& row) : row_(row) {}

  bool add(const toml_value& x) {
    if (auto* text = x.as<std::string>()) {
      out = *text;
      return true;
    }
    switch (row_.kind) {
    case option_kind::flag:
      out = x.as<bool>() && *x.as<bool>() ? "true" : "false";
      return x.as<bool>();
    case option_kind::number:
    case option_kind::time:
      out = x.as<std::int64_t>() ? std::to_string(*x.as<std::int64_t>()) : "";
      return x.as<std::int64_t>();
    case option_kind::list:
      return add_items(x);
    case option_kind::table:
      return add_members(x, "");
    case option_kind::text:
      return false;
    }
    return false;
  }

  std::string out;
  const toml_value* with_comma = nullptr; // a comma would split this item
  std::string text_with_comma;
  const config::toml_member* no_text = nullptr; // in a table

private:
  bool add_part(const std::string& text, const toml_value& source) {
    if (!with_comma && text.contains(',')) {
      with_comma = &source;
      text_with_comma = text;
    }
    out += (out.empty() ? "" : ",") + text;
    return true;
  }

  bool add_items(const toml_value& x) {
    auto* items = x.as<toml_value::list>();
    return items && std::all_of(items->begin(), items->end(), [&](auto& one) {
             auto* text = one.template as<std::string>();
             return text && add_part(*text, one);
           });
  }

  bool add_members(const toml_value& x, const std::string& before) {
    auto* members = x.as<toml_value::table>();
    return members
           && std::all_of(members->begin(), members->end(), [&](auto& one) {
                auto* text = one.value.template as<std::string>();
                if (!text && !one.value.template as<toml_value::table>())
                  no_text = &one;
                return text ? add_part(before + one.name + '=' + *text,
                                       one.value)
                            : add_members(one.value, before + one.name + '.');
              });
  }

  const option_row& row_;
};

class file_reader {
public:
  explicit file_reader(const toml_file& file) : file_(file) {}

  void read(const toml_value& table, const std::string& before) {
    for (auto& [name, value] : *table.as<toml_value::table>()) {
      if (out.problems.size() == problems_max)
        complain(value,
                 invalid_setting("too many problems; the check stops here",
                                 "correct the problems above and check again"));
      if (out.problems.size() > problems_max)
        return;
      auto path = before + name;
      auto* inner = value.as<toml_value::table>();
      if (inner && path == app_table)
        continue;
      if (auto* row = find_option(path))
        take(*row, value);
      else if (inner && (!inner->empty() || has_options(path + '.')))
        read(value, path + '.');
      else
        complain(value, no_such_option(path));
    }
  }

  file_options out;

private:
  static constexpr std::size_t problems_max = 50;

  static bool has_options(const std::string& prefix) {
    return std::ranges::any_of(option_rows(), [&](auto& row) {
      return std::string_view{row.name}.starts_with(prefix);
    });
  }

  void complain(const toml_value& about, failure why) {
    out.problems.push_back(file_.refuse(about, why.detail, why.hint));
  }

  void take(const option_row& row, const toml_value& value) {
    auto before = std::find_if(out.given.begin(), out.given.end(),
                               [&](auto& one) { return one.row == &row; });
    if (before != out.given.end())
      return complain(value,
                      invalid_setting(std::string{row.name} + " is set twice",
                                      "see also " + before->place));
    text_maker text{row};
    bool fits = text.add(value);
    if (auto* one = text.no_text)
      return complain(
          one->value,
          invalid_setting(
              for_people(one->name, 100) + " in " + row.name + " is "
                  + std::string{type_of(one->value)} + ", not a string",
              find_option(one->name)
                  ? "if the option is meant, write it above [labels]"
                  : "write it in quotes"));
    if (!fits)
      return complain(value, invalid_setting(std::string{row.name} + " is "
                                                 + std::string{type_of(value)}
                                                 + ", which is the wrong type",
                                             how_to_write(row)));
    if (text.with_comma)
      return complain(
          *text.with_comma,
          invalid_setting(
              "'" + for_people(text.text_with_comma, 100) + "' in " + row.name
                  + " contains a comma",
              "remove the comma: it is reserved as the list separator"));
    node_options trial;
    if (auto why = set_option(trial, row, text.out))
      return complain(value, std::move(why));
    out.given.push_back({&row, text.out, file_.place_of(value)});
  }

  const toml_file& file_;
};

} // namespace

file_options options_in(const toml_file& file) {
  file_reader reader{file};
  reader.read(file.all, "");
  return std::move(reader.out);
}

} // namespace troupe
