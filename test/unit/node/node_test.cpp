// One node between raft, the map and its partitions: what leaves when, and in
// which order.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;
using lab = node_lab;

TEST_CASE("node: no acknowledgement and no vote leaves before it is on disk",
          "[unit][node]") {
  lab l;
  SECTION("a vote") {
    l.say(raft::vote_request{log_index{1}, raft::term{1}, false});
    REQUIRE(l.count<persist>() > 0);
    CHECK_FALSE(l.said<raft::vote_reply>());
    l.persist_all();
    CHECK(l.said<raft::vote_reply>());
  }
  SECTION("an entry") {
    proto::MapEntry entry;
    l.up(entry, 1);
    l.append(entry);
    REQUIRE(l.count<persist>() > 0);
    CHECK_FALSE(l.said<raft::append_reply>());
    l.persist_all();
    CHECK(l.said<raft::append_reply>());
  }
}

TEST_CASE("node: of one entry, who is lost is told first, then routes, then "
          "what starts and stops here",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& down = *entry.add_commands()->mutable_node_down();
  down.set_node(3);
  down.set_incarnation(1);
  l.fill(*entry.add_commands()->mutable_assign()->add_rows(), 0, 1);
  l.fill(*entry.add_commands()->mutable_pause()->add_rows(), 1, 2);
  l.run(entry);
  CHECK(l.place<owner_lost>() < l.place<nodes_changed>());
  CHECK(l.place<nodes_changed>() < l.place<route_changed>());
  CHECK(l.place<route_changed>() < l.place<start_actor>());
  std::map<partition_key, std::size_t> routed;
  for (std::size_t i = 0; i < l.effects.size(); ++i) {
    if (auto* x = std::get_if<route_changed>(&l.effects[i]))
      routed[x->key] = i;
    if (auto* x = std::get_if<stop_actor>(&l.effects[i]))
      CHECK(routed.at(x->key) < i);
    if (auto* x = std::get_if<start_actor>(&l.effects[i]))
      CHECK(routed.at(x->key) < i);
  }
  CHECK(l.count<stop_actor>() == 1);
  CHECK(l.count<start_actor>() == 1);
}

TEST_CASE("node: streams to a node that went in order wait for its goodbye",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& intent = *entry.add_commands()->mutable_set_intent();
  intent.set_node(3);
  intent.set_intent(proto::INTENT_RESTART);
  l.run(entry);
  entry.Clear();
  auto& down = *entry.add_commands()->mutable_node_down();
  down.set_node(3);
  down.set_incarnation(1);
  l.run(entry);
  auto index = l.core->applied();
  CHECK(l.count<owner_lost>() == 0);
  SECTION("for so long") {
    l.now += l.core->config().settings.farewell;
    l.core->tick(l.now, 0);
    l.collect();
    auto& lost = std::get<owner_lost>(l.effects[l.place<owner_lost>()]);
    CHECK(lost.node == node_id{3});
    CHECK(lost.upto == incarnation{1});
    CHECK(lost.at == index);
  }
  SECTION("or for the end of its session") {
    l.core->session_ended(l.now, node_id{3});
    l.now += l.core->config().settings.farewell;
    l.core->tick(l.now, 0);
    l.collect();
    CHECK(l.count<owner_lost>() == 0);
  }
  SECTION("or until it is back") {
    entry.Clear();
    auto& up = *entry.add_commands()->mutable_node_up();
    up.set_node(3);
    up.set_incarnation(2);
    up.set_boot_id(302);
    l.run(entry);
    auto& lost = std::get<owner_lost>(l.effects[l.place<owner_lost>()]);
    CHECK(lost.upto == incarnation{1}); // and not those to the new start
  }
}

