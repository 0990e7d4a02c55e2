#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/disk/entity_checks.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>

namespace troupe::ctl {

static void report_backup(session& with, const backup_files& files,
                          const std::string& result,
                          const std::vector<std::string>& notices = {}) {
  json summary{{"time", utc_text(files.manifest.time_ms())},
               {"partitions", files.partitions()},
               {"bytes", files.bytes()},
               {"notices", notices}};
  with.record(summary.dump(), [&](const json&) {
    auto text = "the backup of " + text_of(summary, "time") + " is " + result
                + ": " + text_of(summary, "partitions") + " partitions, "
                + text_of(summary, "bytes") + " bytes\n";
    for (auto& notice : notices)
      text += printable(notice) + '\n';
    return text;
  });
}

void add_backup_commands(CLI::App& app, session& with) {
  auto* backup =
      add_command(app, "backup", "Create, verify or restore a backup",
                  "troupectl backup create backups/monday");
  backup->require_subcommand(1);
  auto add = [&](const std::string& verb, const char* description, auto run) {
    auto directory = std::make_shared<std::string>();
    auto* x = add_command(*backup, verb, description,
                          "troupectl backup " + verb + " backups/monday");
    x->add_option("DIR", *directory, "The backup's directory on this machine")
        ->required();
    x->callback([directory, run] { run(*directory); });
  };
  add("create", "Copy one consistent cut of all durable regions",
      [&with](auto& directory) {
        report_backup(with, create_backup(with, directory), "complete");
      });
  add("verify", "Check a backup's files, without a cluster",
      [&with](auto& directory) {
        auto files = backup_files::verify(directory);
        if (auto flaws = audit_backup(files); !flaws.empty())
          throw failure{exit_code::refused, list_of(flaws),
                        incomplete_copy_hint};
        report_backup(with, files, "intact");
      });
  add("restore", "Load a backup into a new, running cluster",
      [&with](auto& directory) {
        auto files = backup_files::verify(directory);
        auto notices = restore_backup(with, files);
        for (auto& flaw : audit_backup(files))
          notices.push_back(flaw + ": " + incomplete_copy_hint);
        report_backup(with, files, "restored", notices);
      });
  add_command(app, "compact", "Remove erased data from the nodes' files",
              "troupectl compact")
      ->callback([&with] {
        compact_cluster(with);
        with.record("{}", [](const json&) {
          return "erased data is gone from all running nodes\n";
        });
      });
}

} // namespace troupe::ctl
