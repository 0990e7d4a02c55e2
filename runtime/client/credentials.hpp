#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/client/client_options.hpp>
#include <troupe/runtime/tls/handles.hpp>

namespace troupe::clients {

/// The checked connection options of a client. Files are read again for each
/// connection, so that they can be replaced while the program runs.
///
/// Errors: each function throws `std::invalid_argument` with a sentence.
class credentials {
public:
  explicit credentials(const client_options& options);

  const std::vector<std::string>& seeds() const { return seeds_; }
  std::string token() const;
  /// Without TLS, nothing proves that an advertised address leads to a node.
  bool may_dial(const std::string& address) const;
  /// Null without TLS.
  tls::session_ptr session_for(const std::string& host) const;

private:
  tls::context_ptr read_context() const;

  const client_options& options_;
  std::vector<std::string> seeds_;
  bool uses_tls_ = false;
};

} // namespace troupe::clients
