#include <ctime>
#include <memory>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/client/page_reader.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/show_job.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct entity_arguments {
  std::string region;
  std::string key; // or the prefix of a list
  bool parked = false;
  bool held = false;
  bool retry = false;
  bool erase = false;
  std::optional<std::string> skip;
  std::optional<std::string> commit;
  std::optional<std::string> abort;

  std::string path(const std::string& rest) const {
    return "/v1/regions/" + http::percent_encode(region) + rest
           + http::percent_encode(key);
  }
};

void list_entities(session& with, const entity_arguments& args) {
  auto target = args.path("/entities?prefix=")
                + (args.parked ? "&parked=true" : "")
                + (args.held ? "&held=true" : "") + "&cursor=";
  page_reader pages{with, with.request_timeout()};
  json cursor = "";
  while (cursor.is_string()) {
    auto text =
        pages.read(target + http::percent_encode(cursor.get<std::string>()));
    cursor = with.parse(text).value("next", json{});
    with.record(text, [](const json& page) {
      std::string lines;
      for (auto& key : page.value("keys", json::array()))
        lines += printable(key.get<std::string>()) + '\n';
      return lines;
    });
  }
  pages.finish("the list");
}

std::string entity_line(const std::string& label, const json& item) {
  auto line = label + ": " + text_of(item, "type") + ' '
              + item.value("message", json{}).dump();
  if (item.contains("detail"))
    line += " (" + text_of(item, "detail") + ')';
  return printable(line) + '\n';
}

std::string backlog_line(const json& entity) {
  std::vector<std::string> parts;
  for (auto [field, label] :
       {std::pair{"waiting_count", " waiting in the inbox"},
        {"unsent_count", " unsent"},
        {"effect_count", " unfinished effect(s) or job(s)"}})
    if (auto count = number_of(entity, field); count > 0)
      parts.push_back(std::to_string(count) + label);
  return parts.empty() ? "" : "pending: " + list_of(parts) + '\n';
}

std::string step_lines(const json& step, const char* before,
                       const char* after) {
  auto out = printable(before
                       + seconds_of(
                           std::chrono::milliseconds(number_of(step, "age_ms")))
                       + after + text_of(step, "transaction"))
             + ", whose last entity decides:\n";
  for (auto& one : rows_of(step, "entities"))
    out += printable("  " + text_of(one, "region") + ' ' + text_of(one, "key"))
           + '\n';
  if (step.contains("partial"))
    out +=
        "  these are only some; the first shows all, and what they wait for\n";
  if (step.contains("obstacle"))
    out += printable("  it waits because " + text_of(step, "obstacle")) + '\n';
  if (step.contains("decision"))
    out +=
        printable("  an operator has decided to " + text_of(step, "decision"))
        + '\n';
  return out;
}

std::string hold_lines(const json& entity) {
  auto out = entity.contains("hold")
                 ? step_lines(entity["hold"], "held for ", " by transaction ")
                 : "";
  if (auto count = number_of(entity, "receipt_count"))
    out +=
        std::to_string(count) + " step(s) with an undo await their outcome\n";
  for (auto& one : rows_of(entity, "receipts"))
    out +=
        step_lines(one, "a step with an undo has waited ", " for transaction ");
  return out;
}

std::string show_decision(const json& stored) {
  if (!stored.contains("obstacle"))
    return "the decision is stored; if its outcome is lost, the transaction "
           "ends that way once all its partitions run\n";
  return printable("the decision is stored, but waits because "
                   + text_of(stored, "obstacle"))
         + "\nthat entity may have committed: start its partition, or, if no "
           "node will host its region again, run troupectl delete-region "
           "REGION\n";
}