TEST_CASE("node: a snapshot has no effect before it is durable, then all at "
          "once",
          "[unit][node]") {
  lab l;
  l.running();
  auto before = l.core->map().version();
  // What the leader's map became meanwhile: 3 is down, and 2 has all.
  proto::MapSnapshot base;
  l.core->map().save(base);
  shard_map far;
  REQUIRE(far.restore(base));
  proto::MapEntry entry;
  auto& down = *entry.add_commands()->mutable_node_down();
  down.set_node(3);
  down.set_incarnation(1);
  auto& assign = *entry.add_commands()->mutable_assign();
  l.fill(*assign.add_rows(), 0, 2);
  l.fill(*assign.add_rows(), 1, 2);
  far.apply(log_index{50}, entry);
  proto::MapSnapshot snapshot;
  far.save(snapshot);
  auto bytes = snapshot.SerializeAsString();
  raft::snapshot_meta meta{log_index{50}, l.term, l.start.conf};
  proto::SnapshotChunk chunk;
  raft::to_proto(meta, *chunk.mutable_meta());
  chunk.set_term(l.term.value);
  chunk.set_total(bytes.size());
  auto middle = bytes.size() / 2;
  chunk.set_data(bytes.substr(0, middle));
  auto arrive = [&] {
    l.core->receive(l.now, node_id{2}, frame_kind::snapshot_chunk,
                    chunk.SerializeAsString());
    l.collect();
  };
  arrive();
  arrive(); // said twice
  CHECK(l.count<store_snapshot>() == 0);
  chunk.set_offset(middle);
  chunk.set_data(bytes.substr(middle));
  arrive();
  CHECK(l.count<store_snapshot>() == 1);
  // An offer before the bytes are durable is as if it was lost.
  l.say(raft::snapshot_offer{meta});
  l.persist_all();
  CHECK(l.core->map().version() == before);
  l.core->snapshot_stored(l.now, log_index{50});
  l.collect();
  l.say(raft::snapshot_offer{meta});
  REQUIRE(l.count<persist>() == 1);
  CHECK(l.core->map().version() == before);
  CHECK(l.count<route_changed>() == 0);
  CHECK(l.count<kill_actor>() == 0);
  l.persist_all();
  CHECK(l.core->map().version() == log_index{50});
  CHECK(l.place<owner_lost>() < l.place<route_changed>());
  CHECK(l.count<route_changed>() == 2);
  CHECK(l.count<kill_actor>() == 1);
  CHECK(l.place<route_changed>() < l.place<kill_actor>());
}

TEST_CASE("node: a snapshot of its own that failed is followed by another",
          "[unit][node]") {
  lab l;
  auto entries = [&](std::uint64_t count) {
    raft::append_request out;
    out.prev_index = log_index{l.last};
    out.prev_term = l.last == 1 ? raft::term{1} : l.term;
    for (; count > 0; --count)
      out.entries.push_back(
          {l.term, log_index{++l.last}, std::make_shared<const std::string>()});
    out.commit = log_index{l.last};
    l.say(out);
    l.persist_all();
  };
  auto every = cluster_settings{}.snapshot_every;
  entries(every);
  CHECK(l.count<save_snapshot>() == 1);
  l.core->snapshot_failed();
  entries(every - 1);
  CHECK(l.count<save_snapshot>() == 1);
  entries(1);
  CHECK(l.count<save_snapshot>() == 2);
}

TEST_CASE("node: few entries that change many partitions make a snapshot, too",
          "[unit][node]") {
  lab l;
  l.running();
  auto every = cluster_settings{}.snapshot_every;
  std::uint64_t entries = 0;
  for (; entries < every && l.count<save_snapshot>() == 0; ++entries) {
    proto::MapEntry entry;
    auto& assign = *entry.add_commands()->mutable_assign();
    for (partition_id p : {0, 1})
      l.fill(*assign.add_rows(), p, 2);
    l.effects.clear();
    l.run(entry);
  }
  CHECK(entries <= every / 2);
  CHECK(entries > every / 3);
}

