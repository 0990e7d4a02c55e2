// To whom a leader hands over.
#include <test/catch.hpp>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include <troupe/cluster/group/group_core.hpp>
#include <troupe/cluster/raft/codec.hpp>

using namespace troupe;
using namespace troupe::raft;

namespace {

/// Five members, with disks and links that take no time.
class five {
public:
  five() {
    auto members = roster::found({{"a:1"}, {"b:1"}, {"c:1"}, {"d:1"}, {"e:1"}});
    recovered disk;
    disk.snapshot = {log_index{1}, term{1}, members.wanted()};
    disk.hard = {term{1}, {}, log_index{1}};
    for (const auto& row : members.rows()) {
      auto id = row.id;
      cores_.try_emplace(id, group_config{id, id.value, id.value, {}}, disk,
                         members, now_);
    }
    run(10);
    REQUIRE(leader());
    for (auto& [id, core] : cores_)
      if (id != leader())
        followers.push_back(id);
  }

  void run(int elections) {
    const group_settings times;
    for (auto until = now_ + elections * times.election; now_ < until;) {
      now_ += times.tick;
      for (auto& [id, core] : cores_)
        core.tick(now_);
      while (perform()) {
      }
    }
  }

  /// Of the greatest term.
  member_id leader() const {
    leadership best;
    for (const auto& [id, core] : cores_)
      if (core.leadership().role == role::leader
          && core.leadership().term > best.term)
        best = core.leadership();
    return best.leader;
  }

  void cut(member_id x, member_id y) { cuts_.insert({{x, y}, {y, x}}); }
  group_core& operator[](member_id id) { return cores_.at(id); }
  boot_time now() const { return now_; }

  void demote(member_id id) {
    proto::GroupMemberCommand what;
    what.set_demote(id.value);
    cores_.at(id).wish(now_, what, true);
    while (perform()) {
    }
  }

  std::vector<member_id> followers; // at first
  member_id unwilling;              // answers, and never takes the lead

private:
  bool arrives(member_id from, const send_frame& frame) const {
    proto::RaftMessage what;
    return !cuts_.contains({from, frame.to})
           && !(frame.to == unwilling && what.ParseFromString(frame.bytes)
                && what.has_timeout_now());
  }

  bool perform() {
    bool any = false;
    for (auto& [id, core] : cores_)
      for (auto& effect : core.take(now_)) {
        any = true;
        if (auto* write = std::get_if<write_log>(&effect))
          core.persisted(write->batch.id);
        else if (auto* apply = std::get_if<apply_commands>(&effect))
          core.applied(apply->upto);
        else if (auto* frame = std::get_if<send_frame>(&effect);
                 frame != nullptr && arrives(id, *frame))
          cores_.at(frame->to).receive(now_, id, frame->kind, frame->bytes);
      }
    return any;
  }

  boot_time now_ = std::chrono::seconds{100};
  std::map<member_id, group_core> cores_;
  std::set<std::pair<member_id, member_id>> cuts_;
};

} // namespace

TEST_CASE("successor: a leader that is to go finds one that can lead",
          "[unit][group]") {
  five x;
  auto old = x.leader();
  x.demote(old);
  // The first one has all entries, and is asked first.
  auto first = x.followers[0];
  auto cut_from = [&](const std::vector<member_id>& others) {
    for (auto other : others)
      x.cut(first, other);
  };
  SECTION("it is dead") {
    cut_from(x.followers);
    cut_from({old});
  }
  SECTION("it reaches only the leader") {
    cut_from(x.followers);
  }
  SECTION("nothing comes of the offer") {
    x.unwilling = first;
  }
  x.run(20);
  REQUIRE(x.leader());
  CHECK(x.leader() != old);
  CHECK(x[x.leader()].conf().learners == std::vector{old});
}

TEST_CASE("successor: who is silent is not chosen", "[unit][group]") {
  five x;
  auto old = x.leader();
  x.cut(x.followers[0], old);
  x.run(3);
  x[old].transfer(x.now(), {});
  x.run(1);
  CHECK(x.leader() == x.followers[1]);
}
