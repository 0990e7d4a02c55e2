#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/placement/strategy.hpp>
#include <troupe/cluster/text.hpp>

#include <troupe/runtime/ctl/client/waiting.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/json/message_writer.hpp>
#include <troupe/runtime/http/uri.hpp>
#include <troupe/runtime/management/regions.hpp>

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace troupe::ctl {

namespace {

struct region_options {
  std::string region;
  management::region_change change;
  // These are parsed into the change.
  std::vector<std::string> weights;
  std::vector<std::string> strategy;
  std::optional<std::string> roles;
  std::vector<std::string> wants;
  bool wait = false;
};

std::pair<std::string, std::string> split_pair(const std::string& text,
                                               const char* example) {
  auto equals = text.find('=');
  if (equals == 0 || equals == text.npos)
    throw failure{exit_code::usage, "'" + text + "' is not a pair",
                  std::string("write for example ") + example};
  return {text.substr(0, equals), text.substr(equals + 1)};
}

bool read_number(const std::string& text, std::uint32_t& to) {
  auto* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data(), end, to);
  return error == std::errc() && at == end;
}

auto weights_of(const region_options& options) {
  management::region_change::weight_table out;
  for (auto& one : options.weights) {
    auto [number, text] = split_pair(one, "--weight 3=200");
    std::uint32_t partition = 0, weight = 0;
    if (!read_number(number, partition))
      throw failure{exit_code::usage, "'" + number + "' is not a partition",
                    "write for example --weight 3=200"};
    if (!read_number(text, weight) || weight == 0)
      throw failure{exit_code::usage,
                    "a weight is a whole number from 1 to 1000000, not '" + text
                        + "'",
                    "1 is normal"};
    out[partition] = weight;
  }
  return out;
}

// '': none.
auto wants_of(const std::vector<std::string>& said) {
  std::map<std::string, std::string> out;
  for (auto& one : said) {
    if (one.empty())
      continue;
    if (for_people(one, one.size() + 3) != one)
      throw failure{exit_code::usage, "'" + for_people(one) + "' is not UTF-8",
                    "only a program can ask for it, in region_options::wants"};
    auto [range, label] = split_pair(one, "--want 10-63=gpu=a100");
    if (!out.emplace(range, label).second)
      throw failure{exit_code::usage, "--want names " + range + " twice",
                    "name each partition once"};
  }
  partition_wishes wishes;
  if (auto why = read_wishes(out, wishes))
    throw failure{exit_code::usage, why.detail, why.hint};
  return out;
}

std::string show_region(const json& x) {
  auto settings = x.value("settings", json::object());
  auto names = [&](const char* of) {
    std::string out;
    for (auto& name : x.value(of, json::array()))
      out += (out.empty() ? "" : " ") + name.get<std::string>();
    return out;
  };
  std::string weights;
  for (auto& p : x.value("partitions", json::array()))
    if (p.contains("weight"))
      weights += (weights.empty() ? "" : " ") + text_of(p, "partition") + '='
                 + text_of(p, "weight");
  auto strategy = text_of(settings, "strategy");
  if (auto values = text_of(settings, "strategy_options"); !values.empty())
    strategy += ' ' + values;
  auto line = [](std::string name, std::string text) {
    name.resize(13, ' ');
    return name + (text.empty() ? "-" : printable(text)) + '\n';
  };
  return line("region", text_of(x, "region"))
         + line("version", text_of(x, "version"))
         + line("partitions", text_of(settings, "partitions"))
         + (x.contains("growing")
                ? line("growing to", text_of(x["growing"], "target") + " ("
                                         + text_of(x["growing"], "partitions")
                                         + " serve)")
                : "")
         + (settings.contains("grows_to")
                ? line("growth limit", text_of(settings, "grows_to"))
                : "")
         + line("strategy", strategy)
         + line("roles", text_of(settings, "roles"))
         + line("keep running", text_of(settings, "keep_running"))
         + line("overrun", text_of(settings, "overrun"))
         + line("durability", text_of(settings, "durability"))
         + line("copies min", text_of(settings, "copies_min"))
         + line("wants", text_of(settings, "wants"))
         + line("spill", text_of(settings, "spill")) + line("weights", weights)
         + line("hosts", names("hosts"))
         + (x.contains("other_keys") ? line("other keys", names("other_keys"))
                                     : "");
}

std::string show_trial(const json& x, bool colours) {
  auto change = text_of(x, "change");
  return printable("region " + text_of(x, "region")
                   + " would change: " + (change.empty() ? "nothing" : change))
         + '\n' + show_moves(x, colours);
}

void region(session& with, const region_options& options) {
  auto target = "/v1/regions/" + http::percent_encode(options.region);
  auto body = options.change;
  body.weights = weights_of(options);
  if (!options.strategy.empty()) {
    body.strategy = options.strategy.front();
    for (auto i = options.strategy.begin() + 1; i != options.strategy.end();
         ++i) {
      auto [name, value] = split_pair(*i, "--strategy pinned 0=n1");
      body.strategy_options[name] = value;
    }
  }
  if (options.roles)
    body.roles = names_in(*options.roles);
  if (!options.wants.empty())
    body.wants = wants_of(options.wants);
  if (body.changes_nothing()) {
    if (options.wait)
      wait_for_splits(with, options.region);
    if (body.dry_run || body.force || body.if_version)
      throw failure{exit_code::usage, "no change was requested",
                    "name an option: troupectl region --help lists them"};
    with.record(with.get_text(target), show_region);
    return;
  }
  auto text = with.post_text(target, http::to_line(body),
                             body.dry_run ? effect::none : effect::some);
  if (options.wait) {
    wait_for_version(with, number_of(with.parse(text), "map_version"));
    wait_for_splits(with, options.region);
  }
  with.record(text, [&](const json& x) {
    if (body.dry_run)
      return show_trial(x, with.colours());
    return printable("region " + text_of(x, "region")
                     + " has the requested options, from map version "
                     + text_of(x, "map_version"))
           + '\n';
  });
}

void add_abort_split(CLI::App& app, session& with) {
  auto name = std::make_shared<std::string>();
  auto* x = add_command(app, "abort-split",
                        "Start the current split again, on another node",
                        "troupectl abort-split wallet");
  x->add_option("REGION", *name, "The region's name")->required();
  x->callback([&with, name] {
    with.record(with.post_text("/v1/regions/" + http::percent_encode(*name)
                               + "/abort-split"),
                [&](const json&) {
                  return printable("the split of " + *name + " starts again")
                         + '\n';
                });
  });
}

void add_delete(CLI::App& app, session& with) {
  auto options = std::make_shared<region_options>();
  auto* x = add_command(
      app, "delete-region",
      "Delete a region that no node hosts any more, and all its data",
      "troupectl delete-region counter");
  x->add_option("REGION", options->region, "The region's name")->required();
  x->add_flag("--force", options->change.force,
              "Delete it even if nodes are still listed as its hosts");
  x->callback([&with, options] {
    auto text = with.post_text(
        "/v1/regions/" + http::percent_encode(options->region) + "/delete",
        http::to_line(management::region_deletion{options->change.force}));
    wait_for_version(with, number_of(with.parse(text), "map_version"));
    with.record(text, [](const json& answer) {
      return printable("region " + text_of(answer, "region") + " is deleted")
             + '\n';
    });
  });
}

} // namespace

