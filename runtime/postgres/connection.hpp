#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <troupe/runtime/postgres/connection_settings.hpp>

namespace troupe::postgres {

struct statement {
  struct parameter {
    std::string value;
    bool is_binary = false;
  };

  std::string sql;
  std::vector<parameter> parameters{};
};

/// The server has answered with an error.
struct server_error : std::runtime_error {
  server_error(const std::string& text, std::string code)
      : runtime_error(text), state(std::move(code)) {}

  /// The next statement needs no other server or connection.
  bool keeps_connection() const;

  std::string state; // the SQLSTATE
};

/// Runs each statement as one transaction, in one round trip, within a
/// deadline. It keeps no state in the session, so a pooler may stand in
/// between.
///
/// Errors:  throws `server_error`, or else `std::runtime_error`.
/// Threads: one at a time.
class connection {
public:
  explicit connection(const connection_settings& settings);

  /// Returns the values of the first row, if there is one.
  std::vector<std::string> run(const statement& request);

private:
  using clock = std::chrono::steady_clock;

  void send(const statement& request);
  void await_result(clock::time_point deadline);
  [[noreturn]] void fail() const;

  std::chrono::milliseconds timeout_;
  std::unique_ptr<pg_conn, void (*)(pg_conn*)> handle_;
};

/// Has as many connections as threads have used at once. After an error that
/// concerns the server, it closes them all, and so finds the new primary.
///
/// Threads: any.
class connection_pool {
public:
  explicit connection_pool(connection_settings settings)
      : settings_(std::move(settings)) {}

  /// The statement may run twice.
  std::vector<std::string> run(const statement& request);

private:
  std::vector<std::string> run_on(connection used, const statement& request);
  std::optional<connection> take_idle();
  void give_back(connection used);
  void close_idle();

  const connection_settings settings_;
  std::mutex mutex_; // guards the rest
  std::vector<connection> idle_;
};

} // namespace troupe::postgres
