#include <troupe/runtime/config/not_toml.hpp>

#include <algorithm>
#include <array>
#include <cctype>

#include <troupe/cluster/text.hpp>

namespace troupe::config {

namespace {

constexpr unsigned name_parts_max = 16;

std::string_view line_at(std::string_view text, unsigned line) {
  for (; line > 1 && !text.empty(); --line)
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return trimmed(text.substr(0, text.find('\n')));
}

bool has_one_of(std::string_view text,
                std::initializer_list<std::string_view> parts) {
  return std::any_of(parts.begin(), parts.end(),
                     [&](auto part) { return text.contains(part); });
}

// Where a text in quotes ends, which begins at `at`; npos: it does not, and
// neither reads the parser on.
std::size_t end_of_text(std::string_view text, std::size_t at) {
  auto quote = text[at];
  std::string three(3, quote);
  if (text.substr(at, 3) != three) {
    while (++at < text.size() && text[at] != quote && text[at] != '\n')
      if (text[at] == '\\' && quote == '"')
        ++at;
    return at < text.size() && text[at] == quote ? at : text.npos;
  }
  for (at += 3; at < text.size(); ++at) {
    if (text[at] == '\\' && quote == '"')
      ++at;
    else if (text.substr(at, 3) == three) // may end with two quotes of its own
      return std::min({text.find_first_not_of(quote, at), at + 5, text.size()})
             - 1;
  }
  return text.npos;
}

bool is_one_of(std::string_view text,
               std::initializer_list<std::string_view> all) {
  return std::ranges::contains(all, text);
}

} // namespace

toml_mistake why_no_toml(std::string_view text, unsigned line,
                         std::string_view words) {
  constexpr std::string_view front = "Error while parsing ";
  if (words.starts_with(front))
    words.remove_prefix(front.size());
  toml_mistake out{for_people(words), "write name = value"};
  auto here = line_at(text, line);
  auto equals = here.find('=');
  auto name = trimmed(here.substr(0, equals));
  auto value = equals == here.npos ? std::string_view{}
                                   : trimmed(here.substr(equals + 1));
  auto first = value.empty() ? '\0' : value[0];
  if (here.starts_with("-----BEGIN"))
    return {"this is a certificate or a key", "name a TOML file"};
  if (here.starts_with("```"))
    return {"these are code block markers", "leave them out"};
  if (has_one_of(here, {"\u201c", "\u201d", "\u201e", "\u2018", "\u2019",
                        "\u00ab", "\u00bb"}))
    out.hint = "write \" in place of typographic quotes";
  else if (has_one_of(here, {"\u00a0", "\u202f", "\u3000", "\u200b", "\ufeff"}))
    out.hint = "write a space in place of the invisible character";
  else if (has_one_of(words, {"cannot redefine"}))
    out.hint = "write each name once, and all of a [table] in one place";
  else if (has_one_of(words, {"after '\\r'"}))
    out.hint = "save it with the line ends of Unix or Windows";
  else if (has_one_of(words, {"end-of-file"}))
    out.hint = "close what was opened before: a quote, [ or {";
  else if (first == '"'
           && has_one_of(words, {"escape sequence", "unicode scalar"}))
    out.hint = "write \\\\ for a backslash, or ' around the string";
  else if (first == '"' || first == '\'')
    out.hint = "end the text with the quote that it began with, and write "
               "one value in a line";
  else if (equals != here.npos && has_one_of(words, {"expected '='"}))
    out.hint = "put a name in quotes if it has characters other than letters, "
               "digits, - and _";
  else if (is_one_of(value, {"True", "False", "TRUE", "FALSE", "yes", "no",
                             "on", "off"}))
    out.hint = "write true or false, or a string in quotes";
  else if (std::isalnum(static_cast<unsigned char>(first)) || first == '/'
           || first == '.' || first == '*')
    out.hint = "write text in quotes: " + for_people(name, 100) + " = \""
               + for_people(value, 100) + '"';
  else if (here.starts_with(";") || here.starts_with("/"))
    out.hint = "write # in front of a comment";
  return out;
}

unsigned line_of_deep_name(std::string_view text) {
  unsigned parts = 1;
  for (std::size_t at = 0; at < text.size(); ++at) {
    switch (text[at]) {
    case '#':
      at = std::min(text.find('\n', at), text.size());
      parts = 1;
      break;
    case '"':
    case '\'':
      at = end_of_text(text, at);
      if (at == text.npos)
        return 0;
      break;
    case '.':
      if (++parts > name_parts_max)
        return 1
               + static_cast<unsigned>(
                   std::count(text.begin(), text.begin() + at, '\n'));
      break;
    case '\n':
    case '=':
    case ',':
    case '[':
    case ']':
    case '{':
    case '}':
      parts = 1;
      break;
    }
  }
  return 0;
}

} // namespace troupe::config
