// Actors of the program, and when they and the node end.
#include <test/catch.hpp>

#include <caf/scoped_actor.hpp>
#include <google/protobuf/wrappers.pb.h>

#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

caf::behavior helper() {
  return {[](int) {}};
}

caf::behavior mirror(partition*) {
  return {[](const std::string&, int x) { return x; }};
}

bool answers(node& by, const region& to) {
  caf::scoped_actor self{by.system()};
  bool out = false;
  self->request(to.router(), 30s, std::string{"k"}, 1)
      .receive([&](int) { out = true; }, [](const caf::error&) {});
  return out;
}

} // namespace

TEST_CASE("ends: hooks end with their actor, and what they hold",
          "[actor][node]") {
  using google::protobuf::Int64Value;
  auto held = std::make_shared<int>();
  caf::actor partition_itself; // as a helper of it would hold it
  node n;
  auto r = n.spawn_region(
      "r",
      [&](partition* self) -> caf::behavior {
        partition_itself = self;
        self->on_start([held](epoch) {});
        self->before_stop([held] {});
        self->on_save([held] { return std::string{}; });
        self->on_load([held](std::string_view) {});
        self->on_keys([held](const key_changes&) {});
        self->on_event([held](const std::string&, const Int64Value&) {});
        return mirror(self);
      },
      {.partitions = 1});
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, r));
  n.stop(GENERATE(node::stop_kind::now, node::stop_kind::drain));
  CHECK(eventually([&] { return held.use_count() == 1; }));
  partition_itself = nullptr;
}

TEST_CASE("ends: a router ends with its node, not with who is linked to it",
          "[actor][node]") {
  node n;
  auto r = n.spawn_region("r", mirror, {.partitions = 1});
  REQUIRE_FALSE(n.start());
  caf::scoped_actor self{n.system()};
  self->monitor(r.router());
  self->wait_for(n.system().spawn([&](caf::event_based_actor* client) {
    client->link_to(r.router());
    client->quit(caf::exit_reason::unknown);
  }));
  CHECK(answers(n, r));
  n.stop();
  caf::error why;
  self->receive([&](const caf::down_msg& x) { why = x.reason; },
                caf::after(10s) >> [] {});
  CHECK(why == caf::exit_reason::user_shutdown);
}

TEST_CASE("ends: a subscriber that has ended is let go", "[actor][node]") {
  node n;
  REQUIRE_FALSE(n.start());
  auto who = n.system().spawn(helper);
  n.subscribe(who);
  caf::anon_send_exit(who, caf::exit_reason::kill);
  auto address = std::exchange(who, nullptr).address();
  CHECK(eventually(
      [&] { return !caf::actor_cast<caf::strong_actor_ptr>(address); }));
}
