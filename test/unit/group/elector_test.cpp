#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <test/catch.hpp>
#include <test/sim/seeds.hpp>

#include <troupe/cluster/group/elector.hpp>
#include <troupe/cluster/raft/random.hpp>
#include <troupe/proto/group.pb.h>

using namespace troupe;
using namespace troupe::raft;
using namespace std::chrono_literals;

namespace {

// Electors whose messages go through a list, in which they may be lost. Whoever
// is switched off comes back from the record that was stored last.
class electorate {
public:
  electorate(std::uint64_t seed, std::size_t count, election_settings cfg = {})
      : luck_(seed), cfg_(cfg) {
    for (std::uint64_t i = 1; i <= count; ++i)
      all_.emplace_back(i);
    for (auto id : all_)
      start(id);
  }

  void start(member_id id) {
    auto stored =
        records_.count(id) ? std::optional{records_[id]} : std::nullopt;
    if (stored)
      REQUIRE(elector::is_record(*stored));
    members_[id] =
        std::make_unique<elector>(cfg_, id, luck_.next(), all_, stored, now_);
    work(id);
  }
  void stop(member_id id) { members_.erase(id); }
  elector& operator[](member_id id) { return *members_.at(id); }
  bool runs(member_id id) const { return members_.count(id) != 0; }

  void work(member_id id) {
    for (bool again = true; again && runs(id);) {
      auto out = members_.at(id)->take();
      for (auto& [to, bytes] : out.send)
        frames_.push_back({id, to, bytes});
      if (!out.ended.empty()) {
        ended[id] = out.ended;
        return stop(id);
      }
      if (!out.corrected.empty())
        corrected[id] = out.corrected;
      for (auto& x : out.leaders) {
        told_[id] = x;
        if (x.role != role::leader)
          continue;
        auto [i, fresh] = leaders_.insert({x.term, id});
        if (i->second != id)
          two_leaders_ = true;
      }
      again = out.store.has_value();
      if (!again)
        break;
      if (dies_storing_ != 0 && luck_.below(dies_storing_) == 0)
        return stop(id); // before it reached the disk
      records_[id] = *out.store;
      if (dies_storing_ != 0 && luck_.below(dies_storing_) == 0)
        return stop(id); // right after
      members_.at(id)->stored();
    }
  }

  // Some ticks, in which `loss` percent of the messages are lost.
  void run(int ticks, std::uint64_t loss = 0) {
    for (int i = 0; i < ticks; ++i) {
      now_ += cfg_.tick;
      for (auto id : std::vector{all_}) {
        if (!runs(id))
          continue;
        members_.at(id)->tick(now_);
        work(id);
      }
      for (std::size_t k = 0; k < frames_.size(); ++k) {
        auto x = frames_[k];
        if (!runs(x.to) || luck_.below(100) < loss
            || cut_.count(x.from) != cut_.count(x.to))
          continue;
        members_.at(x.to)->receive(x.from, x.bytes);
        work(x.to);
      }
      frames_.clear();
    }
  }

  // Whom all that run and are connected take for the leader.
  member_id leader() const {
    std::set<member_id> out;
    for (auto& [id, x] : members_)
      out.insert(x->leadership().leader);
    return out.size() == 1 ? *out.begin() : member_id{};
  }

  // Everybody that runs was told of this leader, in one term.
  bool all_told(member_id leader) const {
    for (auto& [id, x] : members_) {
      auto last = told_.find(id);
      if (last == told_.end() || last->second.leader != leader
          || last->second.term != told_.at(leader).term
          || (last->second.role == role::leader) != (id == leader))
        return false;
    }
    return true;
  }

  leadership told(member_id id) const { return told_.at(id); }

  void cut(member_id id) { cut_.insert(id); }
  void heal() { cut_.clear(); }
  void let_die(std::uint64_t one_in) { dies_storing_ = one_in; }
  std::vector<member_id>& all() { return all_; }
  bool two_leaders() const { return two_leaders_; }
  std::size_t terms_led() const { return leaders_.size(); }
  random_engine& luck() { return luck_; }

  // The list gets longer, and the new ones start with it.
  void lengthen(std::uint64_t to) {
    auto before = all_.size();
    while (all_.size() < to)
      all_.emplace_back(all_.size() + 1);
    for (auto i = before; i < to; ++i)
      start(all_[i]);
  }

  // As a release stored them that knew nothing of founders.
  void drop_founders() {
    for (auto& [id, bytes] : records_) {
      proto::ElectionRecord record;
      REQUIRE(record.ParseFromString(bytes));
      record.clear_founders();
      bytes = record.SerializeAsString();
      start(id);
    }
  }

  std::map<member_id, std::string> ended;
  std::map<member_id, std::string> corrected;

private:
  struct frame {
    member_id from;
    member_id to;
    std::string bytes;
  };

