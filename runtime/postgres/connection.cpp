#include <troupe/runtime/postgres/connection.hpp>

#include <poll.h>

#include <algorithm>
#include <format>
#include <optional>
#include <utility>

#include <caf/detail/scope_guard.hpp>
#include <libpq-fe.h>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::postgres {

namespace {

using result_ptr = std::unique_ptr<PGresult, void (*)(PGresult*)>;

// It has 42 bits until the year 2109.
const std::string server_time_ms =
    "(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

std::string one_line(std::string_view text) {
  std::string line;
  for (char c : text)
    if (c != '\n' && c != '\t')
      line += c;
    else if (!line.ends_with(' '))
      line += ' ';
  return line.substr(0, line.find_last_not_of(' ') + 1);
}

// The detail is left out, because it quotes whole rows.
server_error error_in(const PGresult& result) {
  const auto* state = PQresultErrorField(&result, PG_DIAG_SQLSTATE);
  const auto* text = PQresultErrorField(&result, PG_DIAG_MESSAGE_PRIMARY);
  return {"PostgreSQL: "
              + one_line(text ? text : PQresultErrorMessage(&result)),
          state ? state : ""};
}

bool concerns_server(const std::runtime_error& error) {
  const auto* answer = dynamic_cast<const server_error*>(&error);
  return !answer || !answer->keeps_connection();
}

} // namespace

// A former primary refuses writes with the class 25.
bool server_error::keeps_connection() const {
  constexpr std::string_view statement_timeout = "57014";
  auto kind = state.substr(0, 2);
  return kind == "22" || kind == "23" || kind == "40" || kind == "42"
         || kind == "54" || kind == "P0" || state == statement_timeout;
}

// -- one connection -----------------------------------------------------------

connection::connection(const connection_settings& settings,
                       std::int64_t lock_base)
    : timeout_(settings.timeout),
      lock_base_(lock_base),
      handle_(settings.connect(), PQfinish) {
  if (PQstatus(handle_.get()) != CONNECTION_OK
      || PQsetnonblocking(handle_.get(), 1) != 0
      || PQenterPipelineMode(handle_.get()) != 1)
    fail();
  PQsetNoticeProcessor(
      handle_.get(), [](void*, const char*) {}, nullptr);
}

void connection::fail() const {
  throw std::runtime_error{"PostgreSQL: "
                           + one_line(PQerrorMessage(handle_.get()))};
}

void connection::send(const statement& request) {
  std::vector<const char*> values;
  std::vector<int> lengths, formats;
  for (auto& one : request.parameters) {
    values.push_back(one.value.c_str());
    lengths.push_back(static_cast<int>(one.value.size()));
    formats.push_back(one.is_binary);
  }
  if (PQsendQueryParams(handle_.get(), request.sql.c_str(),
                        static_cast<int>(values.size()), nullptr, values.data(),
                        lengths.data(), formats.data(), 0)
      != 1)
    fail();
}

void connection::await_result(clock::time_point deadline) {
  auto* handle = handle_.get();
  for (;;) {
    auto unsent = PQflush(handle);
    if (unsent < 0 || PQstatus(handle) != CONNECTION_OK)
      fail();
    if (!PQisBusy(handle))
      return;
    auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - clock::now());
    if (left.count() <= 0)
      throw std::runtime_error{"PostgreSQL has not answered within "
                               + std::to_string(timeout_.count()) + " ms"};
    pollfd socket{PQsocket(handle),
                  static_cast<short>(POLLIN | (unsent ? POLLOUT : 0)), 0};
    if (::poll(&socket, 1, static_cast<int>(left.count())) > 0
        && !PQconsumeInput(handle))
      fail();
  }
}

// The server gives up first, except in a commit.
std::vector<std::string> connection::run(const statement& request) {
  auto deadline = clock::now() + timeout_ + std::chrono::seconds{1};
  send({"SELECT set_config('statement_timeout', $1, true),"
        " pg_advisory_xact_lock_shared($2::bigint + "
            + server_time_ms + ')',
        {{std::to_string(timeout_.count())}, {std::to_string(lock_base_)}}});
  send(request);
  if (PQpipelineSync(handle_.get()) != 1)
    fail();
  std::vector<std::string> row;
  std::optional<server_error> error;
  for (auto status = PGRES_EMPTY_QUERY; status != PGRES_PIPELINE_SYNC;) {
    await_result(deadline);
    result_ptr result{PQgetResult(handle_.get()), PQclear};
    if (!result) // it ends each statement's results
      continue;
    status = PQresultStatus(result.get());
    if (status == PGRES_FATAL_ERROR && !error)
      error = error_in(*result);
    if (error && !error->keeps_connection())
      break;
    if (status != PGRES_PIPELINE_SYNC)
      row.clear();
    for (int i = 0; PQntuples(result.get()) > 0 && i < PQnfields(result.get());
         ++i)
      row.emplace_back(PQgetvalue(result.get(), 0, i));
  }
  if (error)
    throw server_error{*error};
  return row;
}

