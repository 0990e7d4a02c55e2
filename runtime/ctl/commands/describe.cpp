#include <memory>

#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

std::string show_methods(const json& schema, bool colours) {
  table rows{{"MESSAGE", "REPLY", "KIND"}};
  for (auto& one : rows_of(schema, "messages"))
    rows.add({text_of(one, "type"),
              one["reply"].is_null() ? "-" : text_of(one, "reply"),
              one.value("procedure", false)   ? "procedure"
              : one.value("read_only", false) ? "read"
                                              : "write"});
  return rows.text(colours);
}

std::string show_type(const std::string& name, const json& type) {
  if (type.contains("values"))
    return printable("enum " + name + ": " + text_of(type, "values")) + '\n';
  auto fields = rows_of(type, "fields");
  auto out = printable(name) + (fields.empty() ? " (no fields)\n" : "\n");
  for (auto& field : fields)
    out +=
        printable("  " + text_of(field, "name") + ": " + text_of(field, "type")
                  + (field.contains("oneof")
                         ? " (oneof " + text_of(field, "oneof") + ')'
                         : ""))
        + '\n';
  return out;
}

std::string show_schema(const json& schema, bool colours) {
  auto out = printable("region " + text_of(schema, "region"));
  if (text_of(schema, "kind") == "entities")
    out += printable(": entities with the state " + text_of(schema, "state"))
           + "\n\n" + show_methods(schema, colours);
  else if (schema.value("typed", false))
    out += (schema.value("singleton", false)
                ? ": a singleton, which takes no key\n\n"
                : ": typed partition actors\n\n")
           + show_methods(schema, colours);
  else
    out += ": partition actors, which do not declare their messages.\n"
           "The node's program has these types:\n";
  for (auto& one : schema.value("subscriptions", json::array()))
    out += printable("subscription " + text_of(one, "type") + ": welcomed with "
                     + text_of(one, "welcome"))
           + '\n';
  if (schema.contains("publishes"))
    out += printable("publishes " + text_of(schema, "publishes")) + '\n';
  for (auto& one : schema.value("indexes", json::array()))
    out += printable("index " + text_of(one, "name") + ": "
                     + text_of(one, "fields"))
           + '\n';
  out += '\n';
  auto types = schema.value("types", json::object());
  for (auto& type : types.items())
    out += show_type(type.key(), type.value());
  return out;
}

} // namespace

void add_describe(CLI::App& app, session& with) {
  auto region = std::make_shared<std::string>();
  auto* command = add_command(
      app, "describe", "Show a region's message types, fields and replies",
      "troupectl describe wallet");
  command->add_option("REGION", *region, "The region's name")->required();
  command->callback([&with, region] {
    with.record(with.get_text("/v1/regions/" + http::percent_encode(*region)
                              + "/schema"),
                [&](const json& schema) {
                  return show_schema(schema, with.colours());
                });
  });
}

} // namespace troupe::ctl
