// Options in files, and what a node does when these change.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>

#include <fstream>

#include "words.hpp"

using namespace troupe::chaos;

namespace {

void write_options(const counter_node& node, const std::string& text) {
  std::ofstream{node.data + ".toml"} << text;
}

// "value from place, then next"
std::string option(counter_node& node, const std::string& name) {
  auto answer = json::parse(node.get("/v1/settings").text);
  for (auto& row : answer["settings"])
    if (row["name"] == name) {
      auto out = row["value"].get<std::string>() + " from "
                 + row["from"].get<std::string>();
      return row["next"].is_null()
                 ? out
                 : out + ", then " + row["next"].get<std::string>();
    }
  return {};
}

finished ctl(const counter_node& through, std::vector<std::string> words) {
  words.insert(words.begin(), {TROUPECTL_PATH, "--addr", through.http});
  return run(words, seconds{20});
}

} // namespace

TEST_CASE("options come from a file; what can change at once does at SIGHUP",
          "[chaos][options][quick]") {
  cluster c{{3, 12, {}}};
  for (auto* n : {&c[0], &c[1], &c[2]}) {
    n->flags.insert(n->flags.end(), {"--config", n->data + ".toml"});
    write_options(*n, "log = \"info\"\nlease = 1200\n");
  }
  write_options(c[1], "log = \"info\"\nlease = \"1500ms\"\n");
  c.start();
  auto file = c[0].data + ".toml";
  CHECK(option(c[0], "lease") == "1200 from " + file + ":2");
  CHECK(option(c[0], "name") == "n1 from command line");
  auto all = ctl(c[2], {"settings", "--all"});
  INFO(all.output);
  CHECK(all.status == 0);
  CHECK(says(all.output, "lease   1200  n1, n3\n"));
  CHECK(says(all.output, "lease   1500  n2\n"));
  CHECK_FALSE(says(all.output, "log"));

  write_options(c[0], "# new\nlease = 1300\nlog = \"debug\"\n");
  c[0].child.signal(SIGHUP);
  REQUIRE(eventually(seconds{10}, [&] {
    return option(c[0], "log") == "debug from " + file + ":3";
  }));
  CHECK(option(c[0], "lease") == "1200 from " + file + ":2, then 1300");
  CHECK(eventually(seconds{10}, [&] {
    return says(c[0], "these options require a restart: lease");
  }));

  // A mistake changes nothing, and says where it is.
  write_options(c[0], "log = \"info\"\nlease = 1200\nweight = \"much\"\n");
  auto refused = ctl(c[2], {"reload", "n1"});
  INFO(refused.output);
  CHECK(refused.status == 1);
  CHECK(says(refused.output, file + ":3: weight is 'much'"));
  CHECK(option(c[0], "log") == "debug from " + file + ":3");

  write_options(c[0], "log = \"info\"\nlease = 1200\nmoves_max = 1\n");
  auto taken = ctl(c[2], {"reload", "n1"});
  INFO(taken.output);
  CHECK(taken.status == 0);
  CHECK(says(taken.output, "new: log moves_max\n"));
  CHECK(option(c[0], "lease") == "1200 from " + file + ":2");
  CHECK(c[0].ready());
}

TEST_CASE("SIGHUP counts while a node waits for its cluster",
          "[chaos][options]") {
  cluster c{{3, 4, {}}};
  auto& node = c[0];
  node.flags.insert(node.flags.end(), {"--config", node.data + ".toml"});
  write_options(node, "moves_max = 1\n");
  if (GENERATE(false, true)) { // as a member
    c.start();
    for (auto* one : c.running())
      one->child.kill();
  }
  node.start();
  REQUIRE(
      eventually(seconds{20}, [&] { return node.get("/v1/settings").good(); }));
  write_options(node, "moves_max = 2\n");
  node.child.signal(SIGHUP);
  CHECK(eventually(seconds{20}, [&] {
    return option(node, "moves_max").starts_with("2 from");
  }));
}

// Not as far as `require`: clients of these tests speak plainly.
TEST_CASE("a running cluster goes from plain links to TLS by reloads",
          "[chaos][options]") {
  cluster c{{3, 12, {}}};
  auto keys = c.directory() + "/keys";
  auto made = run(
      {TROUPECTL_PATH, "certs", "make", keys, "--node", "all=" + c[0].host()},
      seconds{20});
  INFO(made.output);
  REQUIRE(made.status == 0);
  std::vector<counter_node*> nodes{&c[0], &c[1], &c[2]};
  for (auto* n : nodes) {
    n->flags.insert(n->flags.end(), {"--config", n->data + ".toml"});
    write_options(*n, "");
  }
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(200));
  auto plain = [&] {
    double sum = 0;
    for (auto* n : nodes)
      sum += n->metric("troupe_links_plain");
    return sum;
  };
  CHECK(plain() > 0);
  for (std::string mode : {"allow", "prefer"}) {
    CAPTURE(mode);
    for (auto* n : nodes) {
      write_options(*n, "[tls]\nmode = \"" + mode + "\"\ncert = \"" + keys
                            + "/all.pem\"\nkey = \"" + keys
                            + "/all.key\"\nca = \"" + keys + "/ca.pem\"\n");
      auto done = ctl(c[0], {"reload", n->name});
      INFO(done.output);
      REQUIRE(done.status == 0);
      REQUIRE(l.flows(50));
    }
  }
  CHECK(eventually(seconds{70}, [&] { return plain() == 0; }));
  REQUIRE(l.flows(200));
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
  CHECK(l.failed() == 0);
  CHECK(l.unknown() == 0);
}