  random_engine luck_;
  election_settings cfg_;
  boot_time now_{0};
  std::vector<member_id> all_;
  std::map<member_id, std::unique_ptr<elector>> members_;
  std::map<member_id, std::string> records_;
  std::vector<frame> frames_;
  std::set<member_id> cut_;
  std::map<term, member_id> leaders_;
  std::map<member_id, leadership> told_; // the last
  bool two_leaders_ = false;
  std::uint64_t dies_storing_ = 0;
};

election_settings at_least(std::size_t min, std::size_t max = 0) {
  election_settings out;
  out.members_min = min;
  out.members_max = max;
  return out;
}

} // namespace

TEST_CASE("[ER-1] election: fewer than the minimum elect nobody",
          "[unit][group]") {
  electorate x{1, 2, at_least(3)};
  x.run(200);
  CHECK(x.terms_led() == 0);
  CHECK(x[member_id{1}].leadership().term == term{1}); // nor did anyone try
  electorate y{1, 3, at_least(3)};
  y.run(200);
  CHECK(y.leader());
}

TEST_CASE("[ER-2] election: all are told of one leader", "[unit][group]") {
  for (auto seed : troupe::test::seeds_of(20)) {
    INFO(troupe::test::replay_of(seed));
    electorate x{seed, 1 + seed % 6};
    x.run(120);
    REQUIRE(x.leader());
    CHECK(x.all_told(x.leader()));
    CHECK_FALSE(x.two_leaders());
  }
}

TEST_CASE("[ER-3] election: split votes end, in a higher term",
          "[unit][group]") {
  // So few ticks that many ask at once.
  election_settings cfg;
  cfg.election = 100ms;
  for (auto seed : troupe::test::seeds_of(30)) {
    INFO(troupe::test::replay_of(seed));
    electorate x{seed, 4, cfg};
    x.run(150, 20);
    x.run(100);
    CHECK(x.leader());
    CHECK_FALSE(x.two_leaders());
  }
}

TEST_CASE("[HR-4] election: an even group needs a true majority",
          "[unit][group]") {
  for (std::size_t size : {2, 4, 6}) {
    electorate x{size, size};
    x.run(120);
    auto leader = x.leader();
    REQUIRE(leader);
    std::size_t stopped = 0;
    for (auto id : x.all())
      if (id != leader && stopped < size / 2) {
        x.stop(id);
        ++stopped;
      }
    x.run(200);
    CHECK_FALSE(x.leader()); // half is not more than half
  }
}

TEST_CASE("[ER-4] election: members come and go through the leader",
          "[unit][group]") {
  electorate x{3, 3, at_least(1, 4)};
  x.run(120);
  auto leader = x.leader();
  REQUIRE(leader);
  auto follower = member_id{leader.value % 3 + 1};
  CHECK(x[follower].add(member_id{4})); // passed on
  x.run(20);
  x.all().emplace_back(4);
  x.start(member_id{4});
  x.run(40);
  CHECK(x[leader].members().size() == 4);
  CHECK(x[leader].add(member_id{4}));
  x.run(10);
  CHECK(x[leader].members().size() == 4); // once
  CHECK(x[leader].add(member_id{5}).why == code::too_many_members);
  SECTION("a leader that is removed is succeeded") {
    CHECK(x[leader].remove(leader));
    x.run(10);
    x.stop(leader);
    x.run(200);
    CHECK(x.leader());
    CHECK(x.leader() != leader);
    CHECK(x[x.leader()].members().size() == 3);
  }
}

TEST_CASE("election: who is left alone leads after a restart",
          "[unit][group]") {
  electorate x{3, 2};
  x.run(120);
  auto leader = x.leader();
  REQUIRE(leader);
  member_id other{3 - leader.value};
  CHECK(x[leader].remove(other));
  x.run(20);
  x.stop(other);
  x.start(leader);
  x.run(120);
  CHECK(x[leader].members() == std::vector{leader});
  CHECK(x.leader() == leader);
}

TEST_CASE("election: no change is made after which nobody could go on",
          "[unit][group]") {
  electorate x{3, 3, at_least(3)};
  x.run(120);
  auto leader = x.leader();
  REQUIRE(leader);
  CHECK(x[leader].remove(leader).why == code::too_few_voters);
  CHECK(x[leader].add({}).why == code::change_invalid);
  CHECK(x[leader].remove({}).why == code::change_invalid);
  CHECK(find_flaw({.tick = 1ms, .election = 20min}) != "");
}

