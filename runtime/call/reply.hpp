#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include <troupe/cluster/map/error.hpp>

namespace troupe {

/// The reason why a call has no value.
class call_error : public std::runtime_error {
public:
  call_error(errc code, const std::string& text,
             std::shared_ptr<bool> is_examined = {})
      : runtime_error(text),
        code_(code),
        is_examined_(std::move(is_examined)) {}
  errc code() const { return code_; }

private:
  template <class>
  friend class reply;

  errc code_;
  std::shared_ptr<bool> is_examined_; // of a rejection in a procedure
};

/// A business error, such as an insufficient balance. The caller of a handler
/// that returns or throws it gets `errc::rejected`. An entity's handler has
/// then changed nothing, whereas a partition actor keeps its changes.
class reject : public call_error {
public:
  [[nodiscard("return or throw the rejection")]] explicit reject(
      const std::string& reason)
      : call_error(errc::rejected, reason) {}
};

/// A value or a `call_error`. A successful `reply<void>` is `{}`.
template <class T>
class [[nodiscard]] reply {
public:
  using value_type = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

  reply() = default;
  reply(value_type value) : content_(std::move(value)) {}
  reply(call_error error) : content_(std::move(error)) {}

  explicit operator bool() const {
    ignore();
    return content_.index() == 0;
  }
  /// A procedure means to go on whether or not the call was rejected.
  void ignore() const {
    if (auto* failure = std::get_if<1>(&content_);
        failure && failure->is_examined_)
      *failure->is_examined_ = true;
  }
  /// `errc::none` after a success.
  errc code() const { return *this ? errc::none : error().code(); }
  /// The text of the error; empty after a success.
  std::string why() const { return *this ? "" : error().what(); }
  /// Only after a failure. Converts to a `reply` of any type.
  const call_error& error() const {
    ignore();
    return std::get<1>(content_);
  }

  /// These throw the `call_error` after a failure. In a procedure, that passes
  /// a rejection on to the procedure's caller.
  const value_type& value() const& {
    if (!*this)
      throw error();
    return std::get<0>(content_);
  }
  value_type value() && {
    if (!*this)
      throw error();
    return std::get<0>(std::move(content_));
  }
  const value_type& operator*() const& { return value(); }
  value_type operator*() && { return std::move(*this).value(); }
  const value_type* operator->() const { return &value(); }

private:
  std::variant<value_type, call_error> content_;
};

} // namespace troupe
