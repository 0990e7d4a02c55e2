// Moving data in bulk: export, import, and the steps of backups.
#include <mutex>

#include <troupe/cluster/entity/control.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/record_lines.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/to_json.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;
using numbered_records = std::map<std::uint64_t, proto::EntityRecord>;

milliseconds get_export(api_call& call, respond done) {
  proto::ScanEntities request;
  request.set_from(call.query["cursor"]);
  request.set_limit(entities::page_keys_max);
  request.set_records(true);
  call.backend.control_entity(
      {call.args[0], std::string{}, std::string{entities::scan_type},
       request.SerializeAsString(), send_mode::ask, entities::timeout_default},
      [done](result<send_reply> reply) {
        if (!reply)
          return done(to_answer(reply.error()));
        proto::EntityPage page;
        std::ignore = page.ParseFromString(reply->payload);
        auto lines = to_line({{"next", name_json(page.next())}});
        for (auto& record : page.records())
          lines += line_of(record);
        done(api_answer{200, std::move(lines), "application/x-ndjson"});
      });
  return entities::timeout_default;
}

api_error at_line(std::uint64_t number, api_error error) {
  error.detail.insert(0, "line " + std::to_string(number) + ": ");
  return error;
}

result<numbered_records> parse_import(api_call& call) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  constexpr std::size_t records_max = 10'000;
  auto first = parse_number(
      "first_line", call.query.emplace("first_line", "1").first->second);
  if (!first)
    return first.error();
  auto state_type = call.backend.entity_state_type(call.args[0]);
  if (state_type.empty())
    return api_error{api_errc::unknown_region,
                     "this node has no entity type '"
                         + for_people(call.args[0], 200) + "'"};
  numbered_records records;
  std::string_view rest = call.body;
  for (auto number = *first; !rest.empty(); ++number) {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (line.starts_with(byte_order_mark)) // also where files were joined
      line.remove_prefix(byte_order_mark.size());
    if (line.find_first_not_of(" \t\r") == std::string_view::npos)
      continue;
    auto record = parse_record(line, state_type);
    if (!record)
      return at_line(number, record.error());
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
  import_results(std::size_t count, respond done)
      : count_(count), done_(std::move(done)) {}

  void add(std::uint64_t line, const result<send_reply>& reply) {
    std::lock_guard guard{mutex_};
    if (!reply)
      errors_[line] = at_line(line, reply.error());
    if (++finished_ == count_)
      answer();
  }
  void answer() {
    done_(errors_.empty() ? api_answer{200, to_line({{"records", count_}})}
                          : to_answer(errors_.begin()->second));
  }

private:
  const std::size_t count_;
  const respond done_;
  std::mutex mutex_; // guards the rest
  std::size_t finished_ = 0;
  std::map<std::uint64_t, api_error> errors_;
};

milliseconds post_import(api_call& call, respond done) {
  auto records = parse_import(call);
  if (!records) {
    done(to_answer(records.error()));
    return {};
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
    call.backend.control_entity(
        {call.args[0], std::move(key), std::string{entities::import_type},
         record.SerializeAsString(), send_mode::ask, entities::timeout_default,
         once},
        [results, line = number](const result<send_reply>& reply) {
          results->add(line, reply);
        });
  }
  return entities::timeout_default;
}

milliseconds post_storage(api_call& call, respond done) {
  if (call.backend.storage_request(
          std::move(call.body), [done](std::string reply) {
            done(api_answer{200, std::move(reply), "application/x-protobuf"});
          }))
    return std::chrono::minutes{2};
  done(to_answer({api_errc::starting, "the node is starting or stopping"}));
  return {};
}

} // namespace

std::span<const route> data_routes() {
  static const route table[] = {
      {"GET",
       "/v1/regions/{region}/export",
       role::data,
       {"cursor"},
       get_export,
       {"exportEntities",
        "JSON Lines: the `next` cursor, then one page of an entity region's "
        "records.",
        "", 200, "application/x-ndjson"}},
      {"POST",
       "/v1/regions/{region}/import",
       role::admin,
       {"first_line"},
       post_import,
       {"importEntities",
        "Stores up to 10,000 records in JSON Lines, without running handlers.",
        "application/x-ndjson", 200, "Imported"}},
      {"POST",
       "/v1/storage",
       role::admin,
       {},
       post_storage,
       {"runStorageStep",
        "One step of a backup, restore or compaction. Internal: use the "
        "commands instead.",
        "application/x-protobuf", 200, "application/x-protobuf"}},
  };
  return table;
}

} // namespace troupe::http
