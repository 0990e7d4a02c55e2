#pragma once

#include <type_traits>
#include <vector>

#include <google/protobuf/message.h>

/// Finds the protobuf types that the overloads of a function take, so that a
/// program need not list them. That includes the types of stored events and
/// timers which the program no longer creates.
///
/// To resolve a call with `{overload_probe<Finder>{}}` as its argument, the
/// compiler tries to convert the probe to the parameter of each overload. Each
/// attempt instantiates a variable whose initialization adds that type to a
/// list. The braces leave templates out.
namespace troupe::detail {

/// Has `Finder::describe<M>` for each type that was found, once `main` runs.
template <class Finder>
auto& overloads_of() {
  static auto& all = *new std::vector<typename Finder::entry>;
  return all;
}

template <class Finder, class M>
inline const bool is_overload_listed =
    (overloads_of<Finder>().push_back(&Finder::template describe<M>), true);

// The deduced result makes the compiler instantiate the body.
template <class Finder, class M>
auto list_overload() {
  if constexpr (std::is_convertible_v<M*, google::protobuf::Message*>)
    if constexpr (requires { M::default_instance(); })
      if constexpr (Finder::template takes<M>)
        (void)&is_overload_listed<Finder, M>;
}

template <class Finder>
struct overload_probe {
  template <class M, class = decltype(list_overload<Finder, M>())>
  requires std::is_convertible_v<M*, google::protobuf::Message*>
  operator const M&() const;
};

} // namespace troupe::detail
