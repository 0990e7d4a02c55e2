#pragma once

#include <chrono>
#include <map>
#include <string>

struct pg_conn;

namespace troupe::postgres {

/// A checked connection string, with the values that a mirror needs.
///
/// A mistyped password often ends up in another field, which libpq's errors
/// quote. Such strings are therefore refused here, with texts of our own.
class connection_settings {
public:
  /// Throws `std::invalid_argument`.
  connection_settings(const std::string& text,
                      std::chrono::milliseconds statement_timeout);

  /// Blocks. The caller checks the status of the result, and frees it.
  pg_conn* connect() const;

  std::chrono::milliseconds timeout; // of each statement

private:
  std::map<std::string, std::string> values_;
};

} // namespace troupe::postgres
