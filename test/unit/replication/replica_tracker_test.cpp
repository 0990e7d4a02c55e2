#include <test/catch.hpp>

#include <troupe/cluster/replication/follower.hpp>
#include <troupe/cluster/replication/replica_tracker.hpp>

using namespace troupe;
using namespace troupe::replication;

namespace {

constexpr partition_key key{region_id{1}, 2};

void record(replica_tracker& to, std::uint64_t number) {
  log_record what{log_record::kind::entry, key, epoch{5}, number};
  std::string bytes;
  write(what, bytes);
  to.add(what, bytes);
}

/// The kinds of the rows that are sent to the node now.
std::vector<log_record::kind> sent_to(replica_tracker& from, node_id node) {
  std::vector<log_record::kind> out;
  for (auto& one : from.take_requests(boot_time{1})) {
    std::string_view rows = one.records;
    while (one.to == node && !rows.empty())
      out.push_back(take_record(rows)->type);
  }
  return out;
}

} // namespace

TEST_CASE("copies: who keeps a partition no longer hears so once it is reached",
          "[unit][keep]") {
  replica_tracker all;
  all.connected(node_id{2});
  all.assign(boot_time{0}, key, {{node_id{1}, node_id{2}, node_id{3}}, {}, {}},
             node_id{1}, true);
  record(all, 1);
  CHECK(sent_to(all, node_id{2}) == std::vector{log_record::kind::entry});
  all.assign(boot_time{0}, key, {{node_id{1}, node_id{2}}, node_id{4}, {}},
             node_id{1}, true);
  CHECK(sent_to(all, node_id{3}).empty());
  all.connected(node_id{3});
  CHECK(sent_to(all, node_id{3}) == std::vector{log_record::kind::erase});
  all.connected(node_id{3});
  CHECK(sent_to(all, node_id{3}).empty());
}

TEST_CASE("copies: who was dropped keeps its copy until another has its place",
          "[unit][keep]") {
  replica_tracker all;
  all.connected(node_id{3});
  replica_set now{{node_id{1}, node_id{2}, node_id{3}}, {}, {}};
  auto then = [&] {
    all.assign(boot_time{0}, key, now, node_id{1}, true);
    return sent_to(all, node_id{3});
  };
  then();
  record(all, 1);
  CHECK(then() == std::vector{log_record::kind::entry});
  now.nodes.pop_back();
  CHECK(then().empty());
  now.learner = node_id{GENERATE(3u, 4u)};
  CHECK(then()
        == std::vector{now.learner == node_id{3} ? log_record::kind::probe
                                                 : log_record::kind::erase});
}

TEST_CASE("copies: a spare copy is deleted unless it is needed again "
          "[INV-KEEP-14]",
          "[unit][keep]") {
  replica_tracker all;
  node_id spare{4};
  all.connected(spare);
  replica_set now{{node_id{1}, node_id{2}}, {}, {}};
  all.assign(boot_time{0}, key, now, node_id{1}, true);
  record(all, 1);
  all.add_spare(key, spare);
  CHECK(sent_to(all, spare).empty());
  now.learner = node_id{GENERATE(3u, 4u)};
  all.assign(boot_time{0}, key, now, node_id{1}, true);
  bool learns = now.learner == spare;
  CHECK(sent_to(all, spare)
        == std::vector{learns ? log_record::kind::probe
                              : log_record::kind::erase});
  all.add_spare(key, spare);
  CHECK(sent_to(all, spare).size() == (learns ? 0 : 1));
}

