#pragma once

#include <chrono>
#include <exception>
#include <optional>
#include <stdexcept>
#include <string>

#include <caf/atom.hpp>
#include <caf/error.hpp>
#include <caf/fwd.hpp>

#include <troupe/cluster/map/error.hpp>

namespace troupe {

/// The category of troupe's errors in CAF.
inline constexpr caf::atom_value error_category = caf::atom("troupe");

/// Lets a system with this configuration render troupe's errors, unless it has
/// a renderer for them.
void add_error_category(caf::actor_system_config& config);

/// A refusal as CAF shows it: `to_string` gives code, detail and hint.
caf::error make_error(errc code, std::string detail = {});
caf::error make_error(const failure& why);

/// What a user's code has thrown, as who asked is told it: `handler_failed`
/// with its text, cut for people; or a refusal of troupe's own.
caf::error error_of(const std::exception_ptr& thrown);

/// What troupe's own functions throw in a handler: who asked gets it as it is.
class refusal_thrown : public std::runtime_error {
public:
  refusal_thrown(errc code, const std::string& text)
      : std::runtime_error{text}, code_(code) {}
  errc code() const { return code_; }

private:
  errc code_;
};

/// The code of a troupe error; none for others.
errc code_of(const caf::error& err);

/// How long to wait before the same is worth another try: after `overloaded`,
/// until the owner has said what it is done with. None for others.
std::optional<std::chrono::milliseconds> retry_after(errc code);

/// The sentence in an error's context, if there is one.
std::string text_of(const caf::error& err);

/// What `f` returns. It may call `to_string` or a renderer of the program's, on
/// a thread of troupe's: if that throws, this says so.
template <class F>
std::string in_words(F f) {
  try {
    return f();
  } catch (...) {
    return "(it cannot be shown: " + text_of(error_of(std::current_exception()))
           + ')';
  }
}

/// The error leaves open whether the receiver has run the request.
bool is_indeterminate(const caf::error& error);

} // namespace troupe
