#include <troupe/cluster/text.hpp>

#include <algorithm>

#include <boost/locale/utf.hpp>

namespace troupe {

namespace {

namespace utf = boost::locale::utf;

constexpr std::string_view unreadable = "\xef\xbf\xbd"; // U+FFFD
constexpr std::string_view cut = "...";

// The bytes of the UTF-8 character that the text begins with; 0: with none.
std::size_t first_character(std::string_view text) {
  auto end = text.begin();
  auto code = utf::utf_traits<char>::decode(end, text.end());
  return code == utf::illegal || code == utf::incomplete ? 0
                                                         : end - text.begin();
}

} // namespace

std::string for_people(std::string_view text, std::size_t bytes_max) {
  std::string out;
  std::size_t with_cut = 0; // so much is left if it has to be cut
  while (!text.empty()) {
    auto size = first_character(text);
    auto next = size > 0 ? text.substr(0, size) : unreadable;
    if (out.size() + next.size() > bytes_max)
      return out.substr(0, with_cut) + std::string{cut};
    out += next;
    if (out.size() + cut.size() <= bytes_max)
      with_cut = out.size();
    text.remove_prefix(size > 0 ? size : 1);
  }
  return out;
}

static std::size_t valid_utf8_bytes(std::string_view text) {
  std::size_t count = 0;
  while (auto size = first_character(text.substr(count)))
    count += size;
  return count;
}

bool is_valid_utf8(std::string_view text) {
  return valid_utf8_bytes(text) == text.size();
}

std::string_view without_byte_order_mark(std::string_view text) {
  while (text.starts_with("\ufeff"))
    text.remove_prefix(3);
  return text;
}

std::expected<std::string_view, std::size_t> as_text(std::string_view bytes) {
  auto valid =
      bytes.substr(0, std::min(valid_utf8_bytes(bytes), bytes.find('\0')));
  if (valid.size() < bytes.size())
    return std::unexpected{1 + std::ranges::count(valid, '\n')};
  return without_byte_order_mark(bytes);
}

std::string list_of(const std::vector<std::string>& names,
                    std::string_view none) {
  std::string out;
  for (auto& name : names)
    out += (out.empty() ? "" : ", ") + name;
  return names.empty() ? std::string{none} : out;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view spaces = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  return text.substr(0, text.find_last_not_of(spaces) + 1);
}

std::vector<std::string> names_in(std::string_view list) {
  std::vector<std::string> out;
  while (!list.empty()) {
    auto end = std::min(list.find(','), list.size());
    if (auto name = trimmed(list.substr(0, end)); !name.empty())
      out.emplace_back(name);
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return out;
}

std::string seconds_of(std::chrono::nanoseconds x) {
  auto tenths = x / std::chrono::milliseconds{100};
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

} // namespace troupe
