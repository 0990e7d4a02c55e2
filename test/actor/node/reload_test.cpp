// A reload leaves a node no more open than it says.
#include <test/actor/key_files.hpp>
#include <test/catch.hpp>

#include <fstream>

#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/troupe.hpp>

#include "directory.hpp"
#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// A node that has its options from a file.
class configured {
public:
  void start(const std::string& text) {
    std::vector<std::string> words{"node", "--config",
                                   files.put("node.toml", text)};
    std::vector<char*> args{words[0].data(), words[1].data(), words[2].data(),
                            nullptr};
    int count = 3;
    node_options options;
    REQUIRE_FALSE(read_options(options, count, args.data()));
    node_ = std::make_unique<node>(options);
    REQUIRE(node_->start().detail.empty());
  }

  node::reloaded reload(const std::string& text) {
    files.put("node.toml", text);
    return node_->reload();
  }

  /// To a plain request without a token.
  int status() const {
    return std::stoi(ask_http(*node_, "GET", "/v1/status").status);
  }
  std::string health() const {
    return ask_http(*node_, "GET", "/v1/health").body;
  }

  std::string keys() const {
    auto x = files.options();
    return line("tls.cert", x.cert) + line("tls.key", x.key)
           + line("tls.ca", x.ca);
  }
  static std::string line(const std::string& name, const std::string& value) {
    return name + " = \"" + value + "\"\n";
  }

  key_files files;

private:
  std::unique_ptr<node> node_;
};

constexpr auto line = configured::line;

std::string local_http() {
  return line("http.listen", "127.0.0.1:0");
}

std::string open_links() {
  return line("listen", "0.0.0.0:0") + line("advertise", "127.0.0.1:0");
}

} // namespace

TEST_CASE("reload: TLS stays where nothing may be open", "[actor][node]") {
  configured x;
  auto always = local_http() + "insecure = false\n";
  x.start(always + open_links() + x.keys());
  // The second time with an address that waits for a restart.
  for (const auto& listen : {open_links(), line("listen", "127.0.0.1:0")}) {
    auto done = x.reload(always + listen);
    CHECK_THAT(done.why.detail, has_text("can join the cluster as a node"));
    CHECK(done.taken.empty());
    CHECK(x.status() == 400);
  }
}

TEST_CASE("reload: callers are asked for at the address that is in force",
          "[actor][node]") {
  configured x;
  auto access = x.files.put(
      "access.toml",
      http::to_toml({"a", {http::role::admin}, {}, http::digest_of("a"), {}}));
  x.start(line("http.listen", "0.0.0.0:0") + line("http.access", access)
          + "insecure = false\n");
  auto done = x.reload(local_http() + "insecure = false\n");
  CHECK_THAT(done.why.detail, has_text("can control the cluster"));
  CHECK(x.status() == 401);
}

TEST_CASE("reload: a port is told of as open until it is closed",
          "[actor][node]") {
  configured x;
  auto always = local_http() + open_links() + "insecure = true\n";
  x.start(always);
  x.files.put("key.pem", "none yet");
  CHECK(x.reload(always + x.keys()).why);
  CHECK_THAT(x.health(), has_text("can join the cluster as a node"));
}

TEST_CASE("reload: what is refused does not wait for a restart",
          "[actor][node]") {
  configured x;
  x.start(local_http());
  auto done = x.reload(local_http() + line("http.access", "missing.toml")
                       + "weight = 7\n");
  CHECK_THAT(done.why.detail, has_text("missing.toml"));
  CHECK(done.waiting == std::vector<std::string>{"weight"});
}

TEST_CASE("reload: links and HTTP take new keys together", "[actor][node]") {
  configured x;
  x.start(local_http());
  auto cas = line("http.client_ca", x.files.options().ca);
  auto done = x.reload(local_http() + x.keys() + cas);
  CHECK_THAT(done.why.detail, has_text("signs for nodes too"));
  CHECK(done.taken.empty());
  CHECK(x.status() == 200);

  auto always = local_http() + x.keys() + cas;
  CHECK_FALSE(x.reload(always + "tls.names = [\"127.0.0.1\"]\n").why);
  CHECK(x.status() == 400);
  done = x.reload(always);
  CHECK_THAT(done.why.detail, has_text("signs for nodes too"));
  CHECK(done.taken.empty());
  done = x.reload(always + "tls.names = [\"elsewhere\"]\n");
  CHECK_THAT(done.why.detail, has_text("does not match the certificate"));
  CHECK(done.taken.empty());
}

TEST_CASE("reload: a file that has become empty changes nothing",
          "[actor][node]") {
  configured x;
  x.start(local_http() + x.keys());
  CHECK_THAT(x.reload("\n").why.detail, has_text("has become empty"));
  CHECK(x.status() == 400);
  CHECK_FALSE(x.reload("# nothing\n").why);
  CHECK(x.status() == 200);
}

TEST_CASE("reload: the access file is reread without a configuration file",
          "[actor][node]") {
  directory dir;
  auto write_access = [&](const std::string& role) {
    std::ofstream{dir / "access.toml"} << "[[caller]]\nname = 'a'\nroles = ['"
                                       << role << "']\ntoken_sha256 = '"
                                       << std::string(64, 'a') << "'\n";
  };
  write_access("read");
  auto options = with_http("a");
  options.http_access = dir / "access.toml";
  node a{options};
  REQUIRE_FALSE(a.start());
  CHECK_FALSE(a.reload().why);
  write_access("boss");
  CHECK_THAT(a.reload().why.detail, has_text("boss"));
}