TEST_CASE("copies: an answer waits for all keepers, and for a learner that has "
          "all",
          "[unit][keep]") {
  replica_tracker all;
  for (std::uint64_t node : {2, 3, 4})
    all.connected(node_id{node});
  all.assign(boot_time{0}, key,
             {{node_id{1}, node_id{2}, node_id{3}}, node_id{4}, {}}, node_id{1},
             true);
  record(all, 1);
  (void)all.take_requests(boot_time{1});
  all.mark_synced(key, {epoch{5}, 1});
  all.acknowledge(boot_time{2}, node_id{2}, 1, {});
  CHECK(all.take_commits().empty());
  all.acknowledge(boot_time{2}, node_id{3}, 1, {});
  CHECK(all.take_commits() == std::vector{std::pair{key, std::uint64_t{1}}});
  all.acknowledge(boot_time{2}, node_id{4}, 1, {});
  record(all, 2);
  (void)all.take_requests(boot_time{1});
  all.mark_synced(key, {epoch{5}, 2});
  all.acknowledge(boot_time{2}, node_id{2}, 2, {});
  all.acknowledge(boot_time{2}, node_id{3}, 2, {});
  CHECK(all.take_commits().empty());
  all.acknowledge(boot_time{2}, node_id{4}, 2, {});
  CHECK(all.take_commits() == std::vector{std::pair{key, std::uint64_t{2}}});
}

TEST_CASE("copies: a keeper that is behind but goes on is not missed",
          "[unit][keep]") {
  replica_tracker all;
  all.connected(node_id{2});
  all.connected(node_id{3});
  all.assign(boot_time{0}, key, {{node_id{1}, node_id{2}, node_id{3}}, {}, {}},
             node_id{1}, true);
  auto now = 10'000'000'000;
  for (std::uint64_t row = 1; row <= 3; ++row) {
    record(all, row);
    (void)all.take_requests(boot_time{now});
  }
  all.mark_synced(key, {epoch{5}, 3});
  all.acknowledge(boot_time{now + 300}, node_id{2}, 3, {});
  all.acknowledge(boot_time{now + 300}, node_id{3}, 1, {});
  auto missed = [&](std::int64_t before) {
    auto found = all.check_replicas(boot_time{now + 500}, boot_time{before},
                                    [](node_id) { return false; });
    return found.empty() ? std::vector<node_id>{} : found[0].lagging;
  };
  CHECK(missed(now + 200).empty());
  CHECK(missed(now + 400) == std::vector{node_id{3}});
}

TEST_CASE("copies: no keeper is missed for rows that the owner's disk lacks "
          "[INV-KEEP-17]",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  replica_tracker all;
  all.connected(node_id{2});
  all.connected(node_id{3});
  all.assign(0s, key, {{node_id{1}, node_id{2}, node_id{3}}, {}, {}},
             node_id{1}, true);
  record(all, 1);
  (void)all.take_requests(10s);
  all.acknowledge(10s, node_id{2}, 1, {});
  auto missed = [&](boot_time now) {
    auto found =
        all.check_replicas(now, now - 1s, [](node_id) { return false; });
    return found.empty() ? std::vector<node_id>{} : found[0].lagging;
  };
  CHECK(missed(12s).empty());
  all.mark_synced(key, {epoch{5}, 1});
  CHECK(missed(14s) == std::vector{node_id{3}});
}

TEST_CASE("copies: a stalled replica is kept in preference to a dead one",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  const node_id owner{1};
  const node_id dead{GENERATE(2U, 3U)};
  const node_id stalled{5 - dead.value};
  const replica_set replicas{{owner, node_id{2}, node_id{3}}, {}, {}};
  replica_tracker all;
  all.connected(dead);
  all.connected(stalled);
  all.assign(0s, key, replicas, owner, true, {.minimum = 2});
  record(all, 1);
  (void)all.take_requests(10s);
  all.acknowledge(10s, stalled, 1, {});
  record(all, 2);
  (void)all.take_requests(11s);
  all.mark_synced(key, {epoch{5}, 2});

  auto found = all.check_replicas(13s, 12s, [](node_id) { return false; });
  REQUIRE(found.size() == 1);
  CHECK(found[0].lagging.size() == 2);
  auto next = next_replica_set(replicas, owner, true, found[0], 2,
                               [](node_id) { return true; });
  CHECK(next.value_or(replicas).nodes == std::vector{owner, stalled});
}