std::string show_entity(const json& entity) {
  auto out = entity_line(entity.value("stored", false) ? "state"
                                                       : "state (not stored)",
                         entity.value("state", json::object()));
  if (entity.contains("object")) {
    auto& sizes = entity["object"];
    out += "object: a snapshot of " + text_of(sizes, "snapshot_bytes")
           + " bytes, and " + text_of(sizes, "event_bytes") + " of events; "
           + (number_of(sizes, "memory_bytes") > 0
                  ? text_of(sizes, "memory_bytes") + " in memory\n"
                  : "not in memory\n");
  }
  for (auto& one : rows_of(entity, "maps"))
    out +=
        printable("map '" + text_of(one, "name") + "': " + text_of(one, "size")
                  + " entries of " + text_of(one, "type"))
        + '\n';
  for (auto& one : rows_of(entity, "timers"))
    out +=
        entity_line("timer '" + text_of(one, "name") + "' at "
                        + utc_text(number_of(one, "due_ms"))
                        + (number_of(one, "period_ms") > 0
                               ? ", every " + text_of(one, "period_ms") + " ms"
                               : ""),
                    one);
  for (auto& one : rows_of(entity, "effects"))
    out += one.contains("job")
               ? show_job(one["job"])
               : entity_line("effect " + text_of(one, "id"), one);
  for (auto& one : rows_of(entity, "parked"))
    out += entity_line("parked " + text_of(one, "number"), one);
  if (number_of(entity, "parked_count") > 0)
    out += printable(text_of(entity, "parked_count") + " parked; attempt "
                     + text_of(entity, "attempts")
                     + " of the first failed: " + text_of(entity, "last_error"))
           + "\nrun them now with --retry, or discard one with --skip NUMBER\n";
  return out + backlog_line(entity) + hold_lines(entity);
}

bool is_absent(session& with, const entity_arguments& args) try {
  auto entity = with.get(args.path("/entity?key="));
  return !entity.value("stored", true) && rows_of(entity, "maps").empty()
         && rows_of(entity, "timers").empty();
} catch (const failure&) { // the erasure reports its own error
  return false;
}

void run_entity_command(session& with, const entity_arguments& args) {
  auto post = [&](const std::string& target, const char* confirmation) {
    with.record(with.post_text(target),
                [&](const json&) { return std::string{confirmation}; });
  };
  if (args.erase)
    post(args.path("/entity/erase?key="),
         is_absent(with, args) ? "nothing was stored under this key; check its "
                                 "spelling\n"
                               : "the state, maps and timers are erased\n");
  else if (args.retry)
    post(args.path("/entity/retry?key="),
         "the parked messages are retried, and so are failed jobs\n");
  else if (auto id = args.commit ? args.commit : args.abort)
    with.record(
        with.post_text(args.path("/entity/resolve?key=")
                       + "&transaction=" + http::percent_encode(*id)
                       + (args.commit ? "&outcome=commit" : "&outcome=abort")),
        show_decision);
  else if (args.skip)
    post(args.path("/entity/skip?key=")
             + "&id=" + http::percent_encode(*args.skip),
         "it is discarded\n");
  else
    with.record(with.get_text(args.path("/entity?key=")), show_entity);
}

} // namespace

void add_entity_commands(CLI::App& app, session& with) {
  auto args = std::make_shared<entity_arguments>();
  auto* list =
      add_command(app, "entities", "Lists the keys of an entity region",
                  "troupectl entities wallet --prefix al");
  list->add_option("REGION", args->region, "The region's name")->required();
  list->add_option("--prefix", args->key, "Only keys that start with this");
  list->add_flag("--parked", args->parked, "Only keys with parked messages");
  list->add_flag(
          "--held", args->held,
          "Only keys with a hold, or with an overdue step that has an undo")
      ->excludes("--parked");
  list->callback([&with, args] { list_entities(with, *args); });

  auto* one =
      add_command(app, "entity",
                  "Shows an entity's state, timers, jobs and parked messages",
                  "troupectl entity wallet alice");
  one->add_option("REGION", args->region, "The region's name")->required();
  one->add_option("KEY", args->key, "The entity's key")->required();
  auto* retry = one->add_flag("--retry", args->retry,
                              "Retry its parked messages and failed jobs now");
  auto* skip =
      one->add_option(
             "--skip", args->skip,
             "Discard a parked message by number, or an effect or job by id")
          ->excludes(retry);
  one->add_flag("--erase", args->erase, "Delete its state, maps and timers")
      ->excludes(retry)
      ->excludes(skip);
  one->add_option("--commit", args->commit,
                  "After a data loss, commit the transaction with this id")
      ->excludes("--retry", "--skip", "--erase");
  one->add_option("--abort", args->abort,
                  "After a data loss, abort the transaction with this id")
      ->excludes("--retry", "--skip", "--erase", "--commit");
  one->callback([&with, args] { run_entity_command(with, *args); });
}

} // namespace troupe::ctl
