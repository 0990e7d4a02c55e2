#include <cstring>
#include <fstream>
#include <iostream>
#include <random>
#include <thread>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/throttled_progress.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

constexpr std::chrono::seconds page_timeout{35};

struct transfer_arguments {
  std::string region;
  std::string file;
  std::uint64_t from_line = 1;

  std::string path(const char* rest) const {
    return "/v1/regions/" + http::percent_encode(region) + rest;
  }
};

// Partitions are skipped only once a page has failed.
std::string export_page(session& with, const std::string& target,
                        bool skips) try {
  return with.node().get(target + (skips ? "&skip_unavailable=true" : ""),
                         page_timeout);
} catch (const failure& error) {
  if (skips || error.code == exit_code::usage)
    throw;
  try {
    return export_page(with, target, true);
  } catch (const failure&) {
    throw error;
  }
}

void export_region(session& with, const transfer_arguments& args) {
  std::uint64_t messages = 0, effects = 0;
  std::vector<std::string> missed;
  for (json cursor = ""; cursor.is_string();) {
    auto page = export_page(
        with, args.path("/export?cursor=") + cursor.get<std::string>(),
        !missed.empty());
    auto records = page.find('\n') + 1;
    auto header = with.parse(page.substr(0, records));
    cursor = header.value("next", json{});
    messages += number_of(header, "omitted_messages");
    effects += number_of(header, "omitted_effects");
    if (header.contains("missed"))
      missed.push_back(text_of(header, "missed"));
    with.write(std::string_view{page}.substr(records));
    if (std::ferror(stdout) != 0)
      throw failure{exit_code::refused,
                    std::string{"the export is incomplete: "}
                        + std::strerror(errno)};
  }
  if (messages + effects > 0)
    std::cerr << "warning: the export omits " << messages
              << " pending messages and " << effects
              << " unfinished effects; a backup would include them\n";
  if (!missed.empty())
    throw failure{exit_code::refused,
                  "the export is incomplete: these partitions did not answer: "
                      + list_of(missed),
                  "all other partitions were exported; see troupectl health"};
}

/// Sends lines in batches. A batch can be repeated, because records overwrite.
class importer {
public:
  importer(session& with, const transfer_arguments& args, bool has_timers)
      : with_(with), args_(args), has_timers_(has_timers) {}

  void add(std::string_view line) {
    (batch_ += line) += '\n';
    ++lines_;
    filled_lines_ += !line.empty();
    if (filled_lines_ >= 2000 || batch_.size() >= 1u << 20)
      send();
  }

  void send() {
    auto deadline = client::clock::now() + with_.wait_timeout();
    while (!try_to_send(deadline))
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    first_line_ += std::exchange(lines_, 0);
    filled_lines_ = 0;
    batch_.clear();
    progress_.show(std::string{has_timers_ ? "imported timers" : "imported"}
                   + " up to line " + std::to_string(first_line_ - 1));
  }

  std::uint64_t records = 0;

private:
  bool try_to_send(client::clock::time_point deadline) try {
    auto reply = with_.node().post(args_.path("/import?first_line=")
                                       + std::to_string(first_line_),
                                   batch_, page_timeout, effect::some);
    records += number_of(with_.parse(reply), "records");
    return true;
  } catch (failure& error) {
    if (!error.json.empty()
        && text_of(with_.parse(error.json), "error") == "overloaded"
        && client::clock::now() < deadline)
      return false;
    error.hint = "remove the cause, then run the import again";
    if (first_line_ > 1 && !has_timers_)
      error.hint += "; --from-line " + std::to_string(first_line_)
                    + " skips the lines that are stored";
    throw;
  }

  session& with_;
  const transfer_arguments& args_;
  throttled_progress progress_{with_};
  bool has_timers_;
  std::uint64_t first_line_ = 1;
  std::uint64_t lines_ = 0;
  std::uint64_t filled_lines_ = 0;
  std::string batch_;
};

bool is_timer(std::string_view line) {
  auto object = line.find('{');
  if (object == std::string_view::npos
      || line.find("\"timer") == std::string_view::npos)
    return false;
  auto fields = http::split_json_object(line.substr(object));
  return fields && std::ranges::any_of(*fields, [](auto& one) {
           return one.first.starts_with("timer");
         });
}

/// Holds lines in a temporary file.
class line_spool {
public:
  void add(std::string_view line) {
    check(file_
          && std::fprintf(file_.get(), "%.*s\n", static_cast<int>(line.size()),
                          line.data())
                 > 0);
  }
  void replay(importer& to, std::string& buffer) {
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

// Timers come last. One that is overdue fires at once, and a later record would
// overwrite its results. Blank lines keep the line numbers in both passes.
void import_region(session& with, const transfer_arguments& args) {
  std::ifstream in{args.file == "-" ? "/dev/stdin" : args.file};
  if (in.peek() == 0xff || in.peek() == 0xfe)
    throw failure{exit_code::usage, args.file + " is in UTF-16",
                  "convert it: iconv -f UTF-16 -t UTF-8"};
  with.node().set_idempotency_key(std::to_string(std::random_device{}()));
  importer to{with, args, false}, timers{with, args, true};
  line_spool spool;
  std::string line(8u << 20, '\0');
  std::uint64_t number = 1;
  for (; in.getline(line.data(), std::ssize(line)); ++number) {
    std::string_view text{line.data(), static_cast<std::size_t>(in.gcount())
                                           - (in.eof() ? 0 : 1)};
    bool is_deferred = is_timer(text);
    spool.add(is_deferred ? text : "");
    to.add(is_deferred || number < args.from_line ? "" : text);
  }
  if (!in.is_open() || in.bad())
    throw failure{exit_code::usage,
                  "cannot read " + args.file + ": " + std::strerror(errno)};
  if (!in.eof())
    throw failure{exit_code::usage,
                  "line " + std::to_string(number) + " is longer than 8 MiB",
                  "write one record on each line"};
  to.send();
  spool.replay(timers, line);
  timers.send();
  to.records += timers.records;
  with.record(json{{"records", to.records}}.dump(), [&](const json&) {
    return "imported " + std::to_string(to.records) + " records\n";
  });
}

} // namespace

void add_export_commands(CLI::App& app, session& with) {
  auto args = std::make_shared<transfer_arguments>();
  auto* out = add_command(app, "export", "Print an entity region as JSON Lines",
                          "troupectl export wallet > wallets.jsonl");
  out->add_option("REGION", args->region, "The region's name")->required();
  out->callback([&with, args] { export_region(with, *args); });

  auto* in = add_command(app, "import", "Store JSON Lines in an entity region",
                         "troupectl import wallet wallets.jsonl");
  in->add_option("REGION", args->region, "The region's name")->required();
  in->add_option("FILE", args->file, "The file, or - for standard input")
      ->required();
  in->add_option("--from-line", args->from_line,
                 "Skip the states and map entries before this line")
      ->check(not_zero);
  in->callback([&with, args] { import_region(with, *args); });
}

} // namespace troupe::ctl
