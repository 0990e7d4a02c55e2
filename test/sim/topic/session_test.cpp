// One session of a hub, with scripted answers.
#include <test/catch.hpp>
#include <troupe/cluster/topic/hub_session.hpp>

namespace troupe::topics {

namespace {

struct silent_node final : hub_environment {
  node_start self() override { return {node_id{1}, incarnation{1}}; }
  key_layout layout_of(std::string_view) override { return {}; }
  void deliver(std::string_view, std::string_view,
               std::span<const proto::TopicItem* const>,
               std::span<subscription* const>) override {}
};

} // namespace

TEST_CASE("topics: leaves do not pile up for a suspended partition",
          "[sim][topic]") {
  silent_node node;
  subscription_index index;
  std::uint64_t last_id = 0;
  hub_session session{{"r", 0}, node, index, last_id};
  session.set_modulus(1);
  time now{};
  auto answer_all = [&](errc code, const std::string& bytes) {
    now += std::chrono::seconds{1};
    session.tick(now);
    std::vector<hub_request> requests;
    session.take_requests(requests);
    for (auto& one : requests)
      session.finished(now, one.id, code, bytes);
  };
  proto::TopicAnswer opened;
  opened.set_status(proto::TopicAnswer::DONE);
  for (std::uint64_t actor = 1; actor < 2 * stalled_leaves_max; ++actor) {
    subscription_ptr one{new subscription{actor, "Join", {}}};
    session.add(one, "k");
    if (actor == 1)
      answer_all(errc::none, opened.SerializeAsString());
    answer_all(errc::quarantined, {});
    session.remove(*one, false);
  }
  CHECK(session.is_unused(now + 2 * poll_time));
}

} // namespace troupe::topics
