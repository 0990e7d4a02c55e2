// Effects and messages that wait while they are withdrawn. [INV-ENTITY-13]
#include <troupe/cluster/entity/format/control.hpp>

#include "fixture.hpp"

namespace probe {

TEST_CASE("outbox: a skipped message does not reach a receiver that returns",
          "[actor][entity]") {
  ids received;
  probed_cluster c{{1}};
  auto actors =
      c.spawn_region("actors",
                     [&](troupe::stateful_partition<Record>*) -> caf::behavior {
                       return {[&](const std::string&, const Note& note) {
                         received.push_back(note.id());
                       }};
                     },
                     {.partitions = 1,
                      .roles = {"absent"},
                      .durability = troupe::durability::none});
  c.run_for(1s);
  for (std::uint64_t id : {1, 2}) {
    auto request = step(id);
    request.set_target("actors");
    REQUIRE(c.ask("a", request));
  }
  troupe::proto::RetryParked skip;
  skip.set_skip_id(c.inspect<recorder>("a").effects(0).name());
  c.via(0).entity_port().start_and_wait(
      {.kind = troupe::entities::item_kind::control,
       .region = recorder::name,
       .key = "a",
       .type = troupe::entities::retry_type,
       .payload = skip.SerializeAsString(),
       .done = [](auto& result) { REQUIRE(result.code == errc::none); }});
  actors.set_roles({});
  c.run_until([&] { return !received.empty(); });
  CHECK(received == ids{2});
}

TEST_CASE("outbox: an owner without a lease starts no effect",
          "[actor][entity]") {
  int attempts = 0;
  probed_cluster c{{1}};
  c.provide<do_work>([&](const troupe::attempt&, const Work&) -> Result {
    ++attempts;
    throw std::runtime_error{"down"};
  });
  auto request = step(1);
  request.set_work(true);
  REQUIRE(c.ask("a", request));
  for (std::size_t node = 0; node < c.size(); ++node)
    c.isolate(node);
  c.run_for(1100ms);
  auto before = attempts;
  c.run_for(10s);
  CHECK(attempts == before);
  c.heal();
  c.run_until([&] { return attempts > before; });
}

} // namespace probe
