// Announced restarts of processes that hand their durable partitions over.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>

#include <future>
#include <thread>

using namespace troupe::chaos;

namespace {

cluster_options handing_over() {
  return {3, 12, {"--durable", "--set", "restart_hands_over=true"}};
}

void wait_for_three_copies(cluster& c) {
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(3, 3); }));
}

} // namespace

TEST_CASE("a node restarts, and all partitions answer while it is away",
          "[chaos][durable][restart][quick]") {
  cluster c{handing_over()};
  c.start();
  wait_for_three_copies(c);
  load l{{c[0].http}};
  REQUIRE(l.flows(200));
  auto waited = std::async([&] {
    return run({TROUPECTL_PATH, "--addr", c[0].http, "restart", "n2", "--wait"},
               seconds{60});
  });
  CHECK(c[1].child.wait(seconds{30}) == 0);
  CHECK(eventually(seconds{5}, [&] {
    auto all = c[0].partitions();
    return !all.empty() && std::ranges::none_of(all, [](auto& p) {
      return p.owner == "n2";
    });
  }));
  REQUIRE(l.flows(200));
  c[1].start();
  auto said = waited.get();
  INFO(said.output);
  CHECK(said.status == 0);
  CHECK_THAT(said.output, troupe::test::has_text("other replicas run 4"));
  c.wait_balanced();
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
  CHECK(l.failed() + l.unknown() == 0);
}

TEST_CASE("all nodes restart at about the same time, and each ends in order",
          "[chaos][durable][restart][long]") {
  auto apart = milliseconds{GENERATE(0, 5, 20)};
  cluster c{handing_over()};
  c.start();
  wait_for_three_copies(c);
  load l{c.fronts()};
  REQUIRE(l.flows(200));
  l.stop();
  std::vector<counter_node*> agreed;
  for (auto* one : c.running()) {
    if (one->post("/v1/nodes/" + one->name + "/restart").good())
      agreed.push_back(one);
    else // the others have ended already
      one->child.kill();
    std::this_thread::sleep_for(apart);
  }
  REQUIRE(agreed.size() >= 2);
  for (auto* one : agreed) {
    auto status = one->child.wait(seconds{30});
    INFO(one->child.output());
    CHECK(status == 0);
  }
  c.start();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a node that is not up yet does not agree to a restart in vain",
          "[chaos][durable][restart]") {
  cluster c{handing_over()};
  c.start();
  auto& node = c[1];
  node.child.kill();
  node.start();
  REQUIRE(eventually(seconds{30}, [&] {
    return node.post("/v1/nodes/" + node.name + "/restart").good();
  }));
  auto status = node.child.wait(seconds{40});
  INFO(node.child.output());
  REQUIRE(status);
  CHECK(*status == 0);
}

TEST_CASE("a region that is taken out of the programs keeps its keepers",
          "[chaos][durable]") {
  cluster c{{3, 8, {"--durable"}}};
  c.start();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
  for (auto* node : c.running()) {
    REQUIRE(node->post("/v1/nodes/" + node->name + "/restart").good());
    REQUIRE(node->child.wait(seconds{30}) == 0);
    node->program = numbers_program();
    std::ranges::replace(node->flags, "--durable", "--region=other");
    node->start();
    REQUIRE(eventually(seconds{30}, [&] {
      auto rows = node->partitions();
      return node->ready() && !rows.empty()
             && std::ranges::count(rows, node->name, &partition_view::owner)
                    == 0;
    }));
  }
  CHECK(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
}
