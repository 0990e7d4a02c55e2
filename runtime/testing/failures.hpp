#pragma once

#include <stdexcept>
#include <string>

#include <troupe/cluster/map/error.hpp>

namespace troupe::testing {

/// Something did not come true within its virtual time. The text ends with a
/// picture of the cluster.
class timed_out : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

/// A request or a command was answered with an error.
class refused : public std::runtime_error {
public:
  refused(errc code, const std::string& text)
      : runtime_error(text), code_(code) {}
  errc code() const { return code_; }

private:
  errc code_; // none: an error that is not troupe's
};

/// A message is parked, or a node has noticed a mistake in an entity class.
class entity_bug : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

/// A durable partition's state differs from the replay of its log.
class replay_mismatch : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

} // namespace troupe::testing