TEST_CASE("node: what follows an entry that it cannot read is neither applied "
          "nor saved",
          "[unit][node]") {
  lab l;
  l.running();
  raft::append_request out;
  out.prev_index = log_index{l.last};
  out.prev_term = l.term;
  auto good = std::make_shared<const std::string>();
  auto bad = std::make_shared<const std::string>("\xff");
  for (auto i = cluster_settings{}.snapshot_every; i > 0; --i)
    out.entries.push_back({l.term, log_index{++l.last}, i == 2 ? bad : good});
  out.commit = log_index{l.last};
  l.say(out);
  l.persist_all();
  CHECK(l.count<stop_process>() == 1);
  CHECK(l.count<save_snapshot>() == 0);
  CHECK(l.core->applied().value == l.last - 2);
}

TEST_CASE("node: malformed input is counted and changes nothing else",
          "[unit][node]") {
  lab l;
  l.running();
  auto version = l.core->map().version();
  auto counted = l.core->malformed();
  for (int kind = 0; kind < 256; ++kind)
    for (std::string bytes : {"\xff\xff\xff", "\x0a\xff", "\x08"})
      l.core->receive(l.now, node_id{2}, static_cast<frame_kind>(kind), bytes);
  l.collect();
  CHECK(l.core->malformed() == counted + 256 * 3);
  CHECK(l.core->map().version() == version);
  CHECK(l.effects.empty());
}

TEST_CASE("node: raft messages in another node's name are malformed",
          "[unit][node]") {
  lab l;
  l.running();
  auto counted = l.core->malformed();
  proto::RaftMessage bytes;
  raft::to_proto({node_id{3}, node_id{1}, raft::term{9},
                  raft::vote_request{log_index{99}, raft::term{9}, true}},
                 bytes);
  l.core->receive(l.now, node_id{2}, frame_kind::raft,
                  bytes.SerializeAsString());
  l.collect();
  CHECK(l.core->malformed() == counted + 1);
  CHECK(l.effects.empty());
}

TEST_CASE("node: an echo counts once its index is applied, and only for this "
          "start",
          "[unit][node]") {
  lab l;
  l.running();
  SECTION("of this start") {
    l.echo(l.now - 10ms, l.last + 1);
    CHECK(l.count<lease_extended>() == 0);
    l.run({});
    CHECK(l.count<lease_extended>() == 1);
    CHECK(l.core->lease_end() == l.now - 10ms + cluster_settings{}.lease);
  }
  SECTION("of another") {
    l.echo(l.now - 10ms, 0, 2);
    CHECK(l.count<lease_extended>() == 0);
  }
}

TEST_CASE("node: [SF-10] [R-3] states of partitions it has nothing to do with "
          "start nothing",
          "[unit][node]") {
  lab l;
  l.running();
  proto::State state;
  state.set_region(1);
  state.set_partition(0);
  state.set_epoch(1);
  state.set_present(true);
  state.set_data("stale");
  l.core->receive(l.now, node_id{3}, frame_kind::state,
                  state.SerializeAsString());
  proto::StateTaken taken;
  taken.set_region(1);
  taken.set_partition(1);
  taken.set_epoch(1);
  l.core->receive(l.now, node_id{3}, frame_kind::state_taken,
                  taken.SerializeAsString());
  l.collect();
  CHECK(l.count<start_actor>() == 0);
  CHECK(l.count<stop_actor>() == 0);
  CHECK_FALSE(l.core->host().facts_open() > 0);
}

