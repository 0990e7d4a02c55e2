#pragma once

#include <functional>
#include <type_traits>
#include <utility>

namespace troupe {

/// The argument of a function that registers a hook. It refuses a coroutine,
/// which would never run.
template <class... Args>
struct hook_function {
  hook_function() = default;
  template <class F>
  requires std::is_constructible_v<std::function<void(Args...)>, F>
  hook_function(F f) : call(std::move(f)) {
    constexpr bool is_coroutine = requires {
      typename std::invoke_result_t<F&, Args...>::promise_type;
    };
    static_assert(!is_coroutine,
                  "a hook cannot be a coroutine: await in the handler of a "
                  "timer, or use ask(...).then(...)");
  }

  std::function<void(Args...)> call;
};

} // namespace troupe
