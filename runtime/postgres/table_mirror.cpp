#include <troupe/runtime/postgres/table_mirror.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/postgres/connection.hpp>
#include <troupe/runtime/postgres/row_text.hpp>

namespace troupe::postgres {

namespace {

// PostgreSQL would cut a longer one.
std::string quoted_name(const std::string& name) {
  constexpr std::size_t bytes_max = 63;
  if (name.empty() || name.size() > bytes_max || name.contains('\0')
      || !is_valid_utf8(name))
    throw std::invalid_argument{"the name of a PostgreSQL table or schema must "
                                "be a text of 1 to 63 bytes"};
  std::string out = "\"";
  for (char c : name)
    out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

// The server is up, and another row may succeed: bad data, a constraint, a
// limit, or the exception of a trigger.
bool is_about_a_row(std::string_view state) {
  auto kind = state.substr(0, 2);
  return kind == "22" || kind == "23" || kind == "54" || kind == "P0";
}

} // namespace

table_mirror::table_mirror(const std::string& connection,
                           const std::string& table,
                           const mirror_options& options)
    : pool_(std::make_shared<connection_pool>(
        connection_settings{connection, options.timeout})),
      table_((options.schema.empty() ? "" : quoted_name(options.schema) + '.')
             + quoted_name(table)) {
}

// Several threads and nodes may create the table at once, and all but one fail.
std::vector<std::string> table_mirror::run(const statement& request) const {
  constexpr std::string_view undefined_table = "42P01";
  try {
    return pool_->run(request);
  } catch (const server_error& error) {
    if (is_about_a_row(error.state))
      throw row_refused{error.what()};
    if (error.state != undefined_table)
      throw;
  }
  try {
    pool_->run(
        {"CREATE TABLE IF NOT EXISTS " + table_
         + " (key text PRIMARY KEY, version bigint NOT NULL, state jsonb)"});
  } catch (const server_error& error) {
    throw std::runtime_error{"the table " + table_
                             + " does not exist, and creating it has failed: "
                             + error.what()};
  }
  return pool_->run(request);
}

// An erased entity keeps its row, so that a late batch cannot bring it back.
void table_mirror::store(std::int64_t version,
                         const std::vector<row>& rows) const {
  text_array keys, states;
  for (auto& one : rows) {
    keys.add(stored_text(one.key));
    one.state ? states.add(stored_json(*one.state)) : states.add_null();
  }
  run({"INSERT INTO " + table_
           + " AS stored (key, version, state)"
             " SELECT unnest($2::text[]), $1::bigint, unnest($3::text[])::jsonb"
             " ON CONFLICT (key) DO UPDATE"
             " SET version = excluded.version, state = excluded.state"
             " WHERE stored.version < excluded.version",
       {{std::to_string(version)},
        {keys.bytes(), true},
        {states.bytes(), true}}});
}

std::string table_mirror::erase_older(std::int64_t version,
                                      const std::string& cursor) const {
  const std::string page_rows = "5000";
  auto page = run(
      {"WITH page AS (SELECT key FROM " + table_
           + " WHERE key >= $2 ORDER BY key LIMIT $3::int), erased AS (UPDATE "
           + table_
           + " SET version = $1::bigint - 1, state = NULL"
             " WHERE key = ANY (ARRAY(SELECT key FROM page)) AND version < $1 "
             "AND state IS NOT NULL)"
             " SELECT count(*), max(key) FROM page",
       {{std::to_string(version)}, {cursor}, {page_rows}}});
  return page.at(0) == page_rows ? page.at(1) : "";
}

} // namespace troupe::postgres
