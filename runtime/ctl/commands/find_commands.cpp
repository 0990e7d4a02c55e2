#include <map>
#include <memory>

#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct page_arguments {
  std::string region;
  std::string index;
  std::vector<std::string> values;
  std::map<std::string, std::string> query;
  bool descending = false;
  std::uint64_t limit = UINT64_MAX;

  CLI::Option* add_parameter(CLI::App& to, const char* option, const char* name,
                             const char* help) {
    return to.add_option_function<std::string>(
        option, [this, name](const std::string& value) { query[name] = value; },
        help);
  }
  void add_common(CLI::App& to) {
    to.add_option("REGION", region, "The region's name")->required();
    to.add_flag("--descending", descending, "Begin with the greatest");
    to.add_option("--limit", limit, "Show at most so many")->check(not_zero);
  }
};

std::string show_values(const json& page) {
  std::string lines;
  for (auto& one : rows_of(page, "entries"))
    lines += printable(one.value("key", "") + ' ' + one["value"].dump()
                       + (one.contains("detail")
                              ? " (" + text_of(one, "detail") + ')'
                              : ""))
             + '\n';
  return lines;
}

void list_values(session& with, page_arguments args, const std::string& path) {
  auto& cursor = args.query["cursor"];
  do {
    auto target =
        "/v1/regions/" + http::percent_encode(args.region) + path
        + "?limit=" + std::to_string(std::min<std::uint64_t>(args.limit, 1000))
        + (args.descending ? "&descending=true" : "");
    for (auto& [name, value] : args.query)
      target +=
          '&' + http::percent_encode(name) + '=' + http::percent_encode(value);
    auto text = with.get_text(target);
    with.record(text, show_values);
    auto page = with.parse(text);
    args.limit -= rows_of(page, "entries").size();
    cursor = text_of(page, "next");
  } while (!cursor.empty() && args.limit > 0);
}

void run_find(session& with, page_arguments args) {
  for (auto& one : args.values)
    if (auto sign = one.find('=');
        sign == one.npos
        || !args.query
                .emplace("where." + one.substr(0, sign), one.substr(sign + 1))
                .second)
      throw failure{exit_code::usage, "cannot use '" + printable(one) + "'",
                    "write FIELD=VALUE, once for each leading field"};
  list_values(with, args, "/find/" + http::percent_encode(args.index));
}

} // namespace

void add_find_commands(CLI::App& app, session& with) {
  auto args = std::make_shared<page_arguments>();
  auto& find = *add_command(
      app, "find", "Lists entities in the order of an index",
      "troupectl find order by_customer customer=alice --descending");
  args->add_common(find);
  find.add_option("INDEX", args->index, "The index's name")->required();
  find.add_option("VALUES", args->values, "FIELD=VALUE for its leading fields");
  args->add_parameter(find, "--at-least", "at_least",
                      "The next field is at least this");
  args->add_parameter(find, "--below", "below",
                      "The next field is less than this");
  args->add_parameter(find, "--prefix", "prefix",
                      "The next field starts with this");
  find.callback([&with, args] { run_find(with, *args); });

  auto& entries =
      *add_command(app, "entries", "Lists the entries of an entity's map",
                   "troupectl entries show opera seats --limit 20");
  args->add_common(entries);
  args->add_parameter(entries, "KEY", "key", "The entity's key")->required();
  args->add_parameter(entries, "MAP", "map", "The map's name")->required();
  args->add_parameter(entries, "--prefix", "prefix",
                      "Only keys that start with this");
  entries.callback([&with, args] { list_values(with, *args, "/entity/map"); });
}

} // namespace troupe::ctl
