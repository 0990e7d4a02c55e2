#pragma once

#include <algorithm>
#include <array>

#include <troupe/runtime/management/health.hpp>

namespace troupe::health {

using namespace management;
using problems = std::vector<problem>;

enum class severity : std::uint8_t {
  urgent,  // something does not work
  warning, // everything works, with less in reserve
  remark,  // the cluster still counts as healthy
};

/// One kind of problem. Its texts have placeholders, such as "{node}".
struct condition {
  std::string_view id;
  health::severity severity;
  std::string_view what;
  std::string_view remedy;

  /// In the order of their first use, followed by empty names.
  constexpr auto placeholders() const {
    std::array<std::string_view, 10> all{};
    auto* end = all.data();
    for (auto text : {what, remedy})
      for (std::size_t at = 0; (at = text.find('{', at)) != text.npos; ++at)
        if (auto name = text.substr(at + 1, text.find('}', at) - at - 1);
            std::find(all.data(), end, name) == end)
          *end++ = name;
    return all;
  }

  constexpr std::size_t arity() const {
    auto all = placeholders();
    return all.size() - std::ranges::count(all, "");
  }

  problem with(const names& values) const;
};

/// Takes one text or number for each placeholder. Those that name a node,
/// region, partition or the like become the subject.
template <const condition& Condition, class... Values>
problem make(const Values&... values) {
  static_assert(Condition.arity() == sizeof...(Values),
                "give one value for each placeholder");
  [[maybe_unused]] auto text = []<class T>(const T& value) {
    if constexpr (std::is_arithmetic_v<T>)
      return std::to_string(value);
    else
      return std::string{value};
  };
  return Condition.with({text(values)...});
}

template <const condition& Condition>
problem& add(problems& to, const auto&... values) {
  return to.emplace_back(make<Condition>(values...));
}

/// Marks a part of the message as users' data.
inline problem& quoting(problem& in, std::string text, std::string region) {
  in.quote = std::move(text);
  in.quoted_region = std::move(region);
  return in;
}

/// Identifies a condition across checks. A remark with another text describes
/// another event.
inline std::string identity_of(const problem& x) {
  auto& subject = x.remark ? x.what : x.subject;
  return '[' + x.id + (subject.empty() ? "]" : "] " + subject);
}

inline severity severity_of(const problem& x) {
  return x.urgent   ? severity::urgent
         : x.remark ? severity::remark
                    : severity::warning;
}

void sort_by_severity(problems& all);

/// The `count` most severe ones, and one that stands for the rest.
problems most_severe(problems all, std::size_t count, const std::string& node);

} // namespace troupe::health
