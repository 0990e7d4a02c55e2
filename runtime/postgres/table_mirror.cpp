#include <troupe/runtime/postgres/table_mirror.hpp>

#include <format>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/postgres/guarded_table.hpp>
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

} // namespace

table_mirror::table_mirror(const std::string& connection,
                           const std::string& table,
                           const mirror_options& options)
    : table_(std::make_shared<guarded_table>(
        connection, options.timeout,
        (options.schema.empty() ? "" : quoted_name(options.schema) + '.')
            + quoted_name(table))) {
}

// An erased entity keeps its row, so that a late batch cannot bring it back.
void table_mirror::store(std::int64_t version,
                         const std::vector<row>& rows) const {
  text_array keys, states;
  for (auto& one : rows) {
    keys.add(stored_text(one.key));
    one.state ? states.add(stored_json(*one.state)) : states.add_null();
  }
  auto& name = table_->name();
  table_->run(
      {std::format("written AS (INSERT INTO {} AS stored (key, version, state)"
                   " SELECT unnest($2::text[]), $1::bigint,"
                   " unnest($3::text[])::jsonb WHERE {}"
                   " ON CONFLICT (key) DO UPDATE"
                   " SET version = excluded.version, state = excluded.state"
                   " WHERE stored.version < excluded.version"
                   " RETURNING key, state IS NULL AS is_erased)",
                   name, guarded_table::is_open),
       // The statement may run twice. The subquery keeps the planner from
       // estimating each key.
       std::format("(SELECT min(key) FROM {} WHERE version = $1"
                   " AND key = ANY ((SELECT $2)::text[]))",
                   name),
       {},
       {{std::to_string(version)},
        {keys.bytes(), true},
        {states.bytes(), true}}});
}

std::string table_mirror::erase_older(std::int64_t version,
                                      const std::string& cursor) const {
  const std::string page_rows = "5000";
  auto page = table_->run(
      {std::format("page AS (SELECT key FROM {0} WHERE key >= $2"
                   " ORDER BY key LIMIT $3::int), written AS (UPDATE {0}"
                   " SET version = $1::bigint, state = NULL WHERE {1}"
                   " AND key = ANY (ARRAY(SELECT key FROM page))"
                   " AND version <= $1 AND state IS NOT NULL"
                   " RETURNING key, true AS is_erased)",
                   table_->name(), guarded_table::is_open),
       "NULL",
       ", (SELECT count(*) FROM page), (SELECT max(key) FROM page)",
       {{std::to_string(version - 1)}, {cursor}, {page_rows}}});
  return page.at(0) == page_rows ? page.at(1) : "";
}

} // namespace troupe::postgres
