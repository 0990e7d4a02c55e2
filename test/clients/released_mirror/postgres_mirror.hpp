// The mirror function that version 0.2 shipped with the shop, and that users
// have copied. It must keep working.
#pragma once

#include <google/protobuf/util/json_util.h>
#include <libpq-fe.h>

#include <samples/shop/shop.hpp>

namespace shop {

struct postgres_mirror {
  std::string database; // a connection string of libpq

  void operator()(const troupe::mirror_batch<Order>& batch) const {
    std::vector<std::string> values{std::to_string(batch.version)};
    std::string rows;
    for (auto& [key, state] : batch.rows) {
      values.push_back(key);
      values.emplace_back();
      if (key.find('\0') != key.npos
          || (state
              && !google::protobuf::util::MessageToJsonString(*state,
                                                              &values.back())
                      .ok()))
        throw std::runtime_error{"an order cannot be written as text"};
      rows += ", ($" + std::to_string(values.size() - 1) + ", $1, nullif($"
              + std::to_string(values.size()) + ", '')::jsonb)";
    }
    execute("INSERT INTO order_rows VALUES" + rows.substr(1)
                + " ON CONFLICT (key) DO UPDATE"
                  " SET version = excluded.version, state = excluded.state"
                  " WHERE order_rows.version < excluded.version",
            values);
  }

  void execute(const std::string& sql,
               const std::vector<std::string>& values) const {
    thread_local std::unique_ptr<PGconn, void (*)(PGconn*)> connection{
        nullptr, PQfinish};
    // A batch that hangs is not repeated, so each wait needs a limit.
    const char* names[]{"connect_timeout", "tcp_user_timeout",
                        "keepalives_idle", "options",
                        "dbname",          nullptr};
    const char* settings[]{
        "10",   "30000", "10", "-c statement_timeout=30s", database.c_str(),
        nullptr};
    if (PQstatus(connection.get()) != CONNECTION_OK)
      connection.reset(PQconnectdbParams(names, settings, 1));
    if (PQstatus(connection.get()) != CONNECTION_OK)
      throw std::runtime_error{PQerrorMessage(connection.get())};
    std::vector<const char*> texts(values.size());
    std::ranges::transform(values, texts.begin(), &std::string::c_str);
    std::unique_ptr<PGresult, void (*)(PGresult*)> result{
        PQexecParams(connection.get(), sql.c_str(),
                     static_cast<int>(texts.size()), nullptr, texts.data(),
                     nullptr, nullptr, 0),
        PQclear};
    if (PQresultStatus(result.get()) != PGRES_COMMAND_OK)
      throw std::runtime_error{PQerrorMessage(connection.get())};
  }
};

} // namespace shop
