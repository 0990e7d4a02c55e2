#include <filesystem>

#include <google/protobuf/util/time_util.h>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/disk/backup_chain.hpp>
#include <troupe/runtime/ctl/disk/backup_files.hpp>
#include <troupe/runtime/ctl/disk/entity_checks.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>

namespace troupe::ctl {

namespace {

struct backup_arguments {
  std::string directory;
  std::optional<std::uint64_t> time_ms;
  std::optional<std::chrono::milliseconds> kept_span;
  bool lists_all = false;
  follow_options follow;
  restore_options restore;
};

void report_backup(session& with, const saved_cut& files,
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

backup_chain existing_chain(const std::string& directory) {
  backup_chain chain{directory};
  if (chain.empty())
    throw failure{exit_code::refused, directory + " holds no backup chain",
                  "troupectl backup follow makes one"};
  return chain;
}

saved_cut open_backup(const backup_arguments& args) {
  auto too_early = [&](const proto::BackupManifest& first) {
    return failure{exit_code::refused, args.directory + " has no cut before "
                                           + exact_utc_text(first.time_ms())};
  };
  if (std::error_code error;
      !std::filesystem::exists(args.directory, error) && !error)
    throw failure{exit_code::refused,
                  "there is no directory " + args.directory};
  backup_chain chain{args.directory};
  if (chain.empty()) {
    auto single = backup_files{args.directory}.open();
    if (args.time_ms && single.manifest.time_ms() > *args.time_ms)
      throw too_early(single.manifest);
    return single;
  }
  auto number = args.time_ms ? chain.find(*args.time_ms) : chain.last();
  if (!number)
    throw too_early(chain.index_of(chain.first()).cut.manifest());
  return chain.open(*number);
}

void require_intact(const saved_cut& files) {
  if (auto flaws = audit_backup(files); !flaws.empty())
    throw failure{exit_code::refused, list_of(flaws), incomplete_copy_hint};
}

void run_verify(session& with, const backup_arguments& args) {
  if (!args.time_ms)
    backup_chain{args.directory}.verify();
  auto files = open_backup(args);
  require_intact(files);
  report_backup(with, files, "intact");
}

void run_restore(session& with, const backup_arguments& args) {
  auto files = open_backup(args);
  auto flaws = audit_backup(files);
  auto notices = restore_backup(with, files, args.restore);
  for (auto& flaw : flaws)
    notices.push_back(flaw + ": " + incomplete_copy_hint);
  report_backup(with, files, "restored", notices);
}

// One row stands for a full cut and its increments, unless all are listed.
void run_list(session& with, const backup_arguments& args) {
  auto chain = existing_chain(args.directory);
  auto rows = json::array();
  auto defect = chain.each_usable([&](const cut_index& one) {
    auto time = exact_utc_text(one.cut.manifest().time_ms());
    bool is_full = one.cut.base() == one.cut.number();
    if (is_full || args.lists_all)
      rows.push_back(
          {{"first", one.cut.number()}, {"from", time}, {"full", is_full}});
    auto& row = rows.back();
    row["last"] = one.cut.number();
    row["until"] = time;
    row["bytes"] = number_of(row, "bytes") + one.file_bytes;
  });
  with.record(json{{"cuts", rows}}.dump(), [&](const json&) {
    table out{{"FIRST", "LAST", "FROM", "UNTIL", "BYTES"}};
    for (auto& row : rows)
      out.add({text_of(row, "first"), text_of(row, "last"),
               text_of(row, "from"), text_of(row, "until"),
               text_of(row, "bytes")});
    return out.text(with.colours());
  });
  if (defect)
    throw failure{exit_code::refused, defect->what,
                  "the cuts that need this file are not listed"};
}

// The span counts from the last cut, so a follower that has stopped loses
// nothing.
void run_prune(session& with, const backup_arguments& args) {
  if (!args.time_ms && !args.kept_span)
    throw failure{exit_code::usage, "prune needs --keep or --before"};
  auto chain = existing_chain(args.directory);
  auto time_ms = args.time_ms.value_or(0);
  if (args.kept_span) {
    time_ms = chain.index_of(chain.last()).cut.manifest().time_ms();
    time_ms -= std::min<std::uint64_t>(time_ms, args.kept_span->count());
  }
  auto first = chain.first();
  bool is_needed = false; // stays true if the time went back later
  chain.each_usable([&](const cut_index& one) {
    is_needed = is_needed || one.cut.manifest().time_ms() > time_ms;
    first = is_needed ? first : one.cut.base();
  });
  auto cuts = first - chain.first();
  auto oldest = chain.open(first);
  if (cuts > 0)
    require_intact(oldest);
  json summary{{"cuts", cuts},
               {"bytes", chain.prune(first)},
               {"from", exact_utc_text(oldest.manifest.time_ms())}};
  with.record(summary.dump(), [&](const json&) {
    return "deleted " + text_of(summary, "cuts") + " cuts with "
           + text_of(summary, "bytes") + " bytes; the chain begins at "
           + text_of(summary, "from") + '\n';
  });
}

CLI::Option* add_time(CLI::App* to, const char* name,
                      std::optional<std::uint64_t>& time_ms, const char* help) {
  using google::protobuf::util::TimeUtil;
  auto parse = [name, &time_ms](const std::string& text) {
    google::protobuf::Timestamp time;
    if (!TimeUtil::FromString(text, &time) || time.seconds() < 0)
      throw CLI::ValidationError{
          name, "it must be a time with a zone, such as 2026-05-17T14:30:00Z "
                "or 2026-05-17T16:30:00+02:00"};
    if (time > TimeUtil::GetCurrentTime() + TimeUtil::HoursToDuration(1))
      throw CLI::ValidationError{name, text + " is in the future"};
    time_ms = TimeUtil::TimestampToMilliseconds(time);
  };
  return to->add_option_function<std::string>(name, parse, help)
      ->type_name("TIME");
}

CLI::Option* add_span(CLI::App* to, const char* name, auto& span,
                      const char* help) {
  CLI::AsNumberWithUnit units{
      std::map<std::string, std::int64_t>{{"ms", 1},
                                          {"s", 1000},
                                          {"m", 60'000},
                                          {"h", 3'600'000},
                                          {"d", 86'400'000}},
      CLI::AsNumberWithUnit::UNIT_REQUIRED};
  return to
      ->add_option_function<std::int64_t>(
          name,
          [&span](std::int64_t ms) { span = std::chrono::milliseconds{ms}; },
          help)
      ->check(
          CLI::Range(std::int64_t{1}, std::int64_t{1} << 42).description(""))
      ->transform(units.description(""))
      ->type_name("DURATION");
}

} // namespace

void add_backup_commands(CLI::App& app, session& with) {
  auto* backup =
      add_command(app, "backup", "Create, follow, verify or restore a backup",
                  "troupectl backup create backups/monday");
  backup->require_subcommand(1);
  auto args = std::make_shared<backup_arguments>();
  auto add = [&](const std::string& verb, const char* description,
                 const char* example,
                 void (*run)(session&, const backup_arguments&)) {
    auto* x = add_command(*backup, verb, description,
                          "troupectl backup " + verb + " backups/" + example);
    x->add_option("DIR", args->directory,
                  "The backup's directory on this machine")
        ->required();
    return x->callback([&with, args, run] { run(with, *args); });
  };
  add("create", "Copy one consistent cut of all durable regions", "monday",
      [](auto& with, auto& args) {
        report_backup(with, create_backup(with, args.directory), "complete");
      });

  auto* x = add("follow", "Add a consistent cut to a chain every few seconds",
                "chain", [](auto& with, auto& args) {
                  follow_cluster(with, args.directory, args.follow);
                });
  add_span(x, "--every", args->follow.interval,
           "The time between two cuts (default: 5s)");
  add_span(x, "--full-every", args->follow.full_interval,
           "The longest time between two full cuts (default: 24h)");
  x->add_flag("--full", args->follow.begins_full, "Begin with a full cut");
  x->add_flag("--once", args->follow.is_once, "Add one cut, and exit");

  x = add("list", "Show the times that a chain can restore", "chain", run_list);
  x->add_flag("--all", args->lists_all, "Show each cut");

  x = add("prune", "Delete the old cuts of a chain", "chain --keep 7d",
          run_prune);
  add_span(x, "--keep", args->kept_span,
           "This span before the last cut stays restorable")
      ->excludes(add_time(x, "--before", args->time_ms,
                          "This time and later ones stay restorable"));

  x = add("verify", "Check a backup's files, without a cluster", "monday",
          run_verify);
  add_time(x, "--at", args->time_ms,
           "Check only the data that a restore to this time needs");

  x = add("restore", "Load a backup into a new, running cluster", "monday",
          run_restore);
  add_time(x, "--at", args->time_ms,
           "Restore the last cut up to this time (default: the last of all)");
  x->add_flag("--hold", args->restore.holds,
              "Pause the entities' timers and effects");
  x->add_flag("--force", args->restore.is_forced,
              "Accept entities with another state type");

  x = add_command(app, "compact", "Remove erased data from the nodes' files",
                  "troupectl compact");
  auto is_forced = std::make_shared<bool>();
  x->add_flag("--force", *is_forced,
              "Also if jobs without a journal may be unfinished");
  x->callback([&with, is_forced] {
    auto jobs = compact_cluster(with, *is_forced);
    auto result =
        jobs.empty() ? json::object() : json{{"unfinished_jobs", jobs}};
    with.record(result.dump(), [&](const json&) -> std::string {
      if (jobs.empty())
        return "erased data is gone from all running nodes\n";
      return "the files are compacted, but unfinished jobs keep their replies, "
             "which may have erased data: "
             + describe_jobs(jobs) + "\ncompact again when they have ended\n";
    });
  });
}

} // namespace troupe::ctl
