#include <test/catch.hpp>
#include <test/entity_catalog.hpp>
#include <troupe/nats.hpp>

#include "post_office.hpp"

namespace troupe::test {

TEST_CASE("mirrors: a stream gets states and erasures with their versions",
          "[actor][nats]") {
  post_office server;
  auto publish = *nats::client{{.servers = {server.url()}}}.mirror(
      {.subject = "mail.{{key}}"});
  auto state = probe::article_of("alice", 1);
  mirror_batch<probe::Article> batch{{{"a", state}, {"b *", {}}}, 7};
  publish(batch);
  CHECK(server.letter(1)
        == "mail.a probe.Article " + state.SerializeAsString());
  CHECK(server.letter(2) == "mail.b%20%2A  ");
  natsMsg* erasure = nullptr;
  REQUIRE(js_GetMsg(&erasure, server.streams, "MAIL", 2, nullptr, nullptr)
          == NATS_OK);
  for (auto [name, expected] :
       {std::pair{"troupe-version", "7"}, {"troupe-erased", "true"}}) {
    const char* value = nullptr;
    REQUIRE(natsMsgHeader_Get(erasure, name, &value) == NATS_OK);
    CHECK(std::string{value} == expected);
  }
  natsMsg_Destroy(erasure);
  batch.rows[0].state->set_owner(std::string(2000, 'x'));
  CHECK_THROWS_WITH(publish(batch), has_text("no stream has stored"));
}

} // namespace troupe::test
