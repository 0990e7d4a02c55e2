#include <troupe/runtime/postgres/guarded_table.hpp>

#include <format>

#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/runtime/postgres/table_names.hpp>

namespace troupe::postgres {

namespace {

// No entity has this key, because "troupe" itself needs no escaping.
constexpr auto owner_key = R"(\x74726f757065)";
// That row's version is a hash of the lineage, times this, plus a hash of the
// owner. As a time it is long ago.
constexpr std::int64_t owners = 1 << 28;
constexpr std::int64_t lineages = 1 << 22;
constexpr std::int64_t any_owner = -1;

std::int64_t owner_of(const mirror_guard& guard) {
  return 1 + static_cast<std::int64_t>(hash_of(guard.owner()) % (owners - 1));
}

statement::parameter flag(bool value) {
  return {value ? "t" : "f"};
}

// The server is up, and another row may succeed: bad data, a constraint, a
// limit, or the exception of a trigger.
bool is_about_a_row(std::string_view state) {
  auto kind = state.substr(0, 2);
  return kind == "22" || kind == "23" || kind == "54" || kind == "P0";
}

statement guarded(const std::string& table, guarded_table::change request,
                  const std::string& checkpoint) {
  auto& values = request.parameters;
  auto sql = std::format(
      "WITH facts AS (SELECT coalesce((SELECT version % {1} FROM {0}"
      " WHERE key = ${2}), 0) AS owner, ${3}::bigint = 0 OR EXISTS (SELECT"
      " FROM {0} WHERE key = ${4} AND version >= ${3}) AS is_current),"
      " guard AS (SELECT *, is_current AND ${5}::bigint IN (owner, {6})"
      " AS is_open FROM facts), {7}"
      " SELECT owner, is_current, ' ' || coalesce("
      "(SELECT key FROM written WHERE NOT is_erased LIMIT 1),"
      " (SELECT key FROM written LIMIT 1), {8}){9} FROM guard",
      table, owners, values.size() + 1, values.size() + 2, values.size() + 3,
      values.size() + 4, any_owner, request.queries, request.earlier_key,
      request.results);
  auto space = checkpoint.find(' ');
  values.push_back({owner_key});
  values.push_back({checkpoint.empty() ? "0" : checkpoint.substr(0, space)});
  values.push_back({checkpoint.substr(space + 1)});
  values.emplace_back(); // the expected owner
  return {std::move(sql), std::move(values)};
}

} // namespace

guarded_table::guarded_table(const std::string& connection,
                             std::chrono::milliseconds timeout,
                             std::string name)
    : pool_({connection, timeout}, name),
      name_(std::move(name)),
      destination_(table_names::of_process().add(name_, connection)) {
}

// If the program no longer has any table that got the earlier rows, this one
// replaces them, and lacks those rows.
std::string guarded_table::checkpoint_in(const mirror_guard& guard) const {
  auto& all = guard.checkpoints();
  if (!all.empty() && std::ranges::none_of(all, [](auto& one) {
        return table_names::of_process().has(one.first);
      }))
    throw destination_behind{};
  return guard.checkpoint(destination_);
}

// Several threads and nodes may create the table at once, and all but one fail.
std::vector<std::string> guarded_table::run_creating(const statement& request,
                                                     bool has_checkpoint) {
  constexpr std::string_view undefined_table = "42P01";
  try {
    return pool_.run(request);
  } catch (const server_error& error) {
    if (is_about_a_row(error.state))
      throw row_refused{error.what()};
    if (error.state != undefined_table)
      throw;
  }
  if (has_checkpoint)
    throw destination_behind{};
  try {
    pool_.run(
        {"CREATE TABLE IF NOT EXISTS " + name_
         + " (key text PRIMARY KEY, version bigint NOT NULL, state jsonb)"});
  } catch (const server_error& error) {
    throw std::runtime_error{"the table " + name_
                             + " does not exist, and creating it has failed: "
                             + error.what()};
  }
  return pool_.run(request);
}

std::int64_t guarded_table::claim(const mirror_guard& guard) try {
  using right = mirror_guard::claim;
  auto lineage = static_cast<std::int64_t>(hash_of(guard.lineage()) % lineages);
  run_creating(
      {std::format("INSERT INTO {0} AS stored (key, version)"
                   " SELECT $1, $2::bigint WHERE $3::bool"
                   " OR NOT EXISTS (SELECT FROM {0} WHERE state IS NOT NULL)"
                   " ON CONFLICT (key) DO UPDATE SET version = excluded.version"
                   " WHERE $5::bool OR $4::bool"
                   " AND stored.version / {1} = excluded.version / {1}",
                   name_, owners),
       {{owner_key},
        {std::to_string(lineage * owners + owner_of(guard))},
        flag(guard.may_take() != right::empty),
        flag(guard.may_take() == right::lineage),
        flag(guard.may_take() == right::any)}});
  return owner_of(guard);
} catch (const row_refused& error) {
  if (guard.may_take() != mirror_guard::claim::empty)
    return 0; // it may use a table without an owner
  throw std::runtime_error{
      std::format("the table {} must accept the key {} without a state, which "
                  "names its owner: {}",
                  name_, owner_key, error.what())};
}

std::vector<std::string> guarded_table::run(change request) {
  enum { owner, is_current, written_key, results };
  auto* guard = mirror_guard::current();
  auto version = request.parameters.at(0).value;
  auto checkpoint = guard ? checkpoint_in(*guard) : "";
  auto whole = guarded(name_, std::move(request), checkpoint);
  std::vector<std::string> row;
  auto run_as = [&](std::int64_t expected) {
    whole.parameters.back().value = std::to_string(expected);
    row = run_creating(whole, !checkpoint.empty());
    return row.at(owner) == whole.parameters.back().value;
  };
  if (!guard) {
    run_as(any_owner);
  } else if (!run_as(owner_of(*guard))) {
    bool has_owner = row[owner] != "0";
    // A mirror of version 0.3 has written before, but has no checkpoint.
    bool was_emptied =
        !has_owner && guard->may_take() == mirror_guard::claim::unowned
        && checkpoint.empty()
        && pool_.run({"SELECT EXISTS (SELECT FROM " + name_ + ')'}).at(0)
               == "f";
    auto needed =
        has_owner ? mirror_guard::claim::lineage : mirror_guard::claim::empty;
    if (guard->may_take() < needed || !run_as(claim(*guard)))
      throw destination_taken{"the table " + name_
                              + (has_owner ? " belongs" : " may belong")
                              + " to another mirror or cluster"};
    // Another owner's latest rows may be newer than the current reload.
    if (has_owner || was_emptied)
      throw destination_behind{};
  }
  if (row.at(is_current) != "t")
    throw destination_behind{}; // [INV-VIEW-12]
  if (guard && !row.at(written_key).empty())
    guard->set_checkpoint(destination_, version + row[written_key]);
  return {row.begin() + results, row.end()};
}

} // namespace troupe::postgres
