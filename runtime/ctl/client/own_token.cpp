#include <troupe/runtime/ctl/client/own_token.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/text_file.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <string_view>

namespace troupe::ctl {

namespace {

constexpr std::size_t token_bytes_max = 16 * 1024; // a header takes no more

std::string_view value_of(const char* name) {
  auto* value = std::getenv(name);
  return value ? value : "";
}

/// Without the end of its line, and whatever else a file may have around it.
std::string token_in(std::string_view text, const std::string& where) {
  auto visible = [](unsigned char x) { return x > ' ' && x < 0x7f; };
  auto first = std::find_if_not(text.begin(), text.end(), [](unsigned char x) {
    return std::isspace(x);
  });
  auto last = std::find_if_not(text.rbegin(), std::make_reverse_iterator(first),
                               [](unsigned char x) { return std::isspace(x); });
  std::string out(first, last.base());
  if (out.empty())
    throw failure{exit_code::usage, where + " has no token",
                  "write the token into it, and nothing else"};
  bool quotes = out.front() == '"' || out.front() == '\'';
  if (quotes || !std::all_of(out.begin(), out.end(), visible))
    throw failure{exit_code::usage,
                  where + " has more than a token, which is one word",
                  "write the token alone, without quotes"};
  return out;
}

} // namespace

std::string own_token() {
  std::string path(value_of("TROUPE_TOKEN_FILE"));
  if (path.empty()) {
    auto token = value_of("TROUPE_TOKEN");
    return token.empty() ? "" : token_in(token, "TROUPE_TOKEN");
  }
  const std::string where = "the file that TROUPE_TOKEN_FILE names";
  auto text = config::read_text(path, token_bytes_max);
  if (text)
    return token_in(*text, where);
  // Somebody may have put the token where its file's name belongs.
  auto& why = text.error();
  auto front = for_people(path);
  throw failure{exit_code::usage,
                where
                    + (why.detail.starts_with(front)
                           ? why.detail.substr(front.size())
                           : " cannot be read"),
                why.hint};
}

} // namespace troupe::ctl
