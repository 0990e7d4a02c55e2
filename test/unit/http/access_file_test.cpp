// The file of http.access, as people write it.
#include <test/catch.hpp>

#include <troupe/runtime/http/access/access_file.hpp>

#include <algorithm>

using namespace troupe;
using namespace troupe::http;

namespace {

constexpr const char* digest = // of "test"
    "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

std::string entry(const std::string& more,
                  const std::string& name = "name = \"ci\"") {
  return "[[caller]]\n" + name + '\n' + more + '\n';
}

std::string with_token(const std::string& more) {
  return entry("token_sha256 = \"" + std::string{digest} + "\"\n" + more);
}

/// What is wrong with it, and what to do.
std::string why_not(const std::string& text, bool certificates = false) {
  auto rules = parse_access(text, "a.toml", certificates);
  if (rules)
    return "nothing";
  CHECK_FALSE(rules.error().hint.empty());
  return rules.error().detail + "; " + rules.error().hint;
}

} // namespace

TEST_CASE("access file: it says who may do what, and until when",
          "[unit][http]") {
  auto rules = parse_access(
      with_token("roles = [\"send\", \"read\"]\n"
                 "regions = [\"counter\"]\n"
                 "expires = 2027-06-30")
          + entry("roles = [\"admin\"]", "name = \"alice@example.com\""),
      "a.toml", true);
  REQUIRE(rules);
  REQUIRE(rules->size() == 2);
  auto& ci = rules->front();
  CHECK(ci.name == "ci");
  CHECK(ci.roles == std::vector{role::send, role::read});
  CHECK(ci.regions == std::vector<std::string>{"counter"});
  CHECK(ci.token == digest_of("test"));
  CHECK(last_day(*ci.ends) == "2027-06-30");
  CHECK_FALSE(rules->back().token);
  CHECK_FALSE(rules->back().ends);
}

TEST_CASE("access file: what a tool writes is read as it was meant",
          "[unit][http]") {
  access_entry one{"c\"i\\",
                   {role::send, role::operate},
                   {"a\tb", "c"},
                   digest_of("x"),
                   std::chrono::sys_days{} + std::chrono::days{20000}};
  auto rules = parse_access(to_toml(one), "a.toml", false);
  INFO(to_toml(one));
  REQUIRE(rules);
  auto& read = rules->front();
  CHECK(read.name == one.name);
  CHECK(read.roles == one.roles);
  CHECK(read.regions == one.regions);
  CHECK(read.token == one.token);
  CHECK(read.ends == one.ends);
}

TEST_CASE("access file: what nobody can mean is refused with its line",
          "[unit][http]") {
  const std::string read = "roles = [\"read\"]";
  CHECK(why_not("")
        == "a.toml names no caller: all requests would be rejected; make one: "
           "troupectl token NAME --role admin");
  CHECK(why_not("[[callers]]\nname = \"ci\"")
        == "a.toml:1: there is no 'callers' here; the file may contain only "
           "callers: begin each with a line [[caller]]");
  CHECK(why_not("[caller]\nname = \"ci\"")
        == "a.toml:1: this is one table, not a list of them; begin each with a "
           "line [[caller]]");
  CHECK(why_not(with_token("role = [\"read\"]"))
        == "a.toml:4: a caller has no 'role'; did you mean 'roles'?");
  CHECK(why_not(with_token("roles = [\n\"read\",\n\"opperate\"]"))
        == "a.toml:6: there is no role 'opperate'; did you mean 'operate'?");
  CHECK(why_not(with_token("roles = [\"none\"]")).find("there is no role")
        != std::string::npos);
  CHECK(why_not(with_token("roles = \"read\"")).find("a.toml:4: this must be")
        == 0);
  CHECK(why_not(with_token("roles = []")).find("a.toml:4: this must be") == 0);
  CHECK(why_not(with_token("")).find("a.toml:1: 'ci' has no roles") == 0);
  CHECK(why_not(entry(read, "")).find("a.toml:1: this caller has no name")
        == 0);
  CHECK(why_not(entry(read, "name = \"a\\nb\""))
            .find("a.toml:2: a name must be a")
        == 0);
  CHECK(why_not(with_token(read + "\nregions = [\"counter\"]"))
            .find("a.toml:5: regions apply to the roles send and data")
        == 0);
  CHECK(why_not(with_token(read + "\nexpires = \"soon\""))
            .find("a.toml:5: this is not a date")
        == 0);
  CHECK(why_not(with_token(read) + with_token(read))
            .find("a.toml:5: this caller has the same token as the caller in "
                  "line 1")
        == 0);
  CHECK(
      why_not(entry(read))
          .find("has no token_sha256, and client certificates are not enabled")
      != std::string::npos);
  CHECK(why_not(entry(read), true) == "nothing");
  // Of `printf '' | sha256sum`, when a variable was not set.
  CHECK(why_not(entry(read
                      + "\ntoken_sha256 = \"e3b0c44298fc1c149afbf4c8996fb924"
                        "27ae41e4649b934ca495991b7852b855\""))
            .find("a.toml:4: this is the SHA-256 of an empty string")
        == 0);
}

TEST_CASE("access file: no message tells what may be a token", "[unit][http]") {
  const std::string secret =
      GENERATE("troupe_3kd93kdkq02jd83jd82jd83hd73hd73hd73hd", "my-secret");
  for (std::string form : {"token = \"X\"", "token = X", "token_sha256 = \"X\"",
                           "token_sha256 = X", "token = \"X", "token 'X'", "X",
                           "X = 1", "\"X\" = 1", "[X", "= X",
                           "roles = [\"read\"]\ntoken_sha256 = \"X\" X"}) {
    auto at = form.find('X');
    for (; at != form.npos; at = form.find('X'))
      form.replace(at, 1, secret);
    if (form.starts_with(secret + " =") || form.starts_with('"' + secret))
      if (secret.size() < 16)
        continue; // it cannot be told from a wrong name
    auto why = why_not(entry(form));
    CAPTURE(form, why);
    CHECK(why.find("a.toml:") == 0);
    CHECK(why.find(secret) == why.npos);
  }
  auto digits = std::string(30, '7');
  CHECK(why_not(entry("token = " + digits)).find(digits) == std::string::npos);
}
