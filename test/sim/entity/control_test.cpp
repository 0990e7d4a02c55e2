// The calls that a partition answers itself.
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/proto/entity.pb.h>

#include "world.hpp"

namespace probe {

using namespace troupe::entities;

/// The code and the bytes of the reply.
static std::pair<troupe::errc, std::string>
call_control(world& w, const std::string& key, std::string_view type,
             std::string payload = {}) {
  std::pair<troupe::errc, std::string> reply;
  w.entity_port().start_and_wait(
      {.kind = item_kind::control,
       .region = recorder::name,
       .key = key,
       .type = type,
       .payload = std::move(payload),
       .done = [&](const outcome& result) {
         reply = {result.code, std::string{result.bytes}};
       }});
  return reply;
}

TEST_CASE("control: a full disk stops changes, but no reads", "[sim][entity]") {
  world w{1};
  auto key = key_in(0);
  auto is_stored = [&] {
    auto [code, bytes] = call_control(w, key, inspect_type);
    troupe::proto::EntityDetails details;
    REQUIRE(code == troupe::errc::none);
    REQUIRE(details.ParseFromString(bytes));
    return details.stored();
  };
  REQUIRE(w.call<recorder>(key, step(1)).get());
  w.set_writable(0, false);
  CHECK(call_control(w, key, erase_type).first == troupe::errc::overloaded);
  CHECK(is_stored());
  w.set_writable(0, true);
  CHECK(call_control(w, key, erase_type).first == troupe::errc::none);
  CHECK_FALSE(is_stored());
}

TEST_CASE("control: unknown, malformed and disguised commands are refused",
          "[sim][entity]") {
  world w{1};
  troupe::proto::ScanEntities drop;
  drop.set_modulus(world::initial_partitions);
  drop.mutable_pending()->set_action(
      troupe::proto::PendingCommand::ACTION_DROP);
  auto code_of = [&](std::string_view type, std::string payload) {
    return call_control(w, key_in(0), type, std::move(payload)).first;
  };
  CHECK(code_of("troupe.FromTheFuture", "") == troupe::errc::unknown_type);
  CHECK(code_of(scan_type, "\xff") == troupe::errc::unknown_type);
  CHECK(code_of(read_pending_type, drop.SerializeAsString())
        == troupe::errc::unknown_type);
  CHECK(code_of(change_pending_type, drop.SerializeAsString())
        == troupe::errc::none);
}

} // namespace probe
