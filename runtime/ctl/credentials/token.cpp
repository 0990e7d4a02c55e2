#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>
#include <troupe/runtime/http/access/access_file.hpp>

#include <openssl/rand.h>

#include <array>
#include <cstdio>
#include <filesystem>

namespace troupe::ctl {

namespace {

struct token_options {
  std::string name;
  std::vector<std::string> roles;
  std::vector<std::string> regions;
  std::string expires;
  std::string file;
};

/// 256 random bits, in characters that need no quotes anywhere. The front is
/// for those who search texts for secrets.
std::string new_token() {
  constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                      "abcdefghijklmnopqrstuvwxyz0123456789-_";
  std::array<unsigned char, 33> bytes{}; // the last one only fills it up
  if (RAND_bytes(bytes.data(), 32) != 1)
    throw failure{exit_code::refused, "the system gives no random numbers",
                  "see whether /dev/urandom is there"};
  std::string out = "troupe_";
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    auto three = bytes[i] << 16 | bytes[i + 1] << 8 | bytes[i + 2];
    for (int shift = 18; shift >= 0; shift -= 6)
      out += digits[three >> shift & 63];
  }
  return out;
}

/// As the node will read it: what it would refuse is refused here.
http::access_entry entry_of(const token_options& from,
                            const std::string& token) {
  http::access_entry out;
  out.name = from.name;
  for (auto& x : from.roles)
    out.roles.push_back(*http::parse_role(x)); // checked before
  out.regions = from.regions;
  out.token = http::digest_of(token);
  auto read = http::parse_access(to_toml(out), "it", false);
  if (read && !from.expires.empty()) {
    read = http::parse_access(to_toml(out) + "expires = " + from.expires, "it",
                              false);
    if (!read)
      throw failure{exit_code::usage, "'" + from.expires + "' is not a date",
                    "write it as 2027-06-30"};
    auto now = std::chrono::floor<std::chrono::seconds>(
        std::chrono::system_clock::now());
    if (read->front().ends <= now)
      throw failure{exit_code::usage, "'" + from.expires + "' is in the past",
                    "give the token's last valid day, in UTC"};
  }
  if (read)
    return std::move(read->front());
  auto& why = read.error();
  throw failure{exit_code::usage,
                why.detail.substr(why.detail.find(": ") + 2), // without a line
                why.hint};
}

void make_token(const token_options& from, session& with) {
  auto token = new_token();
  auto entry = to_toml(entry_of(from, token));
  if (!from.file.empty()) {
    if (std::filesystem::exists(from.file))
      throw failure{exit_code::refused, from.file + " already exists",
                    "name a new file: the old token may still be needed"};
    write_new_file(from.file, token + '\n', 0600);
  }
  if (with.as_json) {
    json out{{"name", from.name}, {"entry", entry}};
    if (from.file.empty())
      out["token"] = token;
    return with.write_line(out.dump());
  }
  // The entry alone goes where standard output does, which may be the file.
  if (from.file.empty())
    std::fprintf(stderr, "The token, which is shown only now:\n%s\n\n",
                 token.c_str());
  std::fprintf(stderr, "The entry for the http.access file:\n");
  with.write('\n' + entry); // whose last line may have no end
}

} // namespace

void add_token(CLI::App& app, session& with) {
  constexpr auto example = "troupectl token ci --role send --region counter "
                           "--file ci.token >> access.toml";
  auto* x = add_command(
      app, "token", "Create an HTTP token and its access file entry", example);
  auto what = std::make_shared<token_options>();
  std::vector<std::string> roles;
  for (auto one : http::caller_roles)
    roles.emplace_back(to_string(one));
  x->add_option("NAME", what->name, "The caller's name, as shown in events")
      ->required();
  x->add_option("--role", what->roles, "Role to grant; repeatable")
      ->required()
      ->delimiter(',')
      ->check(CLI::IsMember(roles));
  x->add_option("--region", what->regions,
                "Restrict the send role to this region; repeatable")
      ->expected(1)
      ->take_all();
  x->add_option("--expires", what->expires,
                "Last valid day in UTC, as YYYY-MM-DD");
  x->add_option("--file", what->file,
                "Write the token to this new file instead of printing it");
  x->footer(
      std::string{
          "No node is contacted. The roles operate and backup include read; "
          "admin includes all roles.\n\n"
          "Example:\n  "}
      + example);
  x->callback([&with, what] { make_token(*what, with); });
}

} // namespace troupe::ctl
