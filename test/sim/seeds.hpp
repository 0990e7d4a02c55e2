#pragma once

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <numeric>
#include <string>
#include <vector>

#include <test/catch.hpp>
#include <test/tier.hpp>

namespace troupe::test {

inline std::uint64_t number_from(const std::string& name,
                                 std::uint64_t otherwise) {
  auto* text = std::getenv(name.c_str());
  if (text && (!*text || text[std::strspn(text, "0123456789")] != 0))
    FAIL(name << " must be a number");
  return text ? std::stoull(text) : otherwise;
}

/// The seeds of a test: `TROUPE_SIM_SEED` alone, or `TROUPE_SIM_SEEDS` seeds
/// from `TROUPE_SIM_FIRST` on. The default is the first `fixed` seeds, and
/// `fresh` more from the range `TROUPE_FRESH_SEEDS`, which `test/run` derives
/// from the commit. The quick tier runs a share of both.
inline std::vector<std::uint64_t> seeds_of(std::uint64_t fixed,
                                           std::uint64_t fresh = 0,
                                           unsigned divisor = quick_divisor) {
  std::vector<std::uint64_t> out;
  auto add = [&](std::uint64_t first, std::uint64_t count) {
    auto old = out.size();
    out.resize(old + count);
    std::iota(out.begin() + static_cast<std::ptrdiff_t>(old), out.end(), first);
  };
  auto count = number_from("TROUPE_SIM_SEEDS", 0);
  auto part = number_from("TROUPE_FRESH_SEEDS", 0);
  auto first = number_from("TROUPE_SIM_FIRST", 1);
  if (std::getenv("TROUPE_SIM_SEED")) {
    add(number_from("TROUPE_SIM_SEED", 0), 1);
  } else if (count != 0) {
    add(first, count);
  } else {
    add(first, scaled(fixed, divisor));
    if (part != 0)
      add(part * 10000, scaled(fresh, divisor));
  }
  return out;
}

/// The same for a slow test, with half as many seeds in the quick tier.
inline std::vector<std::uint64_t> slow_seeds_of(std::uint64_t fixed,
                                                std::uint64_t fresh) {
  return seeds_of(fixed, fresh, 2 * quick_divisor);
}

/// The shell command that repeats the running test with this seed alone. Its
/// lines are short, because Catch2 would break them inside the test's name.
inline std::string replay_of(std::uint64_t seed) {
  constexpr std::string_view operators = R"(,[\")"; // of Catch2's filters
  constexpr std::size_t name_max = 66;
  std::string name;
  for (char c : Catch::getResultCapture().getCurrentTestName()) {
    if (name.size() >= name_max) {
      name += '*';
      break;
    }
    if (operators.find(c) != operators.npos)
      name += '\\';
    name += c == '\'' ? R"('\'')" : std::string{c};
  }
  return std::string{"replay with:\n"}
         + (is_long_tier() ? "TROUPE_TEST_LONG=1 " : "")
         + "TROUPE_SIM_SEED=" + std::to_string(seed) + " \\\n"
         + program_invocation_name + " \\\n'" + name + '\'';
}

} // namespace troupe::test
