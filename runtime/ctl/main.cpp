#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/credentials/certs.hpp>
#include <troupe/runtime/ctl/disk/raft_inspect.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

#include <algorithm>
#include <cstdio>
#include <exception>

namespace troupe::ctl {

CLI::App* add_command(CLI::App& app, const std::string& name,
                      const std::string& what, const std::string& example) {
  auto* out = app.add_subcommand(name, what);
  out->footer("Every command takes --addr, --json and --timeout, see "
              "troupectl --help.\n\nExample:\n  "
              + example);
  return out;
}

std::string not_zero(const std::string& number) {
  bool less =
      number.starts_with('-') || number.find_first_not_of('0') == number.npos;
  return less ? "it must be 1 or more" : "";
}

namespace {

constexpr const char* exit_codes =
    "Exit codes:\n"
    "  0  success\n"
    "  1  the command was rejected or failed, or health found a problem\n"
    "  2  usage error\n"
    "  3  the node cannot be reached\n"
    "  4  timeout; the command may still take effect\n\n"
    "Environment:\n"
    "  TROUPE_CA          CA file for HTTPS (default: the system's CAs)\n"
    "  TROUPE_CERT        client certificate file\n"
    "  TROUPE_KEY         private key file of the client certificate\n"
    "  TROUPE_TOKEN_FILE  file that contains an access token\n"
    "  TROUPE_TOKEN       access token\n\n"
    "Example:\n"
    "  troupectl --addr 127.0.0.1:8102 partitions counter";

void add_options(CLI::App& app, session& with) {
  app.add_option("--addr", with.addr,
                 "HTTP address of any node: HOST:PORT, or https://HOST:PORT "
                 "for TLS. Comma-separated addresses are tried in order")
      ->envname("TROUPE_ADDR")
      ->capture_default_str();
  app.add_flag("--json", with.as_json,
               "Print records and errors as JSON, one per line");
  app.add_option(
         "--timeout", with.timeout,
         "Timeout in seconds (default: 10 for a request, 120 for --wait)")
      ->check(CLI::Range(0.001, 86'400.0));
  app.set_version_flag("--version", "troupectl " TROUPE_VERSION);
  app.require_subcommand(1);
  app.fallthrough(); // the options may stand behind the command too
  app.footer(exit_codes);
}

// CLI11 takes '' for 0, and 010 for 8.
void read_numbers_as_decimal(CLI::App& app) {
  auto decimal = [](std::string& text) -> std::string {
    if (text.empty() || text.find_first_not_of("0123456789") != text.npos)
      return "'" + for_people(text, 40) + "' is not a non-negative integer";
    text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
    return {};
  };
  for (auto* one : app.get_options())
    if (one->get_type_name().starts_with("UINT"))
      one->transform(CLI::Validator{decimal, ""});
  for (auto* command : app.get_subcommands({}))
    read_numbers_as_decimal(*command);
}

const char* name_of(exit_code code) {
  switch (code) {
  case exit_code::usage:
    return "usage";
  case exit_code::unreachable:
    return "unreachable";
  case exit_code::deadline:
    return "deadline";
  default:
    return "refused";
  }
}

/// With --json the node's own words, or what looks the same.
int report(const failure& x, bool as_json) {
  if (as_json) {
    json own{{"error", name_of(x.code)}, {"detail", x.what}, {"hint", x.hint}};
    auto text = x.json.empty()
                    ? own.dump(-1, ' ', false, json::error_handler_t::replace)
                    : x.json.substr(0, x.json.find_last_not_of('\n') + 1);
    std::fprintf(stderr, "%s\n", text.c_str());
    return static_cast<int>(x.code);
  }
  std::fprintf(stderr, "troupectl: %s\n", printable(x.what).c_str());
  if (!x.hint.empty())
    std::fprintf(stderr, "  hint: %s\n", printable(x.hint).c_str());
  return static_cast<int>(x.code);
}

/// The first word that is neither an option of `app` nor the value of one.
std::string first_word(const CLI::App& app, int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    std::string word = argv[i];
    if (word == "--addr" || word == "--timeout")
      ++i;
    else if (!app.get_option_no_throw(word.substr(0, word.find('='))))
      return word;
  }
  return {};
}

int run(int argc, char** argv) {
  session with;
  CLI::App app("Inspect and manage a troupe cluster.", "troupectl");
  add_options(app, with);
  add_queries(app, with);
  add_settings(app, with);
  add_config_commands(app, with);
  add_health(app, with);
  add_top(app, with);
  add_describe(app, with);
  add_messages(app, with);
  add_subscriptions(app, with);
  add_cluster_commands(app, with);
  add_raft_commands(app);
  add_region_commands(app, with);
  add_entity_commands(app, with);
  add_find_commands(app, with);
  add_view_commands(app, with);
  add_pending(app, with);
  add_export_commands(app, with);
  add_backup_commands(app, with);
  add_feed_commands(app, with);
  add_token(app, with);
  add_certs_commands(app, with);
  add_manual(app);
  add_completion(app);
  read_numbers_as_decimal(app);
  if (argc < 2) {
    std::fputs(app.help().c_str(), stderr);
    return static_cast<int>(exit_code::usage);
  }
  if (argc > 2 && argv[1] == std::string_view{"__complete"}) {
    print_completions(app, {argv + 2, argv + argc});
    return 0;
  }
  // Wrong usage may end the parsing before it comes to the option.
  bool as_json =
      std::find(argv, argv + argc, std::string_view{"--json"}) != argv + argc;
  try {
    app.parse(argc, argv);
    return 0;
  } catch (const CLI::RuntimeError& ex) { // all is said
    return ex.get_exit_code();
  } catch (const CLI::ParseError& ex) {
    auto word = first_word(app, argc, argv);
    auto known =
        app.get_subcommands([&](CLI::App* x) { return x->get_name() == word; });
    if (!word.empty() && known.empty())
      return report(
          {exit_code::usage,
           (word[0] == '-' ? "there is no option '" : "there is no command '")
               + word + "'",
           "troupectl --help lists them"},
          as_json);
    if (as_json && ex.get_exit_code() != 0)
      return report(
          {exit_code::usage, ex.what(),
           "see troupectl " + (word.empty() ? "" : word + ' ') + "--help"},
          true);
    return app.exit(ex) == 0 ? 0 : static_cast<int>(exit_code::usage);
  } catch (const failure& ex) {
    return report(ex, as_json);
  } catch (const std::exception& ex) {
    return report({exit_code::refused, ex.what()}, as_json);
  }
}

} // namespace
} // namespace troupe::ctl

int main(int argc, char** argv) {
  return troupe::ctl::run(argc, argv);
}