TEST_CASE("copies: a disk that had little to write is not called slow for it",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  slow_disk_detector all;
  // `takes`: each write of the next 30 s; zero: there is none.
  auto is_slow = [&, now = boot_time{1s}](boot_time takes) mutable {
    bool ever = false;
    for (int i = 0; i < 300; ++i) {
      all.add_write_time(node_id{2}, 500us);
      if (takes > 0s)
        all.add_write_time(node_id{1}, takes);
      all.update(now += 100ms);
      ever = ever || all.is_slow(node_id{1});
    }
    return ever;
  };
  all.add_write_time(node_id{1}, 100ms); // the first one, which made the file
  CHECK_FALSE(is_slow(0s));
  CHECK_FALSE(is_slow(500us));
  CHECK(is_slow(100ms));
  (void)is_slow(0s);
  CHECK_FALSE(all.is_slow(node_id{1}));
}

TEST_CASE("paces: the best write of a newcomer is no measure for others",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  slow_disk_detector all;
  for (int i = 1; i <= 300; ++i) {
    all.add_write_time(node_id{1}, i % 2 == 0 ? 500us : 20'000us);
    if (i % 30 == 0)
      all.add_write_time(node_id{2}, i % 60 == 0 ? 20'000us : 500us);
    CHECK_FALSE(all.update(i * 100ms));
  }
}

TEST_CASE("paces: one stall makes no disk slow", "[unit][keep]") {
  using namespace std::chrono_literals;
  slow_disk_detector all;
  for (int i = 1; i < 200; ++i) {
    all.add_write_time(node_id{1}, 100us);
    all.add_write_time(node_id{2}, i == 20 ? 2'000'000us : 100us);
    REQUIRE_FALSE(all.update(i * 500ms));
  }
}

TEST_CASE("copies: nobody waits for a disk that is much slower than others, "
          "until it is faster again",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  replica_tracker all;
  boot_time now = 10s;
  std::uint64_t row = 0;
  auto replicas = [&](const replica_set& who) {
    all.assign(now, key, who, node_id{1}, true);
  };
  // Everybody answers, node 3 last.
  auto go_on = [&](boot_time span, boot_time slow) {
    std::vector<node_id> missed;
    for (auto end = now + span; now < end; now += 100ms) {
      record(all, ++row);
      for (auto& one : all.take_requests(now))
        for (std::uint64_t node : {2, 3})
          if (one.to == node_id{node}) {
            all.add_write_time(one.to, node == 3 ? slow : 500us);
            all.acknowledge(now + 1ms, one.to, one.sequence, {});
          }
      all.add_write_time(node_id{1}, 500us);
      all.mark_synced(key, {epoch{5}, row});
      for (auto& one :
           all.check_replicas(now, now - 300ms, [](auto) { return false; }))
        missed.insert(missed.end(), one.lagging.begin(), one.lagging.end());
    }
    return missed;
  };
  all.connected(node_id{2});
  all.connected(node_id{3});
  replicas({{node_id{1}, node_id{2}, node_id{3}}, {}, {}});
  CHECK(go_on(3s, 20ms).empty());
  CHECK(go_on(60s, 4ms).empty());
  CHECK(go_on(9s, 20ms).empty());
  auto missed = go_on(5s, 20ms);
  REQUIRE_FALSE(missed.empty());
  CHECK(missed.front() == node_id{3});

  replicas({{node_id{1}, node_id{2}}, {}, {}});
  replicas({{node_id{1}, node_id{2}}, node_id{3}, {}});
  go_on(30s, 20ms);
  auto level = [&] {
    now += 1s;
    auto found =
        all.check_replicas(now, now - 300ms, [](auto) { return false; });
    return !found.empty() && found[0].learner_caught_up;
  };
  CHECK_FALSE(level());
  record(all, ++row);
  all.mark_synced(key, {epoch{5}, row});
  for (auto& one : all.take_requests(now))
    if (one.to == node_id{2})
      all.acknowledge(now, one.to, one.sequence, {});
  CHECK(all.committed(key) == row); // without node 3
  SECTION("it is faster") {
    go_on(30s, 1ms);
  }
  SECTION("too few disks have the partition without it") {
    all.assign(now, key, {{node_id{1}, node_id{2}}, node_id{3}, {}}, node_id{1},
               true, {.minimum = 3});
    go_on(1s, 20ms);
  }
  SECTION("nothing is written any more") {
    go_on(1s, 20ms);
    CHECK_FALSE(level());
    now += 10s;
  }
  CHECK(level());
}

TEST_CASE("copies: what is kept of an earlier actor is not told to the next",
          "[unit][keep]") {
  replica_tracker all;
  all.assign(boot_time{0}, key, {{node_id{1}}, {}, {}}, node_id{1}, true);
  record(all, 1);
  all.mark_synced(key, {epoch{5}, 1});
  all.add({log_record::kind::entry, key, epoch{6}, 1}, "row");
  CHECK(all.take_commits().empty());
  all.mark_synced(key, {epoch{6}, 1});
  CHECK(all.take_commits() == std::vector{std::pair{key, std::uint64_t{1}}});
}

TEST_CASE("copies: a partition that has rested is looked at again when it "
          "records, and when its keepers change",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  replica_tracker all;
  auto look = [&](boot_time now) {
    return all.check_replicas(now, now - 300ms, [](node_id) { return false; });
  };
  auto write_at = [&](boot_time now, std::uint64_t number) {
    record(all, number);
    (void)all.take_requests(now);
    all.mark_synced(key, {epoch{5}, number});
  };
  all.connected(node_id{2});
  all.assign(1s, key, {{node_id{1}, node_id{2}}, {}, {}}, node_id{1}, true);
  write_at(1s, 1);
  all.acknowledge(1s, node_id{2}, 1, {});
  CHECK(all.take_idle_commits(2s).empty());
  CHECK(all.take_idle_commits(3s).size() == 1);
  CHECK(look(4s).empty());
  SECTION("it records") {
    write_at(5s, 2);
    CHECK(look(6s).at(0).lagging == std::vector{node_id{2}});
  }
  SECTION("its owner is no keeper") {
    all.assign(5s, key, {{node_id{2}}, {}, {}}, node_id{1}, true);
    CHECK(look(6s).size() == 1);
  }
}

TEST_CASE("copies: rows of a start are not kept for good before the map says "
          "that it runs [INV-KEEP-10]",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  replica_tracker all;
  all.assign(1s, key, {{node_id{1}}, {}, {}}, node_id{1}, false);
  record(all, 1);
  all.mark_synced(key, {epoch{5}, 1});
  CHECK(all.take_commits().size() == 1); // the actor says that it has begun
  CHECK(all.committed(key) == 0);
  CHECK(all.take_idle_commits(2s).empty());
  CHECK(all.take_idle_commits(4s).empty());
  all.assign(4s, key, {{node_id{1}}, {}, {}}, node_id{1}, true);
  CHECK(all.committed(key) == 1);
  CHECK(all.take_idle_commits(5s).empty());
  CHECK(all.take_idle_commits(6s).size() == 1);
}

TEST_CASE("copies: a partition that pauses says what is kept, a start does not",
          "[unit][keep]") {
  replica_tracker all;
  replica_set alone;
  alone.nodes = {node_id{1}};
  all.assign({}, key, alone, node_id{1}, true);
  record(all, 1);
  all.mark_synced(key, {epoch{5}, 1});
  all.assign({}, key, alone, node_id{1}, false);
  bool pauses = GENERATE(true, false);
  if (pauses)
    all.mark_pausing(key);
  CHECK(all.unannounced_commit(key).has_value() == pauses);
  CHECK(all.take_idle_commits(std::chrono::seconds{1}).empty());
  CHECK(all.take_idle_commits(std::chrono::seconds{2}).size()
        == (pauses ? 1 : 0));
}

TEST_CASE("taker: what the log would leave out counts for no owner "
          "[INV-KEEP-10]",
          "[unit][keep]") {
  follower one{[](partition_key) {
    log_summary has;
    has.add_snapshot({epoch{5}, 7});
    return has;
  }};
  log_record other{log_record::kind::entry, key, epoch{6}, 3, epoch{5}};
  CHECK_FALSE(one.append_local(node_id{1}, other));
  std::string sent, written;
  write(other, sent);
  CHECK(one.accept(node_id{2}, sent, written).value().size() == 1);
  CHECK(written.empty());
}

TEST_CASE("taker: another node's word makes only a row of that name kept "
          "[INV-KEEP-15]",
          "[unit][keep]") {
  follower one{[](partition_key) {
    log_summary has;
    has.add_snapshot({epoch{5}, 7});
    has.add({log_record::kind::entry, key, epoch{5}, 8, epoch{5}});
    return has;
  }};
  CHECK_FALSE(one.commit(key, {epoch{6}, 8}));
  CHECK_FALSE(one.commit(key, {epoch{5}, 9}));
  bool hears = GENERATE(true, false);
  if (hears)
    CHECK(one.commit(key, {epoch{5}, 8}));
  log_record other{log_record::kind::entry, key, epoch{6}, 8, epoch{5}};
  CHECK(one.append_local(node_id{1}, other) == !hears);
}

TEST_CASE("taker: a state counts only with all of its pieces [INV-KEEP-10]",
          "[unit][keep]") {
  follower one{[](partition_key) { return log_summary{}; }};
  one.learn(key, node_id{2}, epoch{5});
  chunked_snapshot state{
      key,
      {epoch{5}, 7},
      std::make_shared<const std::string>(3 * chunk_bytes, 's')};
  int lost = GENERATE(0, 1, 2, 3);
  std::string sent, written;
  for (int i = 0; i < 3; ++i)
    if (auto piece = state.take(); i != lost)
      write(piece, sent);
  write({log_record::kind::entry, key, epoch{5}, 8, epoch{5}}, sent);
  CHECK(one.accept(node_id{2}, sent, written).value().empty() == (lost == 3));
}

TEST_CASE("taker: the owner hears if the rest of a state comes too late "
          "[INV-KEEP-7]",
          "[unit][keep]") {
  follower one{[](partition_key) { return log_summary{}; }};
  one.learn(key, node_id{2}, epoch{5});
  chunked_snapshot state{
      key,
      {epoch{5}, 7},
      std::make_shared<const std::string>(3 * chunk_bytes, 's'),
      true};
  auto fits = [&] {
    std::string sent, written;
    write(state.take(), sent);
    return one.accept(node_id{2}, sent, written).value().empty();
  };
  for (int i = 0; i < 2; ++i) {
    CHECK(fits());
    CHECK(one.stalled_snapshots().empty());
  }
  CHECK(one.stalled_snapshots() == std::vector{key});
  one.discard_partial_snapshot(key);
  CHECK_FALSE(fits());
}

TEST_CASE(
    "wish: a start drops keepers that are down only if that ends its waiting",
    "[unit][keep]") {
  node_id owner{1}, a{2}, b{3}, learner{4};
  auto is_up = [&](node_id x) { return x != a && x != b; };
  replica_set now{{owner, a, b}, learner, {}};
  CHECK_FALSE(
      next_replica_set(now, owner, false, {key, {a, b}, false}, 2, is_up));
  auto next =
      next_replica_set(now, owner, false, {key, {a, b}, true}, 2, is_up);
  REQUIRE(next);
  CHECK(next->nodes == std::vector{owner, learner});
}

TEST_CASE("wish: a learner that answers wait for is given up", "[unit][keep]") {
  replica_set now{{node_id{1}, node_id{2}}, node_id{3}, {}};
  auto next =
      next_replica_set(now, node_id{1}, true, {key, {node_id{3}}, false}, 2,
                       [](node_id) { return true; });
  REQUIRE(next);
  CHECK(next->nodes == now.nodes);
  CHECK_FALSE(next->learner);
}

TEST_CASE(
    "copies: a large gap leaves as it is taken, and other rows go between",
    "[unit][keep]") {
  constexpr std::size_t mib = 1u << 20;
  constexpr partition_key other{region_id{1}, 3};
  node_id learner{2};
  replica_tracker all;
  all.connected(learner);
  all.assign(boot_time{0}, key, {{node_id{1}}, learner, {}}, node_id{1}, true);
  all.assign(boot_time{0}, other, {{node_id{1}, learner}, {}, {}}, node_id{1},
             true);
  record(all, 9);
  all.mark_synced(key, {epoch{5}, 9});
  all.acknowledge(boot_time{1}, learner,
                  all.take_requests(boot_time{1}).at(0).sequence, {{key, {}}});
  all.fill(all.take_gaps().at(0), std::vector(200, std::string(mib / 4, 's')));
  auto is_level = [&] {
    auto found =
        all.check_replicas(boot_time{std::chrono::seconds{2}}, boot_time{0},
                           [](node_id) { return false; });
    return std::ranges::any_of(found, &finding::learner_caught_up);
  };
  std::size_t bytes = 0;
  for (std::uint64_t number = 1; bytes < 50 * mib; ++number) {
    REQUIRE_FALSE(is_level());
    all.add({log_record::kind::entry, other, epoch{5}, number}, "r");
    all.mark_synced(other, {epoch{5}, number});
    auto sent = all.take_requests(boot_time{1});
    REQUIRE(all.unacknowledged_bytes() <= 9 * mib);
    for (auto& one : sent)
      bytes += one.records.size();
    all.acknowledge(boot_time{1}, learner, sent.back().sequence, {});
    REQUIRE(all.committed(other) == number);
    REQUIRE(number < 20);
  }
  CHECK(is_level());
}

TEST_CASE("taker: a new owner that lacks what was kept is refused at once "
          "[INV-KEEP-6]",
          "[unit][keep]") {
  follower one{[](partition_key) { return log_summary{}; }};
  std::string first, next, written;
  for (std::uint64_t number = 1; number <= 3; ++number)
    write({log_record::kind::entry, key, epoch{5}, number,
           number > 1 ? epoch{5} : epoch{}, number - 1},
          first);
  REQUIRE(one.accept(node_id{2}, first, written).value().empty());
  auto number = GENERATE(2u, 3u);
  write({log_record::kind::entry, key, epoch{6}, number, epoch{5}}, next);
  auto misfits = one.accept(node_id{3}, next, written).value();
  CHECK(std::ranges::count(misfits, true, &rejected_append::is_stale)
        == (number == 2));
}

TEST_CASE("copies: a learner that refuses the beginning of a large gap gets no "
          "more of it",
          "[unit][keep]") {
  node_id learner{2};
  replica_tracker all;
  all.connected(learner);
  all.assign(boot_time{0}, key, {{node_id{1}}, learner, {}}, node_id{1}, true);
  record(all, 9);
  all.mark_synced(key, {epoch{5}, 9});
  auto answer = [&](bool late) {
    all.acknowledge(boot_time{1}, learner,
                    all.take_requests(boot_time{1}).back().sequence,
                    {{key, {}, late}});
  };
  answer(false);
  all.fill(all.take_gaps().at(0), std::vector(50, std::string(1u << 20, 's')));
  answer(true);
  CHECK(all.take_requests(boot_time{1}).empty());
}

TEST_CASE("copies: an owner that is its own learner has all with its first row",
          "[unit][keep]") {
  replica_tracker all;
  node_id self{1};
  all.assign(boot_time{0}, key, {{node_id{2}, node_id{3}}, self, {}}, self,
             false);
  record(all, 9);
  auto level = [&](int second) {
    boot_time now = std::chrono::seconds{second};
    return all.check_replicas(now, now, [](node_id) { return false; })
        .at(0)
        .learner_caught_up;
  };
  CHECK_FALSE(level(2));
  all.mark_synced(key, {epoch{5}, 9});
  CHECK(level(4));
}

TEST_CASE("taker: an actor that was replaced records nothing more [INV-KEEP-5]",
          "[unit][keep]") {
  follower one{[](partition_key) { return log_summary{}; }};
  one.learn(key, node_id{1}, epoch{5});
  CHECK(one.append_local(node_id{1},
                         {log_record::kind::entry, key, epoch{5}, 1}));
  one.learn(key, node_id{2}, epoch{6});
  CHECK_FALSE(one.append_local(
      node_id{1}, {log_record::kind::entry, key, epoch{5}, 2, epoch{5}}));
}

TEST_CASE("copies: a silent learner is spared new rows, and gets its large "
          "state and then those",
          "[unit][keep]") {
  constexpr std::size_t mib = 1u << 20;
  constexpr boot_time later = std::chrono::seconds{1};
  node_id learner{2};
  replica_tracker all{mib};
  all.connected(learner);
  all.assign(boot_time{0}, key, {{node_id{1}}, learner, {}}, node_id{1}, true);
  record(all, 9);
  all.mark_synced(key, {epoch{5}, 9});
  all.acknowledge(boot_time{1}, learner,
                  all.take_requests(boot_time{1}).at(0).sequence, {{key, {}}});
  all.fill(all.take_gaps().at(0), std::vector(40, std::string(mib / 4, 's')));
  std::size_t bytes = 0;
  std::string last;
  auto sent = all.take_requests(boot_time{1});
  record(all, 10);
  for (int i = 0; i < 2; ++i)
    all.check_replicas(later, later / 2, [](node_id) { return false; });
  CHECK(all.unacknowledged_bytes() == mib);
  for (; !sent.empty(); sent = all.take_requests(later)) {
    for (auto& one : sent)
      bytes += one.records.size();
    last = sent.back().records;
    all.acknowledge(later, learner, sent.back().sequence, {});
  }
  CHECK(bytes / mib == 10);
  std::string question;
  write({log_record::kind::probe, key, epoch{5}, 10}, question);
  CHECK(last.ends_with(question));
}

TEST_CASE(
    "copies: a gap is read when its rows are on the own disk, and nothing "
    "is parked before its turn [INV-KEEP-7]",
    "[unit][keep]") {
  using namespace std::chrono_literals;
  constexpr partition_key first{region_id{1}, 1};
  node_id learner{2};
  replica_tracker all;
  all.connected(learner);
  for (auto one : {first, key})
    all.assign(0s, one, {{node_id{1}}, learner, {}}, node_id{1}, true);
  all.add({log_record::kind::entry, first, epoch{5}, 4}, "row");
  record(all, 9);
  all.acknowledge(1s, learner, all.take_requests(1s).back().sequence,
                  {{first, {}}, {key, {}}});
  auto missed = [&](boot_time now) {
    auto found =
        all.check_replicas(now, now - 300ms, [](node_id) { return false; });
    return std::ranges::count(found, std::vector{learner}, &finding::lagging);
  };
  SECTION("one that is not there is passed") {
    CHECK(all.take_gaps().empty());
    all.mark_synced(key, {epoch{5}, 9});
    CHECK(all.take_gaps().at(0).key == key);
    return;
  }
  all.mark_synced(first, {epoch{5}, 4});
  auto read = all.take_gaps().at(0);
  for (std::uint64_t number = 10; number <= 1000; ++number)
    record(all, number);
  all.mark_synced(key, {epoch{5}, 1000});
  CHECK(missed(2s) == 0);
  CHECK(all.unacknowledged_bytes() == 0);
  SECTION("the next one has all until then") {
    all.fill(read, std::vector<std::string>{"rows"});
    CHECK(all.take_gaps().at(0).last_index == 1000);
  }
  SECTION("who lacks what cannot be read is given up") {
    all.fill(read, std::nullopt);
    all.add({log_record::kind::entry, first, epoch{5}, 5}, "row");
    CHECK(missed(5s) == 1);
    CHECK(all.unacknowledged_bytes() == 0);
  }
}

// The learner has said that it lacks all nine rows: these are to be read.
static gap begin_copy(replica_tracker& all, node_id learner) {
  using namespace std::chrono_literals;
  all.connected(learner);
  all.assign(0s, key, {{node_id{1}}, learner, {}}, node_id{1}, true);
  record(all, 9);
  all.mark_synced(key, {epoch{5}, 9});
  all.acknowledge(1s, learner, all.take_requests(1s).at(0).sequence,
                  {{key, {}}});
  return all.take_gaps().at(0);
}

TEST_CASE("copies: a keeper that is needed is asked again after a failed read",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  node_id keeper{2};
  replica_tracker all;
  all.connected(keeper);
  all.assign(0s, key, {{node_id{1}, keeper}, {}, {}}, node_id{1}, true,
             {.minimum = 2});
  record(all, 9);
  all.mark_synced(key, {epoch{5}, 9});
  auto sent = all.take_requests(1s).at(0).sequence;
  SECTION("an answer to what was never sent is none") {
    all.acknowledge(1s, keeper, sent + 1, {});
    CHECK(all.take_commits().empty());
  }
  all.acknowledge(1s, keeper, sent, {{key, {}}});
  all.fill(all.take_gaps().at(0), std::nullopt);
  auto shipments_at = [&](boot_time now) {
    all.check_replicas(now, now - 300ms, [](node_id) { return false; });
    return all.take_requests(now).size();
  };
  CHECK(shipments_at(3s) == 0);
  CHECK(shipments_at(7s) == 1);
}

TEST_CASE("copies: a learner's long copy does not make its owner crowded",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  constexpr std::size_t spared_max = 1000;
  node_id learner{2};
  replica_tracker all{spared_max};
  auto read = begin_copy(all, learner);
  for (std::uint64_t number = 10; number <= 1000; ++number) {
    record(all, number);
    all.check_replicas(1s, 500ms, [](node_id) { return false; });
    REQUIRE(all.unacknowledged_bytes() <= spared_max);
  }
  all.fill(read, std::vector<std::string>{"rows"});
  std::string question;
  write({log_record::kind::probe, key, epoch{5}, 1000}, question);
  CHECK(all.take_requests(1s).at(0).records == "rows" + question);
}

TEST_CASE("taker: events that it lacked are progress of a copy, new ones not",
          "[unit][keep]") {
  follower disk{[](partition_key) { return log_summary{}; }};
  auto take = [&](log_record::kind what, std::uint64_t number) {
    std::string rows, written;
    write({what, key, epoch{5}, number, epoch{number > 1 ? 5u : 0u}}, rows);
    return disk.accept(node_id{1}, rows, written)->empty();
  };
  CHECK_FALSE(take(log_record::kind::probe, 3));
  for (std::uint64_t number = 1; number <= 5; ++number)
    CHECK(take(log_record::kind::entry, number));
  CHECK(disk.accepted_count() == 5);
  CHECK(disk.backfilled_count() == 3);
}

TEST_CASE("copies: a learner that was spared rows is not waited for",
          "[unit][keep]") {
  using namespace std::chrono_literals;
  node_id learner{2};
  replica_tracker all{1000};
  auto read = begin_copy(all, learner);
  for (std::uint64_t number = 10; number <= 1000; ++number)
    record(all, number);
  all.check_replicas(1s, 500ms, [](node_id) { return false; });
  all.fill(read, std::vector{std::string(2u << 20, 'r')});
  auto sent = all.take_requests(1s);
  REQUIRE(sent.size() == 2); // the question for the rest goes by itself
  all.acknowledge(1s, learner, sent[0].sequence, {});
  record(all, 1001);
  all.mark_synced(key, {epoch{5}, 1001});
  CHECK(all.committed(key) == 1001);
}
