#include <test/catch.hpp>
#include <test/entity_probe.hpp>
#include <troupe/cluster/entity/host/host.hpp>

namespace probe {

using namespace troupe::entities;

TEST_CASE("entities: a full partition in memory refuses only growth",
          "[unit][entity]") {
  struct : host_environment {
    std::optional<troupe::partition_id> locate(target_kind, std::string_view,
                                               std::string_view) override {
      return 0;
    }
    partition_format newest_format() override {
      return partition_format::newest;
    }
    bool is_out_of_time() override { return false; }
    void handler_failed(std::string_view, std::string_view,
                        std::string_view) override {}
  } node;
  host owner{typed_api<recorder>::type(), {0, nullptr}, node};
  owner.start(troupe::epoch{1}, {{1, 1}, 1});
  owner.begin_step({});
  auto resize = [&](std::string_view key, std::uint32_t bytes) {
    auto request = step(1);
    request.set_ballast_bytes(bytes);
    return owner.run_single(key, name_of<Step>(), request.SerializeAsString());
  };
  REQUIRE(resize("a", 1000).code == troupe::errc::none);
  REQUIRE(resize("b", 100'000).code == troupe::errc::none);
  owner.data().limits.partition_bytes = 50'000;
  auto refused = resize("a", 2000);
  CHECK(refused.code == troupe::errc::overloaded);
  CHECK(refused.bytes.contains("the entity's partition"));
  CHECK(resize("b", 0).code == troupe::errc::none);
  CHECK(resize("a", 2000).code == troupe::errc::none);
}

} // namespace probe