TEST_CASE("node: a large state leaves piece by piece, until nobody waits for "
          "it",
          "[unit][node]") {
  lab l;
  l.running();
  partition_key key{region_id{1}, 1};
  auto at = l.core->map().find(key)->epoch;
  auto size = l.core->config().settings.state_piece_bytes;
  auto window = l.core->config().settings.state_window_bytes;
  proto::MapEntry entry;
  l.fill(*entry.add_commands()->mutable_pause()->add_rows(), 1, 3);
  l.run(entry);
  auto bytes = std::make_shared<const std::string>(window + size + 1, 'x');
  l.core->actor_stopped(l.now, key, at, partition_state{true, bytes});
  auto sent = [&] { // since the last call
    std::vector<std::size_t> out;
    l.collect();
    for (auto& x : l.effects)
      if (auto* frame = std::get_if<send_frame>(&x);
          frame && is_of_state(frame->kind)) {
        // Who does not know pieces must not take one for the state.
        CHECK(frame->kind == frame_kind::state_piece);
        proto::State piece;
        REQUIRE(piece.ParseFromString(frame->bytes));
        out.push_back(piece.data().size());
      }
    l.effects.clear();
    return out;
  };
  auto answer = [&](std::size_t next) {
    proto::StateTaken taken;
    taken.set_region(1);
    taken.set_partition(1);
    taken.set_epoch(at.value);
    taken.set_next_offset(next);
    l.core->receive(l.now, node_id{3}, frame_kind::state_taken,
                    taken.SerializeAsString());
  };
  using sizes = std::vector<std::size_t>;
  const sizes first(window / size, size);
  CHECK(sent() == first);
  l.pass(1s);
  CHECK(sent().empty());
  SECTION("to its end") {
    answer(size);
    CHECK(sent() == sizes{size});
    answer(2 * size);
    CHECK(sent() == sizes{1});
    CHECK(l.core->host().facts().confirmed_size() == 0);
    answer(0);
    CHECK(l.core->host().facts().confirmed_size() == 1);
  }
  SECTION("from the start to who took its place") {
    answer(size);
    CHECK(sent() == sizes{size});
    l.core->session_ended(l.now, node_id{3});
    CHECK(sent() == first);
    answer(window + size);
    CHECK(sent().empty());
    answer(size);
    CHECK(sent() == sizes{size});
  }
  SECTION("no further when the partition runs here again") {
    entry.Clear();
    auto& back = *entry.add_commands()->mutable_assign();
    auto& row = l.fill(*back.add_rows(), 1, 1);
    row.set_source(1);
    row.set_source_epoch(at.value);
    l.run(entry);
    CHECK(sent().empty());
    entry.Clear();
    l.fill(*entry.add_commands()->mutable_started()->add_rows(), 1, 1);
    l.run(entry);
    CHECK(bytes.use_count() > 1);
    l.effects.clear();
    l.pass(10ms);
    CHECK(bytes.use_count() == 1);
    answer(size);
    CHECK(sent().empty());
  }
}

TEST_CASE("node: a state arrives in pieces, as long as somebody may start from "
          "it",
          "[unit][node]") {
  lab l;
  l.running();
  partition_key key{region_id{1}, 0};
  auto at = l.core->map().find(key)->epoch;
  proto::MapEntry entry;
  l.fill(*entry.add_commands()->mutable_pause()->add_rows(), 0, 1);
  l.run(entry);
  auto arrive = [&](std::size_t offset, const char* data) {
    l.effects.clear();
    proto::State piece;
    piece.set_region(1);
    piece.set_epoch(at.value);
    piece.set_present(true);
    piece.set_offset(offset);
    piece.set_total(6);
    piece.set_data(data);
    l.core->receive(l.now, node_id{3}, frame_kind::state_piece,
                    piece.SerializeAsString());
    l.collect();
    std::optional<std::uint64_t> next;
    for (auto& x : l.effects)
      if (auto* frame = std::get_if<send_frame>(&x);
          frame && frame->kind == frame_kind::state_taken) {
        proto::StateTaken taken;
        REQUIRE(taken.ParseFromString(frame->bytes));
        next = taken.next_offset();
      }
    return next;
  };
  CHECK(arrive(0, "abc") == 3u);
  CHECK(l.core->host().facts_open() == 0);
  SECTION("whole") {
    CHECK(arrive(3, "def") == 0u);
    CHECK(l.core->host().facts().holding_size() == 1);
  }
  SECTION("more than there is") {
    auto counted = l.core->malformed();
    CHECK_FALSE(arrive(3, "defg"));
    CHECK(l.core->malformed() == counted + 1);
    CHECK(arrive(3, "def") == 0u);
  }
  SECTION("too late") {
    entry.Clear();
    l.fill(*entry.add_commands()->mutable_assign()->add_rows(), 0, 2);
    l.run(entry);
    CHECK_FALSE(arrive(3, "def"));
    CHECK_FALSE(arrive(0, "abc"));
    CHECK(l.core->host().facts_open() == 0);
  }
}

