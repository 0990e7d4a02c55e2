#include "fuzz.hpp"

#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe::fuzz {

namespace {

/// The same for the file of those who may use HTTP; what is read is written so
/// that it is read again.
void callers(std::string_view input) {
  auto rules = http::parse_access(input, "node.toml", true);
  if (!rules) {
    must(rules.error().detail.starts_with("node.toml"));
    must(!rules.error().hint.empty());
    return;
  }
  std::string text;
  for (auto& x : *rules)
    text += to_toml(x);
  auto again = http::parse_access(text, "a", true);
  must(again && again->size() == rules->size());
  for (std::size_t i = 0; i < rules->size(); ++i)
    must((*again)[i].name == (*rules)[i].name
         && (*again)[i].regions == (*rules)[i].regions
         && (*again)[i].token == (*rules)[i].token);
}

} // namespace

void options(std::string_view input) {
  callers(input);
  auto file = config::parse_toml(input, "node.toml");
  if (!file) {
    must(file.error().detail.starts_with("node.toml:"));
    must(!file.error().hint.empty());
    return;
  }
  auto found = options_in(*file);
  for (auto& why : found.problems)
    must(why.detail.starts_with("node.toml:") && !why.hint.empty());
  auto read = combine({}, found.given);
  must(!check_values(read));
  (void)check(read);
}

} // namespace troupe::fuzz
