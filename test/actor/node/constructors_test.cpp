// Constructors of partitions' states that take their time.
#include <test/catch.hpp>

#include <atomic>
#include <future>

#include "http_client.hpp"
#include "mirror.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

// Not a State: CAF would make that one without arguments.
class hesitant : public partition {
public:
  struct doorway {
    std::atomic<int> entered = 0;
    std::atomic<int> ended = 0;
    std::atomic<bool> is_open = false;

    void open() {
      is_open = true;
      is_open.notify_all();
    }
  };

  hesitant(caf::actor_config& cfg, partition_context context, doorway* door)
      : partition(cfg, std::move(context)), door_(door) {
    ++door_->entered;
    door_->is_open.wait(false);
  }

  caf::behavior make_behavior() override {
    return {[](const std::string&, int x) { return x; }};
  }
  void on_exit() override {
    ++door_->ended;
    partition::on_exit();
  }

private:
  doorway* door_;
};

} // namespace

TEST_CASE("constructors: one that waits is named, and other partitions go on",
          "[actor][node]") {
  hesitant::doorway door;
  auto options = with_http("n1");
  REQUIRE_FALSE(set_setting(options, "preset=fast"));
  REQUIRE_FALSE(set_setting(options, "stop_deadline=1000")); // over a lease
  node n{options};
  auto quick = n.spawn_region("quick", mirror, {.partitions = 1});
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, quick));
  auto slow = n.spawn_region<hesitant>("slow", {.partitions = 2}, &door);
  auto is_named = [&] {
    return ask_http(n, "GET", "/v1/health").body.find("a constructor of ")
           != std::string::npos;
  };
  CHECK(eventually(is_named));
  CHECK(answers(n, quick));
  CHECK(door.entered == 1);
  door.open();
  CHECK(answers(n, slow));
  CHECK(eventually([&] { return !is_named(); }));
}

TEST_CASE("constructors: a stop ends the actor of one that was at work",
          "[actor][node]") {
  hesitant::doorway door;
  node n{with_http("n1")};
  REQUIRE_FALSE(n.start());
  auto slow = n.spawn_region<hesitant>("slow", {.partitions = 8}, &door);
  REQUIRE(eventually([&] { return door.entered == 1; }));
  auto stop = std::async([&] { n.stop(node::stop_kind::now); });
  CHECK(stop.wait_for(200ms) == std::future_status::timeout);
  door.open();
  stop.get();
  CHECK(eventually([&] { return door.ended == door.entered; }));
}