TEST_CASE("node: a region that runs on without a lease says so, again as it "
          "lasts, and when it is over",
          "[unit][node]") {
  lab l;
  l.keep_running = GENERATE(true, false);
  l.running();
  auto extend = [&] {
    l.echo(l.now, l.last);
    l.pass(1ms);
  };
  extend();
  CHECK(l.core->degraded_since() == boot_time{0});
  auto end = l.core->lease_end();
  l.pass(end - l.now);
  if (!l.keep_running) {
    CHECK(l.events(proto::EVENT_KIND_DEGRADED).empty());
    CHECK(l.core->degraded_since() == boot_time{0});
    return;
  }
  CHECK(l.core->degraded_since() == end);
  auto said = l.events(proto::EVENT_KIND_DEGRADED);
  REQUIRE(said.size() == 1);
  CHECK(said[0].region() == "r");
  CHECK(said[0].cause() == "notice");
  l.pass(9s);
  CHECK(l.events(proto::EVENT_KIND_DEGRADED).size() == 1);
  l.pass(1s);
  l.pass(50s);
  l.pass(100s);
  said = l.events(proto::EVENT_KIND_DEGRADED);
  REQUIRE(said.size() == 3);
  CHECK(said[1].cause() == "warning");
  CHECK(said[2].cause() == "critical");
  CHECK(said[2].duration_us() == 60'000'000);
  SECTION("with a lease") {
    extend();
    auto over = l.events(proto::EVENT_KIND_RESTORED);
    REQUIRE(over.size() == 1);
    CHECK(over[0].cause() == "lease again");
    CHECK(over[0].duration_us() >= 160'000'000);
  }
  SECTION("or without its partitions") {
    proto::MapEntry entry;
    auto& down = *entry.add_commands()->mutable_node_down();
    down.set_node(1);
    down.set_incarnation(1);
    l.run(entry);
    l.pass(1ms);
    auto over = l.events(proto::EVENT_KIND_RESTORED);
    REQUIRE(over.size() == 1);
    CHECK(over[0].cause() == "taken away");
  }
  CHECK(l.core->degraded_since() == boot_time{0});
}

TEST_CASE("node: a start that finds no room is left to a keeper that has some",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapSnapshot all;
  l.core->map().save(all);
  all.set_index(all.index() + 10);
  auto& region = *all.mutable_regions(0);
  region.mutable_settings()->set_durability(1);
  auto& a = *region.mutable_partitions(0);
  a.set_stage(proto::STAGE_STARTING);
  a.set_owner(1);
  a.set_epoch(all.index());
  a.set_version(all.index());
  bool full = GENERATE(false, true), is_alone = GENERATE(false, true);
  a.mutable_keepers()->add_nodes(is_alone ? 1 : 3);
  shard_map next;
  REQUIRE(next.restore(all));
  l.install(next);
  REQUIRE(l.count<start_actor>() == 1);
  auto pass = [&](boot_time span) {
    for (; span > 0s; span -= 500ms) {
      if (full)
        l.core->facts().disk_is_full(l.now);
      l.say(raft::heartbeat{});
      l.echo(l.now, l.last);
      l.pass(500ms);
    }
  };
  pass(4s);
  CHECK(l.count<kill_actor>() == 0);
  pass(3s);
  CHECK((l.count<kill_actor>() == 1) == (full && !is_alone));
}

