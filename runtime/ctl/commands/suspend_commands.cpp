#include <CLI/CLI.hpp>

#include <troupe/runtime/ctl/client/waiting.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

static void add_partition_command(CLI::App& app, session& with,
                                  const std::string& verb, const char* result,
                                  const char* description) {
  auto region = std::make_shared<std::string>();
  auto partition = std::make_shared<std::uint32_t>(0);
  auto* x =
      add_command(app, verb, description, "troupectl " + verb + " counter 3");
  x->add_option("REGION", *region, "The region's name")->required();
  x->add_option("PARTITION", *partition, "The partition's number")->required();
  x->callback([&with, region, partition, verb, result] {
    auto number = std::to_string(*partition);
    auto text = with.post_text("/v1/regions/" + http::percent_encode(*region)
                               + "/partitions/" + number + '/' + verb);
    wait_for_version(with, number_of(with.parse(text), "map_version"));
    with.record(text, [&](const json&) {
      return printable("partition " + number + " of " + *region + " is "
                       + result)
             + '\n';
    });
  });
}

void add_suspend_commands(CLI::App& app, session& with) {
  add_partition_command(app, with, "suspend", "suspended",
                        "Save and stop a partition until it is resumed");
  add_partition_command(
      app, with, "resume", "resumed",
      "Restart a suspended partition, and unblock its messages");
}

} // namespace troupe::ctl
