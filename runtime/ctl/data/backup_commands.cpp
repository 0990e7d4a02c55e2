#include <google/protobuf/util/time_util.h>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/backup/backup_folder.hpp>
#include <troupe/runtime/ctl/backup/timeline.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/disk/entity_checks.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>
#include <troupe/runtime/ctl/output/warn.hpp>

namespace troupe::ctl {

namespace {

struct backup_arguments {
  std::string location;
  store_options store;
  cut_choice choice;
  std::optional<std::chrono::milliseconds> kept_span;
  bool lists_all = false;
  bool accepts_earlier = false;
  bool accepts_incomplete = false;
  follow_options follow;
  restore_options restore;
};

store_ptr store_of(session& with, const backup_arguments& args) {
  auto options = args.store;
  options.patience = with.wait_timeout();
  if (!options.kms_key.empty() && options.encryption.empty())
    options.encryption = "aws:kms";
  if (args.location.starts_with("s3://"))
    return open_s3_store(args.location, options);
  if (args.location.contains("://") || !options.encryption.empty())
    throw failure{
        exit_code::usage,
        "object storage and its encryption need a location s3://BUCKET/PREFIX"};
  return open_local_store(args.location);
}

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

chosen_cut open_checked(const backup_folder& folder, const cut_choice& choice,
                        const std::function<void(const saved_cut&)>& check) {
  std::optional<chosen_cut> cut;
  try {
    check(cut.emplace(folder.open(choice)).files);
    return std::move(*cut);
  } catch (failure& error) {
    if (!folder.chains().empty() && error.hint == bad_file_hint)
      error.hint = "copy that file again, or choose another cut with --at; "
                   "troupectl backup verify shows how far the chain reaches";
    throw;
  }
}

// Reads every byte of the cluster's chains, and says what they can restore.
std::vector<std::string> verify_chains(const cluster_chains& own) {
  std::vector<std::string> reaches;
  std::optional<failure> defect;
  for (auto* chain : own.chains()) {
    std::vector<std::size_t> usable;
    auto found = chain->each_usable(backup_chain::depth::data,
                                    [&](auto at) { usable.push_back(at); });
    defect = defect ? defect : found;
    if (!usable.empty())
      reaches.push_back(
          "the chain of cluster " + chain->cluster + " reaches from "
          + exact_utc_text(chain->cuts[usable.front()].time_ms) + " to "
          + exact_utc_text(chain->cuts[usable.back()].time_ms));
  }
  if (defect && !reaches.empty())
    defect->hint = "without the cuts that need this file, " + list_of(reaches)
                   + "; see troupectl backup list";
  if (defect)
    throw failure{*defect};
  return reaches;
}

void run_verify(session& with, const backup_arguments& args) {
  backup_folder folder{store_of(with, args)};
  auto choice = args.choice;
  bool is_whole =
      !choice.time_ms && choice.file.empty() && !folder.chains().empty();
  for (auto& cluster : is_whole ? folder.clusters(choice.cluster)
                                : std::vector{choice.cluster}) {
    choice.cluster = cluster;
    auto notices = is_whole ? verify_chains(folder.chains_of(cluster))
                            : std::vector<std::string>{};
    auto cut = open_checked(folder, choice, require_intact);
    notices.insert(notices.end(), cut.notices.begin(), cut.notices.end());
    if (!cut.shortfall.empty())
      notices.push_back("warning: " + cut.shortfall);
    if (auto strays = folder.strays(); !strays.empty())
      notices.push_back(std::to_string(strays.size()) + " files such as "
                        + strays[0]
                        + " have no name of a cut, and are ignored");
    report_backup(with, cut.files, "intact", notices);
  }
}

void run_restore(session& with, const backup_arguments& args) {
  std::vector<std::string> flaws;
  auto cut = open_checked(backup_folder{store_of(with, args)}, args.choice,
                          [&](auto& files) { flaws = audit_backup(files); });
  if (!cut.shortfall.empty() && !args.accepts_earlier)
    throw failure{exit_code::refused, cut.shortfall,
                  "nothing was loaded; to restore that earlier cut, add "
                  "--accept-earlier"};
  if (!flaws.empty() && !args.accepts_incomplete)
    throw failure{exit_code::refused,
                  list_of(flaws) + ": " + incomplete_copy_hint,
                  "nothing was loaded; to restore what the backup has, add "
                  "--accept-incomplete"};
  auto& notices = cut.notices;
  if (!cut.shortfall.empty())
    notices.push_back(cut.shortfall);
  for (auto& notice : notices)
    with.progress(printable(notice));
  auto result = restore_backup(with, cut.files, args.restore);
  notices.append_range(result.notices);
  for (auto& flaw : flaws)
    notices.push_back(flaw + ": " + incomplete_copy_hint);
  report_backup(with, cut.files, "restored", notices);
  if (!result.omissions.empty())
    throw failure{exit_code::refused, list_of(result.omissions),
                  "the data is restored; set those options with troupectl "
                  "region"};
}

// A row stands for cuts between which any time can be restored, unless all are
// listed.
std::optional<failure> add_rows(const backup_folder& folder,
                                const backup_chain& chain,
                                const timeline& times, bool lists_all,
                                json& rows) {
  std::optional<std::size_t> previous;
  auto how = chain.store->is_remote() ? backup_chain::depth::names
                                      : backup_chain::depth::indexes;
  return chain.each_usable(how, [&](std::size_t at) {
    auto& cut = chain.cuts[at];
    auto time = exact_utc_text(cut.time_ms);
    bool has_gap = previous
                   && (cut.follows_gap || cut.follows_jump()
                       || chain.cuts[*previous].number + 1 != cut.number
                       || times.is_dated(at) != times.is_dated(*previous));
    if (cut.is_full || has_gap || lists_all)
      rows.push_back({{"first", cut.number},
                      {"from", time},
                      {"full", cut.is_full},
                      {"cluster", chain.cluster},
                      {"after_gap", has_gap},
                      {"false_time", !times.is_dated(at)}});
    auto& row = rows.back();
    row["last"] = cut.number;
    row["until"] = time;
    row["file"] = cut.file();
    row["bytes"] = number_of(row, "bytes") + chain.sizes[at];
    if (auto& archive = folder.archive_of(cut.file()); !archive.empty())
      row["archived"] = archive;
    previous = at;
  });
}

void run_list(session& with, const backup_arguments& args) {
  backup_folder folder{store_of(with, args)};
  auto rows = json::array();
  std::optional<failure> defect;
  for (auto& cluster : folder.clusters(args.choice.cluster))
    for (auto own = folder.chains_of(cluster); auto* chain : own.chains())
      if (auto found = add_rows(folder, *chain, own.times_of(*chain),
                                args.lists_all, rows);
          !defect)
        defect = found;
  with.record(json{{"cuts", rows}}.dump(), [&](const json&) {
    table out{{"FIRST", "LAST", "FROM", "UNTIL", "BYTES", "CLUSTER", "NOTE",
               "LAST FILE"}};
    for (auto& row : rows)
      out.add({text_of(row, "first"), text_of(row, "last"),
               text_of(row, "from"), text_of(row, "until"),
               text_of(row, "bytes"), text_of(row, "cluster"),
               row.contains("archived")
                   ? "archived in " + text_of(row, "archived")
               : row.value("false_time", false) ? "false time"
               : row.value("after_gap", false)  ? "after a gap"
                                                : "-",
               text_of(row, "file")});
    return out.text(with.colours());
  });
  if (std::ranges::any_of(rows, [](auto& x) { return x.contains("archived"); }))
    warn("before a restore can read archived files, get each back with aws "
         "s3api restore-object");
  if (defect)
    throw failure{exit_code::refused, defect->what,
                  "the cuts that need this file are not listed"};
}

void run_prune(session& with, const backup_arguments& args) {
  if (!args.choice.time_ms && !args.kept_span)
    throw failure{exit_code::usage, "prune needs --keep or --before"};
  backup_folder folder{store_of(with, args)};
  auto own = folder.chains_of(args.choice.cluster);
  auto done =
      prune_before(own, args.kept_span ? own.time_before_latest(*args.kept_span)
                                       : *args.choice.time_ms);
  if (done.are_kept)
    warn(kept_versions_text);
  json summary{{"cuts", done.cuts},
               {"bytes", done.bytes},
               {"from", exact_utc_text(done.from_ms)}};
  with.record(summary.dump(), [&](const json&) {
    return "deleted " + text_of(summary, "cuts") + " cuts with "
           + text_of(summary, "bytes") + " bytes; the chain begins at "
           + text_of(summary, "from") + '\n';
  });
}

void add_encryption(CLI::App* to, store_options& options) {
  to->add_option("--sse", options.encryption,
                 "The server-side encryption of new files in object storage")
      ->check(CLI::IsMember({"AES256", "aws:kms", "aws:kms:dsse"}));
  to->add_option("--sse-kms-key", options.kms_key, "The KMS key for it");
}

void add_cluster(CLI::App* to, cut_choice& choice) {
  to->add_option("--cluster", choice.cluster,
                 "Only the chains of the cluster with this id");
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

void report_compaction(session& with, const kept_copies& kept) {
  auto result = json::object();
  std::string lines;
  auto add = [&](const region_counts& counts, const char* field,
                 const char* text) {
    if (counts.empty())
      return;
    result[field] = counts;
    lines += std::string{"  "} + text + ": " + describe_counts(counts) + '\n';
  };
  add(kept.jobs, "unfinished_jobs", "the journals of unfinished jobs");
  add(kept.steps, "unfinished_steps", "the steps of unfinished transactions");
  add(kept.replies, "unchecked_replies",
      "replies of transactions whose entities could not be checked");
  with.record(result.dump(), [&](const json&) -> std::string {
    if (lines.empty())
      return "erased data is gone from all members\n";
    return "the files are compacted, but these were kept, and may have erased "
           "data:\n"
           + lines + "compact again when they have ended or expired\n";
  });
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
    x->add_option("DIR", args->location, "A directory, or s3://BUCKET/PREFIX")
        ->required();
    return x->callback([&with, args, run] { run(with, *args); });
  };
  auto* x = add("create", "Copy one consistent cut of all durable regions",
                "monday", [](auto& with, auto& args) {
                  report_backup(with, create_backup(with, store_of(with, args)),
                                "complete");
                });

  add_encryption(x, args->store);
  x = add("follow", "Add a consistent cut to a chain every few seconds",
          "chain", [](auto& with, auto& args) {
            follow_cluster(with, store_of(with, args), args.follow);
          });
  add_span(x, "--every", args->follow.interval,
           "The time between two cuts (default: 5s)");
  add_span(x, "--full-every", args->follow.full_interval,
           "The longest time between two full cuts (default: 24h)");
  x->add_flag("--full", args->follow.begins_full, "Begin with a full cut");
  x->add_flag("--once", args->follow.is_once, "Add one cut, and exit");
  add_span(x, "--keep", args->follow.kept_span,
           "Prune this cluster's cuts that this span does not need");
  add_encryption(x, args->store);

  x = add("list", "Show the times that a chain can restore", "chain", run_list);
  x->add_flag("--all", args->lists_all, "Show each cut");
  add_cluster(x, args->choice);

  x = add("prune", "Delete the old cuts of a chain", "chain --keep 7d",
          run_prune);
  add_span(x, "--keep", args->kept_span,
           "This span before the last cut stays restorable")
      ->excludes(add_time(x, "--before", args->choice.time_ms,
                          "This time and later ones stay restorable"));

  add_cluster(x, args->choice);
  x = add("verify", "Check a backup's files, without a cluster", "monday",
          run_verify);
  add_time(x, "--at", args->choice.time_ms,
           "Check only the data that a restore to this time needs")
      ->excludes(x->add_option("--cut", args->choice.file,
                               "The cut in this file of a chain"));
  add_cluster(x, args->choice);

  x = add("restore", "Load a backup into a new, running cluster", "monday",
          run_restore);
  add_time(x, "--at", args->choice.time_ms,
           "Restore the last cut up to this time (default: the last of all)")
      ->excludes(x->add_option("--cut", args->choice.file,
                               "The cut in this file of a chain"));
  add_cluster(x, args->choice);
  x->add_flag("--accept-earlier", args->accepts_earlier,
              "Also if the last cut is well before that time");
  x->add_flag("--accept-incomplete", args->accepts_incomplete,
              "Also if the backup lacks some of its records");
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
    report_compaction(with, compact_cluster(with, *is_forced));
  });
}

} // namespace troupe::ctl
