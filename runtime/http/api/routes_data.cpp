// Moving data in bulk: export, import, and the steps of backups.
#include <mutex>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/backup.pb.h>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/json/record_lines.hpp>
#include <troupe/runtime/management/entities.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;
using numbered_records = std::map<std::uint64_t, proto::EntityRecord>;

pending get_export(api_call& call, callback<api_answer> done) {
  auto skips =
      parse_flag("skip_unavailable", call.param("skip_unavailable", "false"));
  if (!skips)
    return skips.error();
  proto::ScanEntities request;
  request.set_skips_unavailable(*skips);
  request.set_from(call.query["cursor"]);
  request.set_limit(entities::page_keys_max);
  request.set_records(true);
  call.backend.messages().control_entity(
      {call.args[0], std::string{}, std::string{entities::scan_type},
       request.SerializeAsString(), send_mode::ask, entities::timeout_default},
      converting(done, [](const send_reply& reply) {
        proto::EntityPage page;
        std::ignore = page.ParseFromString(reply.payload);
        export_header header{page.next(), page.omitted_messages(),
                             page.omitted_effects()};
        for (auto partition : page.pending().missed())
          header.missed = partition;
        header.unreadable = {page.unreadable().begin(),
                             page.unreadable().end()};
        auto lines = to_line(header);
        for (auto& record : page.records())
          lines += line_of(record);
        return api_answer{200, std::move(lines), "application/x-ndjson"};
      }));
  return {entities::timeout_default};
}

api_error at_line(std::uint64_t number, api_error error) {
  error.detail.insert(0, "line " + std::to_string(number) + ": ");
  return error;
}

std::optional<api_error> check_record(api_call& call,
                                      const proto::EntityRecord& record) {
  if (record.has_timer() && record.timer().name().empty())
    return api_error{api_errc::malformed, "a timer needs a name"};
  if (record.has_timer()
      && !call.backend.messages().entity_handles(call.args[0], record.type()))
    return api_error{api_errc::malformed,
                     "the entity has no handler for the timer's "
                         + for_people(record.type(), 200)};
  for (auto* key : {&record.key(), &record.timer().name(),
                    &record.entry().map(), &record.entry().key()})
    if (auto why =
            entities::check_limits({.key = *key, .payload = record.value()}))
      return to_api(why);
  return std::nullopt;
}

result<numbered_records> parse_import(api_call& call) {
  constexpr std::size_t records_max = 10'000;
  auto first = parse_number("first_line", call.param("first_line", "1"));
  if (!first)
    return first.error();
  auto state_type = call.backend.messages().entity_state_type(call.args[0]);
  if (state_type.empty())
    return api_error{api_errc::unknown_region,
                     "this node has no entity type '"
                         + for_people(call.args[0], 200) + "'"};
  numbered_records records;
  std::string_view rest = call.body;
  for (auto number = *first; !rest.empty(); ++number) {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line = without_byte_order_mark(line);
    if (line.find_first_not_of(" \t\r") == std::string_view::npos)
      continue;
    auto record = parse_record(line, state_type);
    if (!record)
      return at_line(number, record.error());
    if (auto error = check_record(call, *record))
      return at_line(number, *error);
    records[number] = std::move(*record);
    if (records.size() > records_max)
      return api_error{api_errc::body_too_large,
                       "a request may have " + std::to_string(records_max)
                           + " records"};
  }
  return records;
}

/// Answers when all records are stored, or with the first line that failed.
class import_results {
public:
  import_results(std::size_t count, callback<records_imported> done)
      : count_(count), done_(std::move(done)) {}

  void add(std::uint64_t line, const result<send_reply>& reply) {
    std::lock_guard guard{mutex_};
    if (!reply)
      errors_[line] = at_line(line, reply.error());
    if (++finished_ == count_)
      answer();
  }
  void answer() {
    errors_.empty() ? done_(records_imported{count_})
                    : done_(errors_.begin()->second);
  }

private:
  const std::size_t count_;
  const callback<records_imported> done_;
  std::mutex mutex_; // guards the rest
  std::size_t finished_ = 0;
  std::map<std::uint64_t, api_error> errors_;
};

pending post_import(api_call& call, callback<records_imported> done) {
  auto records = parse_import(call);
  auto is_dry = parse_flag("dry_run", call.param("dry_run", "false"));
  if (!records || !is_dry)
    return records ? is_dry.error() : records.error();
  if (*is_dry) {
    done(records_imported{records->size()});
    return {milliseconds{0}};
  }
  auto results =
      std::make_shared<import_results>(records->size(), std::move(done));
  if (records->empty())
    results->answer();
  for (auto& [number, record] : *records) {
    auto key = std::exchange(*record.mutable_key(), {});
    // A repeated request must not set a timer again that has fired.
    auto& run = call.request.idempotency_key;
    auto once = record.has_timer() && !run.empty()
                    ? run + '/' + std::to_string(number)
                    : "";
    call.backend.messages().control_entity(
        {call.args[0], std::move(key), std::string{entities::import_type},
         record.SerializeAsString(), send_mode::ask, entities::timeout_default,
         once},
        [results, line = number](const result<send_reply>& reply) {
          results->add(line, reply);
        });
  }
  return {entities::timeout_default};
}

// Returns the request as this node understands it, if it only serves a backup.
std::optional<std::string> as_backup_step(const std::string& body) {
  using step = proto::StorageRequest;
  step request;
  bool is_valid = request.ParseFromString(body);
  request.DiscardUnknownFields();
  auto next = request.step();
  if (is_valid
      && (next == step::DESCRIBE || next == step::CUT || next == step::READ
          || next == step::FINISH
          || (next == step::COMMAND && request.command().has_backup_taken())))
    return request.SerializeAsString();
  return std::nullopt;
}

pending post_storage(api_call& call, callback<api_answer> done) {
  if (auto step = call.who.may(role::admin, {}) ? std::nullopt
                                                : as_backup_step(call.body))
    call.body = std::move(*step);
  else if (auto refusal = refusal_of(call, role::admin))
    return *refusal;
  if (call.backend.storage_request(
          std::move(call.body), [done](std::string reply) {
            done(api_answer{200, std::move(reply), "application/x-protobuf"});
          }))
    return {std::chrono::minutes{2}};
  return api_error{api_errc::starting, "the node is starting or stopping"};
}

} // namespace

std::vector<route> data_routes() {
  return {
      route("GET /v1/regions/{region}/export?cursor&skip_unavailable",
            role::data, "exportEntities", get_export,
            "JSON Lines: the `next` cursor, then one page of an entity "
            "region's records. The first line also counts the omitted pending "
            "work, and names a partition that was skipped.")
          .returns({"application/x-ndjson"}),
      route("POST /v1/regions/{region}/import?first_line&dry_run", role::admin,
            "importEntities", post_import,
            "Stores up to 10,000 records in JSON Lines, without running "
            "handlers. A dry run only checks them.")
          .takes({"application/x-ndjson"}),
      route("POST /v1/storage", role::backup, "runStorageStep", post_storage,
            "One step of a backup, restore or compaction. Internal: use the "
            "commands instead. All but the steps of a backup need `admin`.")
          .takes({"application/x-protobuf"})
          .returns({"application/x-protobuf"}),
  };
}

} // namespace troupe::http