TEST_CASE("node: [R-8] a handler that does not return is an event, and ends "
          "the node if its region says so",
          "[unit][node]") {
  lab l;
  l.overrun = GENERATE(overrun_policy::wait, overrun_policy::fence,
                       overrun_policy::exit);
  l.running();
  proto::MapEntry entry;
  auto& pause = *entry.add_commands()->mutable_pause();
  l.fill(*pause.add_rows(), 1, 2);
  l.run(entry);
  REQUIRE(l.count<stop_actor>() == 1);
  l.pass(1ms);
  auto pass_with_lease = [&](boot_time span) {
    for (; span > 0s; span -= 500ms) {
      l.echo(l.now, l.last);
      l.pass(500ms);
    }
  };
  cluster_settings times;
  if (GENERATE(false, true))
    l.pass(1min); // no actor saves without one
  pass_with_lease(times.stop_deadline + times.move_step);
  CHECK(l.events(proto::EVENT_KIND_OVERRUN).empty());
  pass_with_lease(1s);
  auto said = l.events(proto::EVENT_KIND_OVERRUN);
  REQUIRE(said.size() == 1);
  CHECK(said[0].region() == "r");
  CHECK(said[0].partition() == 1);
  CHECK(said[0].cause() == to_string(l.overrun));
  CHECK((l.count<stop_process>() == 1) == (l.overrun == overrun_policy::exit));
}

TEST_CASE("node: who leads is told with its name and the wall clock's time, "
          "however early it is heard",
          "[unit][node]") {
  constexpr std::uint64_t time_ms = 1'700'000'000'000;
  auto map = [](std::uint64_t nodes, log_index at) {
    std::vector<founder> founders;
    for (std::uint64_t id = 1; id <= nodes; ++id)
      founders.push_back({node_id{id}, "u" + std::to_string(id),
                          "n" + std::to_string(id), ""});
    return shard_map::found("c", founders, at);
  };
  auto first = map(1, log_index{1});
  lab l{&first, incarnation{1}, time_ms};
  auto told = [&] { return l.events(proto::EVENT_KIND_LEADER_CHANGED); };
  l.say(raft::heartbeat{});
  CHECK(told().empty()); // the map does not know node 2 yet
  l.install(map(3, log_index{50}));
  REQUIRE(told().size() == 1);
  CHECK(told()[0].node_name() == "n2");
  CHECK(told()[0].time_ms() == time_ms);
  l.say(raft::heartbeat{});
  CHECK(told().size() == 1);
}

TEST_CASE("node: it knows which of its regions the map does not have it for",
          "[unit][node]") {
  node_lab l;
  region_settings region;
  region.name = "only sent to";
  l.core->announce(region, false);
  region.name = "r";
  l.core->announce(region, true);
  proto::MapEntry entry;
  l.up(entry, 2);
  l.run(entry);
  using names = std::vector<std::string>;
  CHECK(l.core->unannounced() == names{"only sent to", "r"});
  l.up(entry, 1);
  l.run(entry);
  CHECK(l.core->unannounced() == names{"only sent to"});
}

TEST_CASE("node: so it does after the map had all of them", "[unit][node]") {
  lab l;
  l.running();
  auto region = l.core->map().region("r")->settings;
  l.core->announce(region, true);
  REQUIRE(l.core->unannounced().empty());
  SECTION("the program names another") {
    region.name = "other";
    l.core->announce(region, true);
  }
  SECTION("the map forgets that it hosts one") {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_announce_region();
    cmd.set_node(1);
    cmd.set_incarnation(1);
    to_proto(region, *cmd.mutable_settings());
    l.run(entry);
  }
  CHECK(l.core->unannounced() == std::vector{region.name});
}
