// A machine that has more to do than it can is no trouble. Ten minutes of it:
//   TROUPE_BUSY_SECONDS=600 chaos_busy
#include <cstdlib>
#include <set>
#include <thread>

#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/tier.hpp>

using namespace troupe::chaos;

namespace {

seconds duration() {
  auto* text = std::getenv("TROUPE_BUSY_SECONDS");
  return seconds{text ? std::atoi(text) : troupe::test::by_tier(5, 15)};
}

} // namespace

TEST_CASE("beside eight busy processes, and with handlers that never rest, no "
          "leader changes, no node is lost and no lease ends",
          "[chaos][busy]") {
  cluster_options options;
  options.program = numbers_program();
  options.flags = {"--burn"};
  cluster c{options};
  c.start();
  c.wait_balanced();
  auto before = c[0].partitions();
  auto since = c[0].events().back()["seq"].get<std::uint64_t>();
  {
    std::vector<process> neighbours;
    for (int i = 0; i < 8; ++i)
      neighbours.emplace_back(
          std::vector<std::string>{"/bin/sh", "-c", "while :; do :; done"},
          c.directory() + "/neighbour");
    for (auto end = clock::now() + duration(); clock::now() < end;) {
      std::this_thread::sleep_for(seconds{1});
      for (std::size_t i = 0; i < c.size(); ++i)
        CHECK(c[i].ready());
    }
  }
  std::set<std::string> happened;
  for (std::size_t i = 0; i < c.size(); ++i) {
    INFO(c[i].child.output());
    CHECK(c[i].child.output().find("[no_quorum]") == std::string::npos);
    for (auto& event : c[i].events(since))
      happened.insert(event["event"]);
  }
  CHECK(happened == std::set<std::string>{});
  CHECK(c[0].partitions() == before);
}
