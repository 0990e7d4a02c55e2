#pragma once

#include <expected>
#include <type_traits>
#include <utility>

#include <troupe/cluster/assert.hpp>

namespace troupe {

// GCC 16 warns about the inactive member when it inlines a move.
#ifndef __clang__
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif

/// A `std::expected` that an error converts to, and whose accessors check in
/// every build. Taking the value of an error ends the process with its text.
template <class T, class Error>
class [[nodiscard]] basic_result : public std::expected<T, Error> {
  using base = std::expected<T, Error>;

public:
  basic_result() requires std::is_void_v<T>
  = default;
  basic_result(std::conditional_t<std::is_void_v<T>, base, T> value)
      : base(std::move(value)) {}
  basic_result(Error error) : base(std::unexpect, std::move(error)) {}

  decltype(auto) operator*(this auto&& self) {
    TROUPE_ASSERT(self.has_value(), "{}", self.error());
    return self.value();
  }
  auto* operator->(this auto&& self) { return &*self; }

  const Error& error() const {
    TROUPE_ASSERT(!this->has_value(), "a value is taken for an error");
    return base::error();
  }
};

#ifndef __clang__
#pragma GCC diagnostic pop
#endif

} // namespace troupe
