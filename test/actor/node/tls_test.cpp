// Nodes with certificates, which change while they run.
#include <test/actor/key_files.hpp>
#include <test/actor/silent_handler.hpp>
#include <test/catch.hpp>

#include <vector>

#include <caf/scoped_actor.hpp>

#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/support/file_watch.hpp>
#include <troupe/troupe.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

int ask_for_double(node& by, const region& to, int x) {
  caf::scoped_actor self{by.system()};
  int out = 0;
  self->request(to.router(), 10s, std::string{"k"}, x)
      .receive([&](int y) { out = y; }, [](const caf::error&) {});
  return out;
}

} // namespace

TEST_CASE("node: its certificate changes while it runs, a wrong one does not "
          "count",
          "[actor][node]") {
  key_files files;
  silent_handler nobody;
  link::asio_transport links{{}, "127.0.0.1:0", nobody};
  link::link_keys keys{links};
  REQUIRE_FALSE(keys.open(files.options(), "127.0.0.1:7101"));
  CHECK_FALSE(keys.look()); // nothing has changed
  files.write();
  auto news = keys.look();
  REQUIRE(news);
  CHECK(news->good);
  // Half of a change.
  files.put("cert.pem", "not there yet");
  news = keys.look();
  REQUIRE(news);
  CHECK_FALSE(news->good);
  CHECK(news->text.find("cert.pem") != std::string::npos);
  CHECK_FALSE(keys.look()); // it was told
  CHECK_FALSE(keys.trouble().empty());
  files.write();
  CHECK(keys.look()->good);
  CHECK(keys.trouble().empty());
  CHECK(keys.ends() > tls::date{});
  files.write({"n7.example"});
  CHECK_FALSE(keys.look()->good);
}

TEST_CASE("node: files are looked at again and again", "[actor][node]") {
  std::atomic<int> looks{0};
  file_watch watch{1ms};
  watch.add([&] {
    ++looks;
    looks.notify_all();
  });
  for (int seen = 0; seen < 5; seen = looks)
    looks.wait(seen);
}

TEST_CASE("node: a cluster with certificates, and who has none",
          "[actor][node]") {
  key_files files;
  auto start = [](node& x) {
    region_options one;
    one.partitions = 4;
    return x.spawn_region(
        "r",
        [](partition*) -> caf::behavior {
          return {[](const std::string&, int x) { return 2 * x; }};
        },
        one);
  };
  node_options first;
  first.name = "a";
  first.tls = files.options();
  node a{first};
  start(a);
  REQUIRE_FALSE(a.start());
  node_options second = first;
  second.name = "b";
  second.join = {a.address()};
  node b{second};
  auto r = start(b);
  REQUIRE_FALSE(b.start());
  for (int i = 1; i < 10; ++i)
    CHECK(ask_for_double(b, r, i) == 2 * i);

  node_options elsewhere = second;
  elsewhere.name = "c";
  files.write({"n3.example"});
  node c{elsewhere};
  auto why = c.start();
  CHECK(why.code == errc::invalid_setting);
  CHECK(why.detail.find("n3.example") != std::string::npos);

  elsewhere.tls.ca.clear();
  node d{elsewhere};
  CHECK(d.start().detail.find("tls.ca is not set") != std::string::npos);
}