// -- the pool -----------------------------------------------------------------

connection_pool::connection_pool(connection_settings settings,
                                 std::string_view table)
    : settings_(std::move(settings)),
      lock_base_(static_cast<std::int64_t>(
          hash_of(std::format("{} {}", table, settings_.timeout))
          >> 43 << 42)) {
}

std::optional<connection> connection_pool::take_idle() {
  std::lock_guard guard{mutex_};
  if (idle_.empty())
    return std::nullopt;
  auto last = std::move(idle_.back());
  idle_.pop_back();
  return last;
}

void connection_pool::give_back(connection used) {
  std::lock_guard guard{mutex_};
  idle_.push_back(std::move(used));
}

void connection_pool::close_idle() {
  std::unique_lock guard{mutex_};
  auto closed = std::exchange(idle_, {});
  guard.unlock();
}

// The server may have closed an idle connection, or stopped being the primary.
std::vector<std::string> connection_pool::run(const statement& request) {
  free_connections_.acquire();
  auto end =
      caf::detail::make_scope_guard([this] { free_connections_.release(); });
  if (auto idle = take_idle()) {
    auto soon = clock::now() + std::chrono::seconds{1};
    try {
      return run_on(std::move(*idle), request);
    } catch (const std::runtime_error& error) {
      if (!concerns_server(error) || clock::now() > soon) {
        end_attempt(false, &error);
        throw;
      }
    }
  }
  return run_on_new(request);
}

std::vector<std::string> connection_pool::run_on_new(const statement& request) {
  bool is_trial = begin_attempt();
  try {
    connection fresh{settings_, lock_base_};
    end_abandoned(fresh);
    auto row = run_on(std::move(fresh), request);
    end_attempt(is_trial, nullptr);
    return row;
  } catch (const std::runtime_error& error) {
    end_attempt(is_trial, &error);
    throw;
  }
}

// A commit waits for a synchronous standby without a limit, and its process
// does not notice a closed connection. Nobody counts on such a commit.
void connection_pool::end_abandoned(connection& fresh) const {
  auto each = [&](const std::string& what) {
    constexpr std::chrono::milliseconds age_max = std::chrono::days{30};
    return fresh.run(
        {std::format(
             "SELECT count({}) FROM pg_locks WHERE locktype = 'advisory'"
             " AND mode = 'ShareLock' AND objsubid = 1 AND database ="
             " (SELECT oid FROM pg_database"
             " WHERE datname = current_database())"
             " AND (classid::bigint << 32 | objid::bigint)"
             " BETWEEN $1::bigint + {} AND $2::bigint + {}",
             what, server_time_ms, server_time_ms),
         {{std::to_string(lock_base_ - age_max.count())},
          {std::to_string(lock_base_ - settings_.timeout.count())}}});
  };
  if (each("pid").at(0) == "0")
    return;
  constexpr auto text = "PostgreSQL has not finished earlier batches; is a "
                        "synchronous standby down?";
  try {
    each("pg_terminate_backend(pid)");
  } catch (const server_error& error) {
    throw std::runtime_error{std::format("{} {}", text, error.what())};
  }
  throw std::runtime_error{text};
}

bool connection_pool::begin_attempt() {
  std::lock_guard guard{mutex_};
  if (failures_ == 0)
    return false;
  if (clock::now() < retry_at_)
    throw std::runtime_error{error_};
  retry_at_ = clock::time_point::max();
  return true;
}

void connection_pool::end_attempt(bool is_trial,
                                  const std::runtime_error* error) {
  std::lock_guard guard{mutex_};
  bool has_failed = error && concerns_server(*error);
  if (!is_trial && (!has_failed || failures_ > 0))
    return;
  failures_ = has_failed ? failures_ + 1 : 0;
  error_ = has_failed ? error->what() : "";
  retry_at_ =
      clock::now() + std::chrono::milliseconds{50 << std::min(failures_, 5u)};
}

std::vector<std::string> connection_pool::run_on(connection used,
                                                 const statement& request) {
  try {
    auto row = used.run(request);
    give_back(std::move(used));
    return row;
  } catch (const server_error& error) {
    error.keeps_connection() ? give_back(std::move(used)) : close_idle();
    throw;
  } catch (const std::runtime_error&) {
    close_idle();
    throw;
  }
}

} // namespace troupe::postgres
