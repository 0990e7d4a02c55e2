#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <semaphore>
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
  /// Each transaction shares an advisory lock, whose key is `lock_base` plus
  /// its start in milliseconds.
  connection(const connection_settings& settings, std::int64_t lock_base);

  /// Returns the values of the first row, if there is one.
  std::vector<std::string> run(const statement& request);

private:
  using clock = std::chrono::steady_clock;

  void send(const statement& request);
  void await_result(clock::time_point deadline);
  [[noreturn]] void fail() const;

  std::chrono::milliseconds timeout_;
  std::int64_t lock_base_;
  std::unique_ptr<pg_conn, void (*)(pg_conn*)> handle_;
};

/// Has as many connections as threads have used at once. After an error that
/// concerns the server, it closes them all, and so finds the new primary. It
/// then tries one connection at a time, with pauses, until that one works.
///
/// Threads: any.
class connection_pool {
public:
  /// Further threads wait.
  static constexpr std::ptrdiff_t connections_max = 6;

  /// The pools of one `table` end each other's abandoned statements.
  connection_pool(connection_settings settings, std::string_view table);

  /// The statement may run twice.
  std::vector<std::string> run(const statement& request);

private:
  using clock = std::chrono::steady_clock;

  std::vector<std::string> run_on(connection used, const statement& request);
  std::vector<std::string> run_on_new(const statement& request);
  void end_abandoned(connection& fresh) const;
  /// Throws during a pause. Returns whether this attempt ends an outage.
  bool begin_attempt();
  void end_attempt(bool is_trial, const std::runtime_error* error);
  std::optional<connection> take_idle();
  void give_back(connection used);
  void close_idle();

  const connection_settings settings_;
  const std::int64_t lock_base_;
  std::counting_semaphore<> free_connections_{connections_max};
  std::mutex mutex_; // guards the rest
  std::vector<connection> idle_;
  // Of the current outage.
  unsigned failures_ = 0;
  std::string error_;
  clock::time_point retry_at_; // the maximum while a trial runs
};

} // namespace troupe::postgres
