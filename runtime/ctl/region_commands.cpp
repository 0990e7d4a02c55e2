#include <troupe/runtime/ctl/commands.hpp>

#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/placement/strategy.hpp>
#include <troupe/cluster/text.hpp>

#include <troupe/runtime/ctl/failure.hpp>
#include <troupe/runtime/ctl/table.hpp>
#include <troupe/runtime/ctl/waiting.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace troupe::ctl {

namespace {

struct region_options {
  std::string region;
  std::optional<std::uint32_t> partitions;
  std::vector<std::string> weights;
  std::vector<std::string> strategy;
  std::optional<std::string> roles;
  std::optional<bool> keep_running;
  std::string overrun;
  std::vector<std::string> wants;
  std::string spill;
  std::uint32_t copies_min = 0;
  std::optional<std::uint32_t> grows_to;
  std::optional<std::uint64_t> if_version;
  bool wait = false;
  bool force = false;
  bool dry_run = false;
};

std::pair<std::string, std::string> split_pair(const std::string& text,
                                               const char* example) {
  auto equals = text.find('=');
  if (equals == 0 || equals == text.npos)
    throw failure{exit_code::usage, "'" + text + "' is not a pair",
                  std::string("write for example ") + example};
  return {text.substr(0, equals), text.substr(equals + 1)};
}

json weights_of(const region_options& options) {
  json out = json::object();
  for (auto& one : options.weights) {
    auto [partition, text] = split_pair(one, "--weight 3=200");
    std::uint32_t weight = 0;
    auto* end = text.data() + text.size();
    auto [at, error] = std::from_chars(text.data(), end, weight);
    if (error != std::errc() || at != end || weight == 0)
      throw failure{exit_code::usage,
                    "a weight is a whole number from 1 to 1000000, not '" + text
                        + "'",
                    "1 is normal"};
    out[partition] = weight;
  }
  return out;
}

// '': none.
json wants_of(const std::vector<std::string>& said) {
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
                ? line("growing to", text_of(x["growing"], "target"))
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
  json body;
  if (options.partitions)
    body["partitions"] = *options.partitions;
  if (!options.weights.empty())
    body["weights"] = weights_of(options);
  if (!options.strategy.empty()) {
    body["strategy"] = options.strategy.front();
    for (auto i = options.strategy.begin() + 1; i != options.strategy.end();
         ++i) {
      auto [name, value] = split_pair(*i, "--strategy pinned 0=n1");
      body["strategy_options"][name] = value;
    }
  }
  if (options.roles)
    body["roles"] = names_in(*options.roles);
  if (options.keep_running)
    body["keep_running"] = *options.keep_running;
  if (!options.overrun.empty())
    body["overrun"] = options.overrun;
  if (!options.wants.empty())
    body["wants"] = wants_of(options.wants);
  if (!options.spill.empty())
    body["spill"] = options.spill;
  if (options.copies_min != 0)
    body["copies_min"] = options.copies_min;
  if (options.grows_to)
    body["grows_to"] = *options.grows_to;
  if (body.is_null()) {
    if (options.wait)
      wait_for_splits(with, options.region);
    if (options.dry_run || options.force || options.if_version)
      throw failure{exit_code::usage, "no change was requested",
                    "name an option: troupectl region --help lists them"};
    with.record(with.get_text(target), show_region);
    return;
  }
  if (options.if_version)
    body["if_version"] = *options.if_version;
  if (options.force)
    body["force"] = true;
  if (options.dry_run)
    body["dry_run"] = true;
  auto text = with.post_text(
      target, body.dump(-1, ' ', false, json::error_handler_t::replace),
      options.dry_run ? effect::none : effect::some);
  if (options.wait) {
    wait_for_version(with, number_of(with.parse(text), "map_version"));
    wait_for_splits(with, options.region);
  }
  with.record(text, [&](const json& x) {
    if (options.dry_run)
      return show_trial(x, with.colours());
    return printable("region " + text_of(x, "region")
                     + " has the requested options, from map version "
                     + text_of(x, "map_version"))
           + '\n';
  });
}

void add_delete(CLI::App& app, session& with) {
  auto options = std::make_shared<region_options>();
  auto* x = add_command(
      app, "delete-region",
      "Delete a region that no node hosts any more, and all its data",
      "troupectl delete-region counter");
  x->add_option("REGION", options->region, "The region's name")->required();
  x->add_flag("--force", options->force,
              "Delete it even if nodes are still listed as its hosts");
  x->callback([&with, options] {
    auto text = with.post_text(
        "/v1/regions/" + http::percent_encode(options->region) + "/delete",
        json{{"force", options->force}}.dump());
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
  x->add_option("--partitions", options->partitions,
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
      ->expected(1, 1000);
  x->add_option("--roles", options->roles,
                "ROLE,... required to host the region; '' allows every node");
  x->add_option("--keep-running", options->keep_running,
                "Keep partitions running on a node that is cut off; a "
                "partition may then have two owners")
      ->transform(CLI::IsMember({"on", "off"}));
  x->add_option("--overrun", options->overrun,
                "Policy for a handler that does not return")
      ->check(CLI::IsMember({"wait", "fence", "exit"}));
  x->add_option(
       "--want", options->wants,
       "PARTITIONS=NAME=VALUE: affinity for a node label, such as "
       "10-63=gpu=a100; repeatable. Replaces all affinities; '' removes them")
      ->expected(1)
      ->take_all();
  x->add_option("--spill", options->spill,
                "Time a partition waits for a matching node before it runs "
                "elsewhere, such as 60s, or never")
      ->check([](const std::string& text) {
        return read_spill(text) ? ""
                                : "it must be a duration such as 60s, or never";
      });
  x->add_option("--copies-min", options->copies_min,
                "Minimum number of replicas that store an event before it is "
                "acknowledged")
      ->check(CLI::Range(1u, region_settings::copies));
  x->add_option("--grows-to", options->grows_to,
                "Entities split by themselves up to this many partitions; 0: "
                "only on command")
      ->check(CLI::Range(0u, partitions_max));
  x->add_option("--if-version", options->if_version,
                "Apply only if the region still has this version")
      ->check(not_zero);
  x->add_flag("--force", options->force,
              "Change the partition count even if state may be lost");
  x->add_flag("--dry-run", options->dry_run,
              "Show the changes and moves without applying them");
  x->add_flag("--wait", options->wait, "Wait until all splits have finished")
      ->excludes("--dry-run");
  x->callback([&with, options] { region(with, *options); });
  add_delete(app, with);
}

} // namespace troupe::ctl
