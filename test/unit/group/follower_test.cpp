// What a member that does not lead sends to the one that does.
#include <test/catch.hpp>

#include <string>
#include <variant>
#include <vector>

#include <troupe/cluster/group/group_core.hpp>
#include <troupe/cluster/raft/codec.hpp>

using namespace troupe;
using namespace troupe::raft;

namespace {

constexpr member_id self{1};
constexpr member_id first{2};
constexpr member_id second{3};

struct follower {
  static recovered founded() {
    recovered out;
    out.snapshot = {log_index{1}, term{1}, {{self, first, second}, {}, {}, {}}};
    out.hard = {term{1}, {}, log_index{1}};
    return out;
  }

  void hear(member_id from, std::uint64_t in, message_body what) {
    proto::RaftMessage frame;
    to_proto(message{from, self, term{in}, std::move(what)}, frame);
    core.receive({}, from, group_frame::raft, frame.SerializeAsString());
  }

  void propose() {
    command_buffer commands;
    commands.add("x");
    core.propose({}, commands);
  }

  /// To whom messages of this type have left since the last call.
  template <class Body>
  std::vector<member_id> sent() {
    std::vector<member_id> out;
    for (auto& effect : core.take({})) {
      failed += std::holds_alternative<batch_failed>(effect) ? 1 : 0;
      if (auto* write = std::get_if<write_log>(&effect))
        core.persisted(write->batch.id);
      if (auto* frame = std::get_if<send_frame>(&effect)) {
        proto::RaftMessage parsed;
        REQUIRE(parsed.ParseFromString(frame->bytes));
        auto msg = from_proto(parsed);
        if (msg && std::holds_alternative<Body>(msg->body))
          out.push_back(frame->to);
      }
    }
    return out;
  }

  group_core core{{self, 1, 1, {}}, founded(), {}, {}};
  int failed = 0;
};

} // namespace

TEST_CASE("follower: commands and reads wait while the leader's link is down",
          "[unit][group]") {
  follower x;
  x.hear(first, 2, heartbeat{{}, 1});
  x.core.unreachable(first);
  auto next = GENERATE(first, second); // it is back, or there is another one
  auto hear_next = [&] { x.hear(next, next.value, heartbeat{{}, 2}); };
  SECTION("a command") {
    x.propose();
    CHECK(x.sent<forward_commands>().empty());
    hear_next();
    CHECK(x.sent<forward_commands>() == std::vector{next});
  }
  SECTION("a read") {
    x.core.read({}, read_mode::linearizable);
    CHECK(x.sent<read_request>().empty());
    hear_next();
    CHECK(x.sent<read_request>() == std::vector{next});
  }
}

TEST_CASE("follower: a command that waited for a leader belongs to its term",
          "[unit][group]") {
  follower x;
  x.propose();
  CHECK(x.sent<forward_commands>().empty());
  entry begins{term{2}, log_index{2}, {}};
  x.hear(first, 2,
         append_request{log_index{1}, term{1}, log_index{2}, {begins}});
  CHECK(x.sent<forward_commands>() == std::vector{first});
  CHECK(x.sent<forward_commands>().empty()); // and the entry is applied
  CHECK(x.failed == 0);
}
