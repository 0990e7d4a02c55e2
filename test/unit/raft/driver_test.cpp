// Changes of the voters, as whoever drives a core asks for them.
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include <test/catch.hpp>

#include <troupe/cluster/raft/driver.hpp>

namespace troupe::raft {

namespace {

/// Three voters and a learner; 1 leads. Disks and links take no time.
class driven_group {
public:
  driven_group() {
    recovered disk;
    disk.snapshot = {log_index{1}, term{1}, {}};
    disk.snapshot.conf.voters = {member_id{1}, member_id{2}, member_id{3}};
    disk.snapshot.conf.learners = {member_id{4}};
    disk.hard = {term{1}, {}, log_index{1}};
    for (std::uint64_t id = 1; id <= 4; ++id) {
      settings cfg;
      cfg.self = member_id{id};
      all_.try_emplace(id, cfg, disk);
    }
    for (int ticks = 0; ticks < 1000 && !leader().current().caught_up; ++ticks)
      tick();
    REQUIRE(leader().current().caught_up);
  }

  driver& leader() { return all_.at(1); }
  void set_dead(std::set<std::uint64_t> ids) { dead_ = std::move(ids); }

  /// Whether it comes into the leader's log, within a few beats.
  bool logs(member_change what) {
    auto before = leader().last();
    for (int ticks = 0; ticks < 3 && leader().last() == before; ++ticks) {
      leader().pursue(what);
      tick();
    }
    return leader().last() != before;
  }

private:
  void tick() {
    leader().tick();
    for (bool more = true; std::exchange(more, false);)
      for (auto& [id, one] : all_)
        for (; one.ready(); more = true)
          perform(one, one.take());
  }
  void perform(driver& one, const output& out) {
    for (const auto& message : out.now)
      if (!dead_.contains(message.to.value))
        all_.at(message.to.value).receive(message);
    if (out.persist)
      one.persisted(out.persist->id);
    for (const auto& entry : out.committed)
      one.give(entry);
    if (!out.committed.empty())
      one.applied(out.committed.back().index);
  }

  std::map<std::uint64_t, driver> all_;
  std::set<std::uint64_t> dead_;
};

} // namespace

TEST_CASE("raft: voters change when those that are needed then have shown that "
          "they live",
          "[unit][raft]") {
  driven_group group;
  const member_change promote{change_op::add_voter, member_id{4}};
  const member_change remove{change_op::remove, member_id{3}};
  SECTION("a learner that has just died gets no vote") {
    group.set_dead({4});
    CHECK_FALSE(group.logs(promote));
  }
  SECTION("one that lives does, beside a dead voter") {
    group.set_dead({3});
    CHECK(group.logs(promote));
  }
  SECTION("a voter stays while another has just died") {
    group.set_dead({2});
    CHECK_FALSE(group.logs(remove));
  }
  SECTION("a dead one goes") {
    group.set_dead({3});
    CHECK(group.logs(remove));
  }
  SECTION("answers do not count for the next change") {
    group.set_dead({4});
    CHECK_FALSE(group.logs(promote));
    group.set_dead({2});
    CHECK_FALSE(group.logs(remove));
  }
  SECTION("nobody is asked about a learner") {
    group.set_dead({2, 3, 4});
    CHECK(group.logs({change_op::remove, member_id{4}}));
  }
}

} // namespace troupe::raft
