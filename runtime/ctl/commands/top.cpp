#include <troupe/runtime/ctl/commands/commands.hpp>

#include <cmath>
#include <memory>

#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct top_options {
  std::string region;
  std::uint32_t limit = 10;
};

std::string rounded(const json& row, const char* name, double factor) {
  return std::to_string(std::llround(row.value(name, 0.0) * factor));
}

std::string show_load_rows(const json& rows, std::vector<const char*> names,
                           std::vector<std::string> headings, bool colours) {
  if (rows.empty())
    return {};
  bool has_bytes = rows.front().contains("stored_bytes");
  headings.insert(headings.end(), {"CALLS/S", "BUSY %"});
  if (has_bytes)
    headings.emplace_back("KIB");
  table out{std::move(headings)};
  for (auto& row : rows) {
    std::vector<std::string> cells(names.size());
    std::ranges::transform(names, cells.begin(),
                           [&](auto* name) { return text_of(row, name); });
    cells.push_back(rounded(row, "calls_per_second", 1));
    cells.push_back(rounded(row, "busy", 100));
    if (has_bytes)
      cells.push_back(rounded(row, "stored_bytes", 1.0 / 1024));
    out.add(std::move(cells));
  }
  return out.text(colours);
}

std::string show_troubles(const json& rows, bool colours) {
  if (rows.empty())
    return {};
  table out{{"REGION", "KEY", "PARTITION", "NODE", "TROUBLE", "MESSAGES",
             "WAITED S"}};
  for (auto& row : rows)
    out.add({text_of(row, "region"), text_of(row, "key"),
             text_of(row, "partition"), text_of(row, "node"),
             text_of(row, "trouble"), text_of(row, "messages"),
             rounded(row, "waited_ms", 0.001)});
  return out.text(colours);
}

std::string show_load(const json& load, bool colours) {
  auto text =
      show_load_rows(rows_of(load, "nodes"), {"node"}, {"NODE"}, colours);
  for (auto& more :
       {show_load_rows(rows_of(load, "partitions"),
                       {"region", "partition", "node"},
                       {"REGION", "PARTITION", "NODE"}, colours),
        show_load_rows(rows_of(load, "keys"),
                       {"region", "key", "partition", "node"},
                       {"REGION", "KEY", "PARTITION", "NODE"}, colours),
        show_troubles(rows_of(load, "troubles"), colours)})
    text += more.empty() ? "" : '\n' + more;
  return text;
}

} // namespace

void add_top(CLI::App& app, session& with) {
  auto options = std::make_shared<top_options>();
  auto* x = add_command(app, "top",
                        "Show the measured load of nodes, partitions and keys",
                        "troupectl top --region counter");
  x->add_option("--region", options->region,
                "List only this region's partitions and keys");
  x->add_option("--limit", options->limit,
                "The number of partitions and of keys (default: 10)")
      ->check(CLI::Range(1, 10000));
  x->callback([&with, options] {
    auto target = "/v1/load?limit=" + std::to_string(options->limit);
    if (!options->region.empty())
      target += "&region=" + http::percent_encode(options->region);
    with.record(with.get_text(target), [&](const json& load) {
      return show_load(load, with.colours());
    });
  });
}

} // namespace troupe::ctl
