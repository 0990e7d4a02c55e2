#include <cstring>
#include <deque>
#include <iostream>
#include <random>
#include <set>
#include <thread>

#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/record_input.hpp>
#include <troupe/runtime/ctl/data/throttled_progress.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/json/record_lines.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct import_arguments {
  std::string region;
  std::string file;
  std::uint64_t from_line = 1;
  bool is_dry = false;
};

/// Sends lines in batches. A batch can be repeated, because records overwrite.
class importer {
public:
  importer(session& with, const import_arguments& args, bool has_timers)
      : with_(with), args_(args), has_timers_(has_timers) {}

  void add(std::string_view line) {
    if (filled_lines_ >= 2000
        || batch_.size() + line.size() >= request_bytes_max)
      send();
    (batch_ += line) += '\n';
    ++lines_;
    filled_lines_ += !line.empty();
  }

  void send() {
    auto deadline = client::clock::now() + with_.wait_timeout();
    // The first request also checks the region.
    bool is_needed = filled_lines_ > 0 || (first_line_ == 1 && !has_timers_);
    while (is_needed && !try_to_send(deadline))
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    first_line_ += std::exchange(lines_, 0);
    batch_.clear();
    if (std::exchange(filled_lines_, 0) > 0)
      progress_.show(std::string{args_.is_dry ? "checked" : "imported"}
                     + (has_timers_ ? " timers" : "") + " up to line "
                     + std::to_string(first_line_ - 1));
  }

  std::uint64_t records = 0;

private:
  bool try_to_send(client::clock::time_point deadline) try {
    auto reply = with_.node().post(
        "/v1/regions/" + http::percent_encode(args_.region)
            + "/import?first_line=" + std::to_string(first_line_)
            + (args_.is_dry ? "&dry_run=true" : ""),
        batch_, std::chrono::seconds{35},
        args_.is_dry ? effect::none : effect::some);
    records += number_of(with_.parse(reply), "records");
    return true;
  } catch (failure& error) {
    if (!error.json.empty()
        && text_of(with_.parse(error.json), "error") == "overloaded"
        && client::clock::now() < deadline)
      return false;
    error.hint = "remove the cause, then run the import again";
    if (first_line_ > 1 && !has_timers_ && !args_.is_dry)
      error.hint += "; --from-line " + std::to_string(first_line_)
                    + " skips the lines that are stored";
    throw;
  }

  session& with_;
  const import_arguments& args_;
  throttled_progress progress_{with_};
  bool has_timers_;
  std::uint64_t first_line_ = 1;
  std::uint64_t lines_ = 0;
  std::uint64_t filled_lines_ = 0;
  std::string batch_;
};

/// Holds lines in a temporary file.
class line_spool {
public:
  void add(std::string_view line) {
    check(file_
          && std::fprintf(file_.get(), "%.*s\n", static_cast<int>(line.size()),
                          line.data())
                 > 0);
  }
  void replay(importer& to) {
    std::string buffer((8u << 20) + 1, '\0');
    check(file_ && std::fseek(file_.get(), 0, SEEK_SET) == 0);
    while (std::fgets(buffer.data(), static_cast<int>(buffer.size() + 1),
                      file_.get()))
      to.add({buffer.data(), std::strlen(buffer.data()) - 1});
    check(std::ferror(file_.get()) == 0);
  }

private:
  static void check(bool has_worked) {
    if (!has_worked)
      throw failure{exit_code::refused,
                    std::string{"cannot use a temporary file: "}
                        + std::strerror(errno)};
  }

  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{std::tmpfile(),
                                                        std::fclose};
};

/// Finds valid records that were probably not meant. It takes 16 bytes for
/// each.
class import_doubts {
public:
  void add(std::uint64_t line, const http::record_subject& subject) {
    identities_.emplace_back(
        hash_of(subject.key) ^ 3 * hash_of('/' + subject.part), line);
    if (subject.key.empty())
      empty_keys_.add(line);
    if (subject.due_ms && *subject.due_ms <= now_ms_)
      due_timers_.add(line);
  }

