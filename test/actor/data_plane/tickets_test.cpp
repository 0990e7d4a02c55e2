// Requests whose tickets are their numbers. [INV-STREAM-8]
#include <test/actor/plane_world.hpp>

#include <troupe/actors/caller/ask_service.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

/// Takes the place of a table that ends before its plane.
struct no_tickets final : sent_tickets {
  void replace(data_plane& plane, const caf::actor& any) {
    address_ = caf::actor_cast<caf::strong_actor_ptr>(any);
    plane.streams().set_tickets(*this);
    address_ = nullptr;
  }
  bool forget_stream(std::uint64_t) override { return false; }
  std::vector<std::uint64_t>
  forget_streams(const std::function<bool(const sent_on&)>&) override {
    return {};
  }
};

/// Node 3 pings a partition that runs on node 1.
struct ticket_world : world {
  ticket_world() : world{3} { place(1, epoch{5}, recorder(log)); }
  ~ticket_world() {
    static no_tickets none;
    asks.stop();
    run();
    none.replace(*on(3).plane, router(3));
  }

  void ping() {
    asks.start({.region = "r",
                .key = "k",
                .type = proto::Ping::descriptor()->full_name(),
                .timeout = 10min,
                .done =
                    [this](const calls::outcome& result) {
                      codes.push_back(result.code);
                    },
                .to = calls::receiver::partition_actor});
  }
  std::size_t in_slot() { return on(3).region->slots[0].requests.size(); }

  lines log;
  std::vector<errc> codes;
  ask_service asks{*on(3).plane};
};

using codes = std::vector<errc>;

} // namespace

TEST_CASE("tickets: a request enters its slot only when it comes back",
          "[actor][session]") {
  ticket_world w;
  w.ping();
  CHECK(w.in_slot() == 0);
  w.pause(1, epoch{5});
  w.run();
  CHECK(w.in_slot() == 1);
  w.on(3).plane->streams().owner_lost(node_id{1}, incarnation{1}, log_index{5});
  w.place(GENERATE(2, 3), epoch{9}, recorder(w.log));
  w.run();
  CHECK(w.codes == codes{errc::none});
  CHECK(w.in_slot() == 0);
}

TEST_CASE("tickets: one that the link refuses fails once", "[actor][session]") {
  ticket_world w;
  w.on(3).net.refuse[node_id{1}] = link::send_result::overloaded;
  w.ping();
  w.run();
  w.on(3).plane->streams().owner_lost(node_id{1}, incarnation{1}, log_index{5});
  w.run();
  CHECK(w.codes == codes{errc::overloaded});
}

TEST_CASE("tickets: a goodbye fails none whose reply waits in the mailbox",
          "[actor][session]") {
  ticket_world w;
  w.ping();
  w.deliver_one(3, 1);
  w.run_actors();
  REQUIRE(w.deliver_one(1, 3));
  w.goodbye(1, 3);
  w.run();
  CHECK(w.codes == codes{errc::none});
}

TEST_CASE("tickets: they fail with their stream, long before their timeouts",
          "[actor][session]") {
  ticket_world w;
  w.ping();
  auto& wire = w.wire[{node_id{3}, node_id{1}}];
  auto late = wire.front();
  wire.clear();
  SECTION("its owner is lost, after it has reported the request") {
    w.on(3).plane->slots().with_slot(w.key(), [](slot& at, slot_env& e) {
      at.core.processed(node_id{1}, epoch{5}, 1, e);
    });
    w.on(3).plane->streams().owner_lost(node_id{1}, incarnation{1},
                                        log_index{5});
  }
  SECTION("its fence is not answered") {
    w.place(2, epoch{9}, recorder(w.log));
    wire.clear();
    w.pass(1ms);
    w.pass(w.settings.fence_deadline + 1ms);
  }
  w.run();
  CHECK(w.codes == codes{errc::outcome_unknown});
  w.pause(1, epoch{5});
  wire.push_back(late); // so it comes back
  w.run();
  CHECK(w.codes.size() == 1);
  CHECK(w.in_slot() == 0);
}
