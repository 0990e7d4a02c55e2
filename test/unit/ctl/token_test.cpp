#include <test/unit/ctl/ctl_fixture.hpp>

#include <troupe/runtime/http/access/access_file.hpp>

#include <filesystem>
#include <fstream>
#include <set>

#include <unistd.h>

#include <sys/stat.h>

using namespace troupe::ctl;
namespace http = troupe::http;

TEST_CASE("troupectl: token makes a token that the entry lets in, and shows it "
          "once",
          "[unit][ctl]") {
  std::set<std::string> seen;
  for (int i = 0; i < 3; ++i) {
    auto done = run({"token", "ci", "--role", "send,read", "--region",
                     "counter", "--expires", "2127-06-30"});
    REQUIRE(done.code == 0);
    auto at = done.err.find("troupe_");
    REQUIRE(at != done.err.npos);
    auto token = done.err.substr(at, done.err.find('\n', at) - at);
    CHECK(token.size() >= 43); // 256 bits
    CHECK(seen.insert(token).second);
    // What a shell appends to the file has no token.
    CHECK(done.out.find(token) == done.out.npos);
    auto rules = http::parse_access(done.out, "a", false);
    REQUIRE(rules);
    CHECK(rules->front().token == http::digest_of(token));
    CHECK(rules->front().roles
          == std::vector{http::role::send, http::role::read});
  }
}

TEST_CASE("troupectl: token writes a file that only its owner reads, and "
          "replaces none",
          "[unit][ctl]") {
  auto path = std::filesystem::temp_directory_path()
              / ("token-test-" + std::to_string(::getpid()));
  std::filesystem::remove(path);
  std::vector<std::string> command{"token", "ci",     "--role",
                                   "read",  "--file", path.string()};
  auto done = run(command);
  REQUIRE(done.code == 0);
  std::string token;
  std::getline(std::ifstream{path} >> std::ws, token);
  auto rules = http::parse_access(done.out, "a", false);
  REQUIRE(rules);
  CHECK(rules->front().token == http::digest_of(token));
  CHECK((done.out + done.err).find(token) == std::string::npos);
  struct stat what {};
  REQUIRE(::stat(path.c_str(), &what) == 0);
  CHECK((what.st_mode & 0777) == 0600);
  CHECK(run(command).code == 1);
  std::filesystem::remove(path);
}

TEST_CASE("troupectl: token refuses what the node would refuse",
          "[unit][ctl]") {
  auto says = [](std::vector<std::string> more) {
    std::vector<std::string> command{"token", "ci"};
    command.insert(command.end(), more.begin(), more.end());
    auto done = run(command);
    CHECK(done.code == 2);
    CHECK(done.out.empty());
    CHECK(done.err.find("troupe_") == done.err.npos);
    return done.err;
  };
  CHECK(contains(says({"--role", "boss"}), "--role"));
  CHECK(contains(says({"--role", "read", "--region", "r"}), "roles send"));
  CHECK(contains(says({"--role", "read", "--expires", "2020-01-01"}),
                 "is in the past"));
  for (auto date : {"soon", "2027-02-30", "30.6.2027", "1\nname=2"})
    CHECK(
        contains(says({"--role", "read", "--expires", date}), "is not a date"));
}

TEST_CASE("troupectl: a token comes from the environment, however its file was "
          "saved",
          "[unit][ctl]") {
  http::fake_backend backend;
  http::http_settings settings;
  settings.guests = std::make_shared<
      http::guest_book>(http::guest_list{http::access_rules{
      {"ci", {http::role::read}, {}, http::digest_of("secret-of-ci"), {}}}});
  http::http_server server{settings, backend, backend.metrics};
  REQUIRE(server.start());
  auto path = std::filesystem::temp_directory_path()
              / ("own-token-" + std::to_string(::getpid()));
  auto ask = [&](std::vector<std::string> env,
                 std::vector<std::string> command = {"nodes"}) {
    env.push_back("TROUPE_ADDR=" + server.address());
    auto done = run(command, {env});
    CHECK_FALSE(contains(done.out + done.err, "secret"));
    return done;
  };
  auto file = [&](const std::string& text) {
    std::ofstream{path} << text;
    return ask({"TROUPE_TOKEN_FILE=" + path.string(), "TROUPE_TOKEN=secret"});
  };
  CHECK(ask({"TROUPE_TOKEN=secret-of-ci"}).code == 0);
  for (auto text : {"secret-of-ci", "secret-of-ci\n", "secret-of-ci\r\n",
                    "\xef\xbb\xbfsecret-of-ci\r\n", "\n secret-of-ci \n\n"})
    CHECK(file(text).code == 0);
  using namespace std::string_literals;
  for (auto& text : {""s, "\n"s, "\"secret-of-ci\""s, "secret of ci"s,
                     "a\nsecret"s, "s\0e\0c\0r\0e\0t\0"s}) {
    auto done = file(text);
    CHECK(done.code == 2);
    CHECK(contains(done.err, "TROUPE_TOKEN_FILE"));
  }
  // The token where its file's name belongs.
  auto done = ask({"TROUPE_TOKEN_FILE=secret-of-ci"});
  CHECK(done.code == 2);
  CHECK(contains(done.err, "TROUPE_TOKEN_FILE names does not exist"));
  // Each refusal says what to do.
  done = ask({});
  CHECK(done.code == 1);
  CHECK(
      contains(done.err, "unauthenticated: this node requires authentication"));
  CHECK(contains(done.err, "TROUPE_TOKEN_FILE"));
  done = ask({"TROUPE_TOKEN=secrets"});
  CHECK(contains(done.err, "unknown token"));
  CHECK(contains(done.err, "  hint: "));
  CHECK(contains(ask({"TROUPE_TOKEN=secret-of-ci"}, {"reload", "n1"}).err,
                 "forbidden: 'ci' lacks the role 'admin'"));
  done = ask({"TROUPE_TOKEN=secret-of-ci"}, {"rebalance"});
  CHECK(done.code == 1);
  CHECK(contains(done.err, "forbidden: 'ci' lacks the role 'operate'"));
  CHECK(contains(done.err, "  hint: add it to the roles of 'ci'"));
  std::filesystem::remove(path);
}
