#include <troupe/runtime/http/json/not_json.hpp>

#include <troupe/cluster/text.hpp>

#include <algorithm>
#include <cctype>

namespace troupe::http {

namespace {

using namespace std::string_view_literals;

struct cause {
  std::string_view text;
  std::string_view what; // after "the body "
  std::string_view hint;
};

constexpr auto from_file =
    "put the JSON into a file, and send that with curl --data-binary @FILE"sv;
constexpr auto straight = "write \" around names and strings"sv;
constexpr auto space = "write a space in its place"sv;

constexpr cause fronts[] = {
    {"'"sv, "is in single quotes, which the shell did not remove", from_file},
    {"%7B"sv, "is percent-encoded", "send it as it is"},
    {"%7b"sv, "is percent-encoded", "send it as it is"},
    {"\"{\"\""sv, "has its quotes doubled, as a spreadsheet writes a cell",
     "copy the text in the cell, not the cell"},
    {"--"sv, "is a multipart form", from_file},
    {"```"sv, "is wrapped in code block markers", "leave them out"},
};

constexpr cause characters[] = {
    {"'"sv, "has single quotes", straight},
    {"\u2018"sv, "has typographic quotes", straight},
    {"\u2019"sv, "has typographic quotes", straight},
    {"\u201c"sv, "has typographic quotes", straight},
    {"\u201d"sv, "has typographic quotes", straight},
    {"\u201e"sv, "has typographic quotes", straight},
    {"\u00ab"sv, "has typographic quotes", straight},
    {"\u00bb"sv, "has typographic quotes", straight},
    {"\u00a0"sv, "has a no-break space", space},
    {"\u202f"sv, "has a no-break space", space},
    {"\u3000"sv, "has a wide space", space},
    {"\u200b"sv, "has an invisible character", "leave it out"},
    {"\u2060"sv, "has an invisible character", "leave it out"},
    {"\ufeff"sv, "has a byte-order mark within", "leave it out"},
};

template <std::size_t N>
const cause* find(const cause (&all)[N], std::string_view text) {
  auto i = std::find_if(std::begin(all), std::end(all), [&](const cause& x) {
    return text.starts_with(x.text);
  });
  return i == std::end(all) ? nullptr : i;
}

/// `name=value`, and no base64, which may end with `=`.
bool is_form(std::string_view text) {
  auto at = text.find_first_of("=&{}[]\" \t\r\n");
  return at != text.npos && at > 0 && text[at] == '='
         && text.find_first_not_of("=\r\n", at) != text.npos;
}

cause find_cause(std::string_view body, std::size_t end,
                 const std::string& words) {
  if (!as_text(body))
    return {{},
            is_not_utf8,
            "send it uncompressed, as UTF-8; in PowerShell add -ContentType "
            "'application/json; charset=utf-8'"};
  auto first = body.find_first_not_of(" \t\r\n");
  if (first == body.npos)
    return {{}, "is empty", "send one JSON object"};
  if (auto* x = find(fronts, body.substr(first)))
    return *x;
  if (is_form(body.substr(first)))
    return {{}, "is a form", "send one JSON object"};
  end = std::min(std::max<std::size_t>(end, 1), body.size());
  auto last = body.substr(end - 1);
  if (auto* x = find(characters, last))
    return *x;
  if (std::isalpha(static_cast<unsigned char>(last[0]))
      && words.contains("object key - invalid literal"))
    return {{},
            "has names without quotes; a shell may have removed them",
            from_file};
  return {{}, "is not JSON", {}};
}

} // namespace

api_error not_json(std::string_view body, std::size_t end,
                   const std::string& words) {
  auto x = find_cause(body, end, words);
  return {api_errc::invalid_json,
          "the body " + std::string(x.what) + ": " + words,
          std::string(x.hint)};
}

} // namespace troupe::http
