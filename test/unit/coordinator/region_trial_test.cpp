// What would come of a change of a region, and what no leader proposes.
#include <test/catch.hpp>

#include "lab.hpp"
#include "words.hpp"

using namespace troupe;

namespace {

proto::ConfigureRegion change(const char* strategy) {
  proto::ConfigureRegion out;
  out.set_region("r");
  out.set_strategy(strategy);
  return out;
}

proto::CommandReply ask(coordinator_lab& l, const proto::ConfigureRegion& cmd) {
  proto::CommandRequest what;
  *what.mutable_map()->mutable_configure_region() = cmd;
  l.leader.request(l.now, {node_id{2}, 7}, what, l.map);
  auto answers = l.leader.take_answers();
  return answers.empty() ? proto::CommandReply{} : answers[0].reply;
}

} // namespace

TEST_CASE("coordinator: a change of a region is planned as it would be made, "
          "and not made",
          "[unit][coordinator]") {
  coordinator_lab l{3, 6};
  l.run();
  proto::MapSnapshot before;
  l.map.save(before);
  auto cmd = change("pinned");
  auto& rule = *cmd.add_strategy_options();
  rule.set_name("0-5");
  rule.set_value("n2");
  auto trial = l.leader.try_region(cmd, l.map);
  CHECK(trial.reply.code() == 0);
  CHECK(trial.change == "strategy balanced to pinned");
  CHECK(trial.reply.moves_size() == 4); // two are there
  for (auto& move : trial.reply.moves())
    CHECK(move.to() == "n2");
  proto::MapSnapshot after;
  l.map.save(after);
  CHECK(before.SerializeAsString() == after.SerializeAsString());
  SECTION("more partitions are told as such that nobody owns yet") {
    proto::ConfigureRegion more;
    more.set_region("r");
    more.set_partitions(8);
    CHECK(l.leader.try_region(more, l.map).reply.hint().find("--force")
          != std::string::npos);
    more.set_force(true);
    trial = l.leader.try_region(more, l.map);
    REQUIRE(trial.reply.moves_size() == 2);
    CHECK(trial.reply.moves(0).from() == "");
    CHECK(trial.reply.moves(0).partition() == 6);
  }
  SECTION("what would be refused is refused") {
    CHECK(trial.reply.detail() == "");
    trial = l.leader.try_region(change("none"), l.map);
    CHECK(trial.reply.code()
          == static_cast<std::uint32_t>(errc::invalid_setting));
    auto other = change("rendezvous");
    other.set_expected_version(999);
    trial = l.leader.try_region(other, l.map);
    CHECK(trial.reply.code() == static_cast<std::uint32_t>(errc::conflict));
  }
}

TEST_CASE("coordinator: an unknown overrun policy is refused",
          "[unit][coordinator]") {
  coordinator_lab l{3};
  proto::ConfigureRegion cmd;
  cmd.set_region("r");
  cmd.set_overrun(0);
  CHECK(ask(l, cmd).code() == 0);
  cmd.set_overrun(3);
  CHECK(ask(l, cmd).code()
        == static_cast<std::uint32_t>(errc::invalid_setting));
}

TEST_CASE("coordinator: a durable region does not keep running when cut off",
          "[unit][coordinator]") {
  coordinator_lab l{3, 6, {}, {}, "balanced", {}, durability::replicated};
  proto::ConfigureRegion cmd;
  cmd.set_region("r");
  cmd.set_keep_running(true);
  CHECK(ask(l, cmd).code()
        == static_cast<std::uint32_t>(errc::invalid_setting));
  cmd.set_keep_running(false);
  CHECK(ask(l, cmd).code() == 0);
}

TEST_CASE("coordinator: the plan of a drain moves only that node's partitions",
          "[unit][coordinator]") {
  coordinator_lab l{3, 6};
  l.run();
  auto plan = l.leader.try_drain(node_id{2}, l.map, l.now);
  REQUIRE(plan.moves_size() == 2);
  for (auto& move : plan.moves())
    CHECK(move.from() == "n2");
  CHECK(plan.moves(0).to() != plan.moves(1).to());
  CHECK(l.leader.try_drain(node_id{9}, l.map, l.now).code() != 0);
}
