#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/text_file.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/runtime/link/host_port.hpp>
#include <troupe/runtime/options/open_ports.hpp>
#include <troupe/runtime/options/sources.hpp>
#include <troupe/runtime/tls/client_cas.hpp>
#include <troupe/runtime/tls/credentials.hpp>

#include <unistd.h>

#include <optional>
#include <utility>

namespace troupe::ctl {

namespace {

constexpr std::size_t access_bytes_max = 1u << 20;

struct checked_options {
  std::size_t given = 0;
  std::vector<troupe::failure> problems;
  std::vector<std::string> doubts;
};

/// What other nodes would object to in the node's certificate.
std::optional<troupe::failure>
check_certificate(const troupe::node_options& options) {
  auto& files = options.tls;
  if (tls::mode_of(files).value_or(tls::mode::off) == tls::mode::off)
    return std::nullopt;
  auto& dialled =
      options.advertise.empty() ? options.listen : options.advertise;
  auto where = link::parse_address(dialled);
  auto read = tls::credentials::read(files, where ? where->host : "");
  if (read)
    return std::nullopt;
  auto& why = read.error();
  std::string about; // whose file it names
  for (auto& [name, path] :
       {std::pair{" tls.cert", files.cert}, std::pair{" tls.key", files.key},
        std::pair{" tls.ca", files.ca}})
    if (why.what.contains(path))
      about += name;
  return troupe::failure{errc::invalid_setting,
                         why.what + places_of(options, about), why.step};
}

/// Who may use HTTP.
std::optional<troupe::failure> check_access(const troupe::node_options& x) {
  if (auto known = tls::read_client_cas(x.http_client_ca, x.tls); !known)
    return troupe::failure{errc::invalid_setting,
                           known.error().what + places_of(x, "http.client_ca"),
                           known.error().step};
  if (!x.http_cert.empty() && !x.http_key.empty())
    if (auto own = tls::credentials::read_for_server(x.http_cert, x.http_key);
        !own)
      return troupe::failure{errc::invalid_setting,
                             own.error().what + places_of(x, "http.cert"),
                             own.error().step};
  if (x.http_access.empty())
    return std::nullopt;
  auto text = config::read_text(x.http_access, access_bytes_max);
  if (!text)
    return text.error();
  auto rules =
      http::parse_access(*text, x.http_access, !x.http_client_ca.empty());
  return rules ? std::nullopt : std::optional{rules.error()};
}

/// Whom it would be open to.
std::optional<troupe::failure> check_ports(const troupe::node_options& x) {
  auto why = x.insecure ? troupe::failure{} : refusal_of(open_ports(x));
  return why ? std::optional{why} : std::nullopt;
}

/// As a start with this file would, in this environment.
checked_options check_file(const std::string& path,
                           const std::vector<std::string>& set) {
  checked_options out;
  auto file = config::read_toml(path);
  if (!file) {
    out.problems.push_back(file.error());
    return out;
  }
  auto found = options_in(*file);
  out.given = found.given.size();
  out.problems = std::move(found.problems);
  option_sources from;
  if (auto why = take_environment(environ, from))
    out.problems.push_back(why);
  std::vector<std::string> words{"troupectl"};
  for (auto& one : set)
    words.insert(words.end(), {"--set", one});
  std::vector<char*> argv;
  for (auto& word : words)
    argv.push_back(word.data());
  argv.push_back(nullptr);
  auto argc = static_cast<int>(words.size());
  if (auto why = take_arguments(argc, argv.data(), from))
    out.problems.push_back(why);
  auto options = combine(std::move(from), found.given);
  out.doubts = options.sources->doubts;
  if (file->all.find("app"))
    out.doubts.emplace_back(
        "the table [app] was not checked: only the program knows its settings");
  if (auto why = check(options))
    out.problems.push_back(why);
  else
    for (auto look : {check_certificate, check_access, check_ports})
      if (auto bad = look(options))
        out.problems.push_back(*bad);
  return out;
}

std::string show_check(const json& x) {
  std::string out;
  for (auto& one : x["problems"])
    out += printable(text_of(one, "what")) + "\n  "
           + printable(text_of(one, "step")) + '\n';
  for (auto& one : x["doubts"])
    out += printable(one.get<std::string>()) + '\n';
  if (x["problems"].empty())
    out += printable(text_of(x, "file")) + ": " + text_of(x, "options")
           + " options, and nothing is wrong with them\n";
  return out;
}

} // namespace

void add_config_commands(CLI::App& app, session& with) {
  auto* config = add_command(app, "config", "Check configuration files",
                             "troupectl config check node.toml");
  config->require_subcommand(1);
  auto* x = add_command(
      *config, "check",
      "Validate a configuration file without starting or contacting a node",
      "troupectl config check node.toml --set name=n1");
  auto file = std::make_shared<std::string>();
  auto set = std::make_shared<std::vector<std::string>>();
  x->add_option("FILE", *file, "Configuration file (TOML)")->required();
  x->add_option("--set", *set,
                "NAME=VALUE, as on the node's command line; variables such as "
                "TROUPE_NAME also apply")
      ->expected(1)
      ->take_all();
  x->callback([&with, file, set] {
    auto found = check_file(*file, *set);
    json out{{"file", *file},
             {"options", found.given},
             {"problems", json::array()},
             {"doubts", found.doubts}};
    for (auto& why : found.problems)
      out["problems"].push_back({{"what", why.detail}, {"step", why.hint}});
    with.record(out.dump(-1, ' ', false, json::error_handler_t::replace),
                show_check);
    if (!found.problems.empty())
      throw CLI::RuntimeError{static_cast<int>(exit_code::refused)};
  });
}

} // namespace troupe::ctl
