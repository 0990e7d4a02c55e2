#include <troupe/runtime/ordinal.hpp>

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <string_view>

#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

std::optional<std::uint32_t> read(std::string_view digits) {
  std::uint32_t out = 0;
  auto* end = digits.data() + digits.size();
  auto [at, wrong] = std::from_chars(digits.data(), end, out);
  return wrong == std::errc{} && at == end ? std::optional{out} : std::nullopt;
}

std::string_view digits_at_end(std::string_view text) {
  auto other = text.find_last_not_of("0123456789");
  return other == text.npos ? text : text.substr(other + 1);
}

} // namespace

ordinal::ordinal() {
  auto look = [&](const char* what, const char* value, bool whole) {
    looked_at_ +=
        (looked_at_.empty() ? "" : ", ") + std::string{what}
        + (value ? " is '" + for_people(value, 100) + "'" : " is not set");
    if (value && !number_)
      number_ = read(whole ? value : digits_at_end(value));
  };
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  auto* index = std::getenv("PARTITION_INDEX");
  if (index && *index == '\0') // as good as none, like all our variables
    index = nullptr;
  look("PARTITION_INDEX", index, true);
  if (index) // who sets it means it
    return;
  look("HOSTNAME", std::getenv("HOSTNAME"), false);
  look("the host's name", host, false);
}

} // namespace troupe
