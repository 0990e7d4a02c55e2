#include <troupe/runtime/options/option_text.hpp>

#include <algorithm>
#include <charconv>

#include <troupe/cluster/text.hpp>
#include <troupe/cluster/time_text.hpp>

namespace troupe::option_text {

namespace {

// The number that a text begins with, and what follows it.
bool read_number(std::string_view& text, std::uint64_t& to) {
  auto [at, error] =
      std::from_chars(text.data(), text.data() + text.size(), to);
  text.remove_prefix(static_cast<std::size_t>(at - text.data()));
  return error == std::errc{};
}

bool is_within(std::uint64_t value, const option_row& how) {
  return value >= how.min && value <= how.max;
}

} // namespace

std::string write(const std::vector<std::string>& xs) {
  std::string out;
  for (auto& x : xs)
    out += (out.empty() ? "" : ",") + x;
  return out;
}

std::string write(const std::map<std::string, std::string>& xs) {
  std::string out;
  for (auto& [name, value] : xs)
    out += (out.empty() ? "" : ",") + name + '=' + value;
  return out;
}

bool read(const std::string& text, std::string& to, const option_row& how) {
  if (how.choices && !text.empty()) { // empty: the node chooses
    auto all = names_in(how.choices);
    if (!std::ranges::contains(all, text))
      return false;
  }
  if (is_file_text(text))
    return false;
  to = text;
  return true;
}

bool read(const std::string& text, std::vector<std::string>& to,
          const option_row&) {
  to = names_in(text);
  return true;
}

bool read(const std::string& text, std::map<std::string, std::string>& to,
          const option_row&) {
  to.clear();
  for (auto& one : names_in(text)) {
    auto equals = one.find('=');
    if (equals == 0 || equals == one.npos)
      return false;
    to[one.substr(0, equals)] = one.substr(equals + 1);
  }
  return true;
}

bool read(const std::string& text, bool& to, const option_row&) {
  to = text == "true";
  return to || text == "false";
}

bool read(const std::string& text, milliseconds& to, const option_row& how) {
  auto time = read_time(text);
  if (!time || !is_within(static_cast<std::uint64_t>(time->count()), how))
    return false;
  to = *time;
  return true;
}

bool read(const std::string& text, std::uint64_t& to, const option_row& how) {
  std::string_view rest = text;
  std::uint64_t value = 0;
  if (!read_number(rest, value) || !rest.empty() || !is_within(value, how))
    return false;
  to = value;
  return true;
}

bool is_file_text(std::string_view text) {
  return text.contains('\n') || text.starts_with("-----BEGIN");
}

} // namespace troupe::option_text