  std::vector<std::string> warnings() {
    lines repeated;
    std::ranges::sort(identities_);
    for (std::size_t i = 1; i < identities_.size(); ++i)
      if (identities_[i].first == identities_[i - 1].first)
        repeated.add(identities_[i].second);
    std::vector<std::string> out;
    auto warn = [&](const lines& some, const char* what) {
      if (some.count > 0)
        out.push_back(what + (" (" + std::to_string(some.count))
                      + " in all, the first in line "
                      + std::to_string(some.first) + ')');
    };
    warn(repeated, "records repeat an earlier key, and replace its record");
    warn(empty_keys_, "records have an empty key");
    warn(due_timers_, "timers are already due, and fire at once; due_ms counts "
                      "milliseconds since 1970");
    return out;
  }

private:
  struct lines {
    std::uint64_t count = 0;
    std::uint64_t first = UINT64_MAX;

    void add(std::uint64_t line) {
      ++count;
      first = std::min(first, line);
    }
  };

  const std::int64_t now_ms_ =
      std::chrono::system_clock::now().time_since_epoch()
      / std::chrono::milliseconds{1};
  std::deque<std::pair<std::uint64_t, std::uint64_t>> identities_; // with lines
  lines empty_keys_;
  lines due_timers_;
};

// Such as the head of a CSV file. The node explains JSON inside a string.
void check_first_line(const import_arguments& args, std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t\r"), line.size()));
  if (!line.empty() && !line.starts_with('{') && !line.starts_with("\"{"))
    throw failure{
        exit_code::usage, "line 1 of " + args.file + " is not a JSON object",
        R"(convert a CSV file or other text to one object per line, such as {"key": "alice", "state": {"cents": 500}})"};
}

// Timers come last. One that is overdue fires at once, and a later record would
// overwrite its results. Blank lines keep the line numbers in both passes.
void import_region(session& with, const import_arguments& args,
                   record_input& in) {
  with.node().set_idempotency_key(std::to_string(std::random_device{}()));
  importer to{with, args, false}, timers{with, args, true};
  line_spool spool;
  import_doubts doubts;
  std::set<std::string> unfinished; // objects in pieces
  for (std::string line; in.next(line);) {
    if (in.number() == 1 && args.from_line == 1)
      check_first_line(args, line);
    auto subject = http::subject_of(line);
    if (subject)
      doubts.add(in.number(), *subject);
    if (subject && subject->continues == true)
      unfinished.insert(subject->key);
    else if (subject && (subject->continues || subject->part.empty()))
      unfinished.erase(subject->key);
    bool is_timer = subject && subject->due_ms;
    spool.add(is_timer ? std::string_view{line} : "");
    to.add(is_timer || in.number() < args.from_line ? ""
                                                    : std::string_view{line});
  }
  to.send();
  auto warnings = doubts.warnings();
  for (auto& one : warnings)
    std::cerr << "warning: " << one << '\n';
  spool.replay(timers);
  timers.send();
  if (!unfinished.empty())
    throw failure{exit_code::usage,
                  args.file + " lacks the last pieces of the key '"
                      + for_people(*unfinished.begin(), 200)
                      + "', which is unchanged",
                  "all complete records are valid; export that entity again"};
  json result{{"records", to.records + timers.records}};
  if (!warnings.empty())
    result["warnings"] = warnings;
  with.record(result.dump(), [&](const json&) {
    return (args.is_dry ? "would import " : "imported ")
           + text_of(result, "records") + " records\n";
  });
}

} // namespace

void add_import_command(CLI::App& app, session& with) {
  auto args = std::make_shared<import_arguments>();
  auto* in = add_command(app, "import", "Store JSON Lines in an entity region",
                         "troupectl import wallet wallets.jsonl");
  in->add_option("REGION", args->region, "The region's name")->required();
  in->add_option("FILE", args->file,
                 "JSON Lines or a JSON array, optionally with gzip; - for "
                 "standard input")
      ->required();
  in->add_option("--from-line", args->from_line,
                 "Skip the states and map entries before this line")
      ->check(not_zero);
  in->add_flag("--dry-run", args->is_dry, "Check each record, and store none");
  in->callback([&with, args] {
    record_input file{args->file};
    try {
      import_region(with, *args, file);
    } catch (failure& error) {
      if (!file.has_lines() && !error.json.empty())
        error.hint += "; in this file, each record counts as one line";
      throw;
    }
  });
}

} // namespace troupe::ctl
