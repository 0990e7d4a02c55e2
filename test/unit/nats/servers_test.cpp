// Which server a connection goes to, and what it says if there is none.
#include <test/actor/key_files.hpp>
#include <test/catch.hpp>

#include <csignal>
#include <filesystem>

#include <test/nats_server.hpp>
#include <troupe/nats/connection.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

std::string tls_config(const test::key_files& of) {
  return "tls {cert_file: \"" + of.options().cert + "\", key_file: \""
         + of.options().key + "\"}\n";
}

void copy_over(const std::string& from, const std::string& to) {
  std::filesystem::copy_file(from, to,
                             std::filesystem::copy_options::overwrite_existing);
}

} // namespace

TEST_CASE("servers: a list is cut at its commas, and shown without passwords",
          "[actor][nats]") {
  const nats::server_list all{{"nats://u:a@b,c@one:1, tls://u:secret@two:2",
                               "three:3,four,nats://token@five,"}};
  CHECK(all.given().urls
        == std::vector<std::string>{"nats://u:a@b,c@one:1",
                                    "tls://u:secret@two:2", "three:3", "four",
                                    "nats://token@five"});
  CHECK(all.text() == "one:1, two:2, three:3, four, five");
}

TEST_CASE("servers: a new connection goes to one that another has learnt of",
          "[actor][nats]") {
  const std::string host = test::nats_server::host;
  auto route = host + ':' + test::free_port(host);
  auto config = [&](const std::string& name, const std::string& listen) {
    return "server_name: " + name
           + "\nauthorization {user: u, password: \"a@b\"}\n"
             "cluster {name: two, listen: \""
           + listen + "\", routes: [\"nats://" + route + "\"]}\n";
  };
  test::nats_server given{NATS_SERVER, config("given", route)};
  nats::connection feed{
      {.servers = {"nats://u:a@b@" + host + ':' + given.port}}};
  REQUIRE(feed.wait(10s).empty());
  const test::nats_server other{NATS_SERVER, config("other", host + ":-1")};
  REQUIRE(chaos::eventually(30s, [&] {
    int count = 0;
    char** all = nullptr;
    natsConnection_GetDiscoveredServers(feed.get(), &all, &count);
    std::for_each_n(all, count, std::free);
    std::free(all);
    return count == 1;
  }));
  given.server.kill();
  auto outlet = feed.another(false);
  CHECK(chaos::eventually(30s, [&] {
    return feed.wait(0ms).empty() && outlet->wait(0ms).empty();
  }));
}

TEST_CASE("servers: a certificate of a new CA is named, and taken once that is "
          "trusted",
          "[actor][nats]") {
  test::key_files keys;
  test::key_files next;
  keys.write({test::nats_server::host});
  next.write({test::nats_server::host});
  test::nats_server one{NATS_SERVER, tls_config(keys)};
  nats::connection line{{.servers = {one.url()}, .ca = keys.options().ca}};
  REQUIRE(line.wait(10s).empty());
  one.server.kill();
  copy_over(next.options().cert, keys.options().cert);
  copy_over(next.options().key, keys.options().key);
  one.start();
  CHECK(chaos::eventually(
      30s, [&] { return line.wait(0ms).find("SSL") != std::string::npos; }));
  copy_over(next.options().ca, keys.options().ca);
  CHECK(chaos::eventually(30s, [&] { return line.wait(0ms).empty(); }));
}

TEST_CASE("servers: a write to one that stands still comes to an end",
          "[actor][nats]") {
  test::nats_server one{NATS_SERVER};
  nats::connection line{{.servers = {one.url()}}, false};
  REQUIRE(line.wait(10s).empty());
  one.server.signal(SIGSTOP);
  const std::string large(500'000, 'x');
  int written = 0;
  while (written < 1000
         && natsConnection_PublishString(line.get(), "large", large.c_str())
                == NATS_OK)
    ++written;
  CHECK(written < 1000);
  one.server.signal(SIGCONT);
}
