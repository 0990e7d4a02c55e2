#include <iostream>
#include <thread>

#include <troupe/runtime/ctl/client/page_reader.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/data/export_output.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct transfer_arguments {
  std::string region;

  std::string path(const char* rest) const {
    return "/v1/regions/" + http::percent_encode(region) + rest;
  }
};

void export_region(session& with, const transfer_arguments& args) {
  using namespace std::chrono_literals;
  std::uint64_t messages = 0, effects = 0, unreadable = 0;
  page_reader pages{with, std::chrono::seconds{35}};
  export_output out;
  std::chrono::milliseconds pause{};
  for (json cursor = ""; cursor.is_string();) {
    auto page =
        pages.read(args.path("/export?cursor=") + cursor.get<std::string>());
    auto records = page.find('\n') + 1;
    auto header = with.parse(page.substr(0, records));
    // The cursor stays while the owner saves a large object.
    auto asked = std::exchange(cursor, header.value("next", json{}));
    pause = asked == cursor ? std::min(2 * pause + 1ms, 200ms) : 0ms;
    std::this_thread::sleep_for(pause);
    messages += number_of(header, "omitted_messages");
    effects += number_of(header, "omitted_effects");
    for (auto& one : header.value("unreadable", json::array())) {
      std::cerr << printable("skipped " + one.get<std::string>()) << '\n';
      ++unreadable;
    }
    out.add(std::string_view{page}.substr(records));
  }
  pages.finish("the export");
  if (unreadable > 0)
    throw failure{
        exit_code::refused,
        "the export is incomplete: the program cannot load the objects of "
            + std::to_string(unreadable) + " keys",
        "all others were read; run a release that can load them"};
  out.finish();
  if (messages + effects > 0)
    std::cerr << "warning: the export omits " << messages
              << " pending messages and " << effects
              << " unfinished effects; a backup would include them\n";
}

} // namespace

void add_export_commands(CLI::App& app, session& with) {
  auto args = std::make_shared<transfer_arguments>();
  auto* out = add_command(app, "export", "Print an entity region as JSON Lines",
                          "troupectl export wallet > wallets.jsonl");
  out->add_option("REGION", args->region, "The region's name")->required();
  out->callback([&with, args] { export_region(with, *args); });
  add_import_command(app, with);
}

} // namespace troupe::ctl
