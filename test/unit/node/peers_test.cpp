#include <test/catch.hpp>

#include <troupe/cluster/node/peers.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// A map of nodes 1 to 3 as `peers` of node 1 see it.
struct peers_lab {
  shard_map map;
  std::uint64_t at = 0;
  peers all{node_id{1}, 2s};

  peers_lab() {
    proto::MapEntry entry;
    for (std::uint64_t id : {1, 2, 3}) {
      auto& cmd = *entry.add_commands()->mutable_admit_node();
      cmd.set_uuid(std::string(16, static_cast<char>(id)));
      cmd.set_name("n" + std::to_string(id));
      cmd.set_address("h" + std::to_string(id) + ":1");
    }
    map.apply(log_index{++at}, entry);
  }
  template <class F>
  void change(F make) {
    proto::MapEntry entry;
    make(*entry.add_commands());
    map.apply(log_index{++at}, entry);
  }
  std::string dialled(boot_time now, bool up = true) {
    std::string out;
    for (auto& one : all.update(now, map, up))
      out += one.address + " ";
    return out;
  }
  /// Node 2 was up once, and is replaced by node 4; "n5" gets its id.
  void pass_id_on() {
    change([](proto::MapCommand& to) {
      auto& cmd = *to.mutable_node_down();
      cmd.set_node(2);
      cmd.set_incarnation(1);
    });
    admit(4, "n2");
    raft::configuration members;
    members.voters = {node_id{1}, node_id{3}, node_id{4}};
    map.apply_members(log_index{++at}, members);
    admit(5, "n5");
    REQUIRE(map.node(node_id{2})->name == "n5");
  }
  void admit(char number, const std::string& name) {
    change([&](proto::MapCommand& to) {
      auto& cmd = *to.mutable_admit_node();
      cmd.set_uuid(std::string(16, number));
      cmd.set_name(name);
      cmd.set_address("h" + std::to_string(number) + ":1");
    });
  }
  void leave(std::uint64_t id) {
    change([&](proto::MapCommand& to) {
      auto& cmd = *to.mutable_node_left();
      cmd.set_node(id);
      cmd.set_incarnation(map.node(node_id{id})->incarnation.value);
    });
  }
};

} // namespace

TEST_CASE("peers: who left is let go after its farewell, unless it is back",
          "[unit][node]") {
  peers_lab l;
  REQUIRE(l.dialled(1s) == "h2:1 h3:1 ");
  CHECK(l.all.let_go(1s).empty());
  l.leave(3);
  REQUIRE(l.map.node(node_id{3})->liveness == liveness::left);
  CHECK(l.dialled(5s) == "h2:1 ");
  CHECK(l.all.let_go(6999ms).empty());
  CHECK(l.all.let_go(7s) == std::vector{node_id{3}});
  CHECK(l.all.let_go(9s).empty());
}

TEST_CASE("peers: an address that is heard is used until the node starts anew",
          "[unit][node]") {
  peers_lab l;
  l.all.listens(*l.map.node(node_id{2}), "h9:1");
  CHECK(l.dialled(1s) == "h9:1 h3:1 ");
  l.change([&](proto::MapCommand& to) {
    auto& cmd = *to.mutable_node_up();
    cmd.set_node(2);
    cmd.set_incarnation(l.map.node(node_id{2})->incarnation.value + 1);
    cmd.set_address("h8:1");
  });
  CHECK(l.dialled(1s) == "h8:1 h3:1 ");
}

TEST_CASE("peers: the next bearer of an id has neither the address nor the "
          "start of the last one",
          "[unit][node]") {
  peers_lab l;
  l.change([](proto::MapCommand& to) {
    auto& cmd = *to.mutable_node_up();
    cmd.set_node(2);
    cmd.set_incarnation(1);
    cmd.set_address("h2:1");
  });
  l.all.listens(*l.map.node(node_id{2}), "h9:1");
  l.pass_id_on();
  CHECK(l.dialled(1s, GENERATE(true, false)) == "h5:1 h3:1 h4:1 ");
  CHECK(l.all.update(1s, l.map).front().incarnation == incarnation{2});
}

TEST_CASE("peers: members that the map lacks are dialled until this node is up",
          "[unit][node]") {
  peers_lab l;
  l.all.is_member(node_id{1}, std::string(16, 1), "h1:1");
  l.all.is_member(node_id{2}, std::string(16, 5), "h5:1");
  l.all.is_member(node_id{4}, std::string(16, 4), "h4:1");
  CHECK(l.dialled(1s, false) == "h5:1 h4:1 h3:1 ");
  CHECK(l.all.let_go(1s).empty());
  CHECK(l.dialled(2s) == "h2:1 h3:1 ");
  CHECK(l.all.let_go(2s) == std::vector{node_id{4}});
  CHECK(l.dialled(3s, false) == "h2:1 h3:1 ");
}

TEST_CASE("peers: so is one that has left the map, as it may be back and lead",
          "[unit][node]") {
  peers_lab l;
  l.leave(3);
  CHECK(l.dialled(1s, false) == "h2:1 ");
  l.all.is_member(node_id{3}, std::string(16, 3), "h9:1");
  CHECK(l.dialled(1s, false) == "h9:1 h2:1 ");
  CHECK(l.dialled(2s) == "h2:1 ");
}

TEST_CASE("peers: who says hello is the one in the map, or a newcomer",
          "[unit][node]") {
  peers_lab l;
  auto* known = l.map.node(node_id{2});
  link::identity who;
  who.node = node_id{2};
  who.name = "n2";
  who.incarnation = known->incarnation;
  who.uuid.fill(2);
  CHECK_FALSE(refuse_stranger(who, nullptr));
  CHECK_FALSE(refuse_stranger(who, known));
  auto code = [&] {
    auto why = refuse_stranger(who, known);
    REQUIRE(why);
    return static_cast<errc>(why->owner_code);
  };
  who.uuid.fill(7);
  CHECK(code() == errc::foreign_node); // it was replaced, and has to end
  CHECK(refuse_stranger(who, known, true));
  ++who.incarnation.value;
  CHECK(code() == errc::none); // perhaps it replaces that one: it asks again
  CHECK_FALSE(refuse_stranger(who, known, true)); // it has, by its own map
}

TEST_CASE("peers: a node that is not up dials later starts than its map has",
          "[unit][node]") {
  peers_lab lab;
  lab.all.is_at_least(node_id{2}, incarnation{5});
  CHECK(lab.all.update(0s, lab.map, false).at(0).incarnation == incarnation{5});
  CHECK(lab.all.update(0s, lab.map, true).at(0).incarnation < incarnation{5});
}
