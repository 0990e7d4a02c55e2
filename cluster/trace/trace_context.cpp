#include <troupe/cluster/trace/trace_context.hpp>

#include <algorithm>

namespace troupe {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::size_t state_size_max = 512;
constexpr std::size_t known_flags = 3; // sampled, and random

bool is_hex(std::string_view text) {
  return text.find_first_not_of(hex_digits) == text.npos;
}

bool is_id(std::string_view text) {
  return is_hex(text) && text.find_first_not_of('0') != text.npos;
}

std::string hex_id(std::uint64_t random) {
  std::string out(16, '0');
  random = std::max<std::uint64_t>(random, 1);
  for (auto digit = out.rbegin(); random != 0; random >>= 4)
    *digit++ = hex_digits[random & 15];
  return out;
}

// KEY=VALUE or nothing, between optional blanks.
bool is_list_member(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  text = text.substr(0, text.find_last_not_of(" \t") + 1);
  auto equals =
      text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-*/@");
  auto is_allowed = [](char x) { return x >= ' ' && x <= '~' && x != '='; };
  return text.empty()
         || (equals > 0 && equals < text.size() - 1 && text[equals] == '='
             && std::ranges::all_of(text.substr(equals + 1), is_allowed));
}

std::string_view usable_state(std::string_view state) {
  if (state.size() > state_size_max) {
    auto comma = state.rfind(',', state_size_max);
    state = state.substr(0, comma == state.npos ? 0 : comma);
  }
  for (auto rest = state; !rest.empty();) {
    auto member = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(member.size() + 1, rest.size()));
    if (!is_list_member(member))
      return {};
  }
  return state;
}

} // namespace

trace_context::trace_context(std::string_view traceparent,
                             std::string_view tracestate) {
  auto text = traceparent;
  if (text.size() < parent_size)
    return;
  auto version = text.substr(0, 2);
  // Later versions may append fields.
  bool ends_well = text.size() == parent_size
                   || (version != "00" && text[parent_size] == '-');
  if (ends_well && is_hex(version) && version != "ff" && text[2] == '-'
      && is_id(text.substr(3, 32)) && text[35] == '-'
      && is_id(text.substr(36, 16)) && text[52] == '-'
      && is_hex(text.substr(53, 2)))
    text_.own()
        .append("00")
        .append(text.substr(2, parent_size - 4))
        .append({'0', hex_digits[hex_digits.find(text[54]) & known_flags]})
        .append(usable_state(tracestate));
}

bool trace_context::is_sampled() const {
  return text_ && hex_digits.find((*text_)[parent_size - 1]) % 2 == 1;
}

trace_context trace_context::new_trace(std::uint64_t high, std::uint64_t low,
                                       std::uint64_t span) {
  return trace_context{"00-" + hex_id(high) + hex_id(low) + '-' + hex_id(span)
                       + "-01"};
}

trace_context trace_context::child(std::uint64_t span) const {
  auto out = *this;
  if (out)
    out.text_->replace(36, 16, hex_id(span));
  return out;
}

trace_context trace_context::for_timer() const {
  constexpr std::string_view key = "troupe=";
  std::string others{tracestate()};
  char count = '0';
  if (auto at = (',' + others).find(std::string{','}.append(key));
      at != others.npos) {
    count = others[at + key.size()];
    others.erase(at, others.find(',', at) - at);
    if (!others.empty())
      others.erase(std::min(at, others.size() - 1), 1); // its comma
  }
  if (!*this || count < '0' || count >= '8')
    return {};
  return trace_context{traceparent(),
                       std::string{key} + ++count
                           + (others.empty() ? "" : "," + others)};
}

} // namespace troupe