void add_region_commands(CLI::App& app, session& with) {
  auto options = std::make_shared<region_options>();
  auto* x = add_command(app, "region", "Show or change a region's options",
                        "troupectl region counter --weight 3=200");
  x->add_option("REGION", options->region, "The region's name")->required();
  x->add_option("--partitions", options->change.partitions,
                "Partition count. Entities are split while they serve. Keys of "
                "partition actors are remapped without their state, which "
                "requires --force")
      ->check(CLI::Range(1u, partitions_max));
  x->add_option("--weight", options->weights,
                "PARTITION=WEIGHT (default weight: 1); repeatable")
      ->expected(1)
      ->take_all();
  x->add_option("--strategy", options->strategy,
                "Placement strategy, followed by NAME=VALUE options: "
                    + list_of(strategy_names()) + ", or a custom strategy")
      ->check([](auto& word) { return word.empty() ? "it is empty" : ""; })
      ->expected(1, 1000);
  x->add_option("--roles", options->roles,
                "ROLE,... required to host the region; '' allows every node");
  x->add_option("--keep-running", options->change.keep_running,
                "Keep partitions running on a node that is cut off; a "
                "partition may then have two owners")
      ->transform(CLI::IsMember({"on", "off"}));
  x->add_option("--overrun", options->change.overrun,
                "Policy for a handler that does not return")
      ->check(CLI::IsMember({"wait", "fence", "exit"}));
  x->add_option(
       "--want", options->wants,
       "PARTITIONS=NAME=VALUE: affinity for a node label, such as "
       "10-63=gpu=a100; repeatable. Replaces all affinities; '' removes them")
      ->expected(1)
      ->take_all();
  x->add_option("--spill", options->change.spill,
                "Time a partition waits for a matching node before it runs "
                "elsewhere, such as 60s, or never")
      ->check([](const std::string& text) {
        return read_spill(text) ? ""
                                : "it must be a duration such as 60s, or never";
      });
  x->add_option("--copies-min", options->change.copies_min,
                "Minimum number of replicas that store an event before it is "
                "acknowledged")
      ->check(CLI::Range(1u, region_settings::copies));
  x->add_option("--grows-to", options->change.grows_to,
                "Entities split by themselves up to this many partitions; 0: "
                "only on command")
      ->check(CLI::Range(0u, partitions_max));
  x->add_option("--if-version", options->change.if_version,
                "Apply only if the region still has this version")
      ->check(not_zero);
  x->add_flag("--force", options->change.force,
              "Change the partition count even if state may be lost");
  x->add_flag("--dry-run", options->change.dry_run,
              "Show the changes and moves without applying them");
  x->add_flag("--wait", options->wait, "Wait until all splits have finished")
      ->excludes("--dry-run");
  x->callback([&with, options] { region(with, *options); });
  add_abort_split(app, with);
  add_delete(app, with);
}

} // namespace troupe::ctl