TEST_CASE("election: a leader removes the dead before the living",
          "[unit][group]") {
  electorate e{1, 3};
  e.run(100);
  auto leader = e.leader();
  auto others = e.all();
  std::erase(others, leader);
  e.stop(others[0]);
  e.run(100);
  CHECK(e[leader].remove(others[1]).why == code::too_few_voters);
  CHECK(e[others[1]].remove(others[1])); // a follower cannot tell
  e.work(others[1]);
  e.run(100);
  REQUIRE(e.leader() == leader);
  auto asker = GENERATE(true, false) ? leader : others[1];
  CHECK(e[asker].remove(others[0]));
  e.work(asker);
  e.run(100);
  CHECK(e[leader].members().size() == 2);
  CHECK(e.leader() == leader);
}

TEST_CASE("[ER-5] election: losing the leader is told too", "[unit][group]") {
  electorate x{5, 3};
  x.run(120);
  auto leader = x.leader();
  REQUIRE(leader);
  x.cut(leader);
  x.run(200);
  CHECK(x[leader].leadership().role != role::leader);
  CHECK_FALSE(x[leader].leadership().leader);
  CHECK_FALSE(x.told(leader).leader); // as an event, not only when asked
  x.heal();
  x.run(100);
  CHECK(x.leader());
}

TEST_CASE("election: never two leaders in a term, whoever dies when",
          "[unit][group]") {
  std::size_t led = 0;
  for (auto seed : troupe::test::seeds_of(200)) {
    INFO(troupe::test::replay_of(seed));
    electorate x{seed, 3 + seed % 3};
    x.let_die(12);
    for (int i = 0; i < 60; ++i) {
      x.run(8, 10);
      for (auto id : x.all())
        if (!x.runs(id))
          x.start(id);
      if (x.luck().below(4) == 0)
        x.stop(x.all()[x.luck().below(x.all().size())]);
    }
    led += x.terms_led();
    REQUIRE_FALSE(x.two_leaders());
    x.let_die(0);
    for (auto id : x.all())
      if (!x.runs(id))
        x.start(id);
    x.run(300);
    CHECK(x.leader());
  }
  CHECK(led > troupe::test::by_tier(20u, 400u));
}

TEST_CASE("election: a longer list elects no second leader", "[unit][group]") {
  for (auto seed : troupe::test::seeds_of(40)) {
    INFO(troupe::test::replay_of(seed));
    std::uint64_t before = seed % 2 == 0 ? 1 : 3;
    electorate x{seed, before};
    x.run(120);
    auto leader = x.leader();
    REQUIRE(leader);
    auto led = x.terms_led();
    x.lengthen(2 * before + 1);
    x.run(200, 10);
    CHECK(x.ended.empty());
    CHECK(x.corrected.size() == before + 1);
    for (auto id : x.all()) {
      CHECK(x[id].members().size() == before);
      if (id.value > before)
        CHECK_FALSE(x[id].leadership().leader);
    }
    if (before == 1)
      CHECK(x.terms_led() == led);
    x.run(120);
    // One at a time, and each sees the members that the others see.
    for (auto id = before + 1; id <= 2 * before + 1; ++id) {
      REQUIRE(x[member_id{1}].add(member_id{id}));
      x.run(40);
      CHECK(x[member_id{id}].members().size() == id);
    }
    CHECK(x.leader());
    CHECK_FALSE(x.two_leaders());
  }
}

TEST_CASE("election: who is counted in by a second one ends, and the terms go "
          "on above its own",
          "[unit][group]") {
  const member_id first{1};
  electorate x{7, 1};
  for (int i = 0; i < 5; ++i) { // a term for each start
    x.run(60);
    x.start(first);
  }
  x.run(60);
  auto last = x[first].leadership().term;
  x.cut(first);
  x.lengthen(3);
  x.run(120);
  REQUIRE(x[member_id{2}].leadership().leader);
  REQUIRE(x[member_id{2}].leadership().term < last);
  x.heal();
  x.run(120);
  REQUIRE(x.ended.size() == 1);
  CHECK_THAT(x.ended[first], troupe::test::has_text("founded by 1, 2, 3,"));
  REQUIRE(x.leader());
  CHECK(x[x.leader()].leadership().term > last);
}

TEST_CASE("election: records without founders go on, and take in members with "
          "any list",
          "[unit][group]") {
  electorate x{9, 3};
  x.run(120);
  x.drop_founders();
  x.run(120);
  for (std::uint64_t id = 4; id <= 5; ++id) {
    x.lengthen(id);
    REQUIRE(x[member_id{1}].add(member_id{id}));
    x.run(40);
  }
  for (std::uint64_t id = 4; id <= 5; ++id) {
    REQUIRE(x.leader());
    REQUIRE(x[x.leader()].transfer(member_id{id}));
    x.run(40);
    CHECK(x.leader() == member_id{id});
  }
  CHECK(x.ended.empty());
}

TEST_CASE("election: what is no record is not taken for one", "[unit][group]") {
  CHECK_FALSE(elector::is_record(""));
  CHECK_FALSE(elector::is_record("something else"));
}
