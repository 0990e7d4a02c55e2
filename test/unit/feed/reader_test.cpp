#include <algorithm>
#include <deque>
#include <map>
#include <random>
#include <set>

#include <test/catch.hpp>
#include <test/tier.hpp>

#include <troupe/cluster/feed/reader_core.hpp>

using namespace troupe;
using namespace troupe::feed;
using namespace std::chrono_literals;

namespace {

/// A stream, the partitions that its messages are for, and a reader; time
/// passes in steps of 50 ms.
struct feed_world final : reader_ports {
  struct stored {
    std::uint64_t number;
    stamp at;
    partition_id to;
    int what;
  };
  struct way {
    bool looks = false;
    bool reads = false;
    std::uint64_t next = 0;
    std::size_t room = 0;
  };

  // -- the stream
  bool queue = false;        // it forgets what is done
  bool fresh = false;        // nobody had it when it was looked for
  bool late_is_slow = false; // that lane gets nothing
  stamp created = 1000;
  std::deque<stored> stream;
  std::deque<stored> all; // that was ever in it
  std::uint64_t next_number = 1;
  stamp clock = 5000;
  int published = 0;
  // -- the partitions: what they did, and the last number
  std::vector<std::vector<int>> did;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> last;
  std::vector<bool> stuck;
  std::set<partition_id> silent; // their handlers never end
  std::set<std::uint64_t> at_work;
  struct sent {
    item what;
    std::uint32_t attempt;
    std::uint64_t series;
  };
  std::deque<sent> under_way;
  std::map<partition_id, int> fail; // so many times more
  std::vector<bool> slow;           // answers a step later
  std::map<partition_id, sent> open;
  int early = 0; // came before the one in front of them was done
  std::deque<sent> aside;
  bool replays = false;
  std::uint64_t deadly = 0; // the message that ends its actor
  record kept;              // by a reader that is killed
  void forget(partition_id p) {
    did[p].clear();
    last[p] = {};
    open.erase(p);
    reader->began(p, now);
  }
  // -- the reader
  reader_settings settings;
  std::unique_ptr<reader_core> reader;
  std::map<lane, way> ways;
  boot_time now = 1000s;
  std::size_t most = 0; // in memory
  std::vector<std::string> log;

  explicit feed_world(std::uint32_t partitions, std::size_t window = 64)
      : did(partitions), last(partitions), stuck(partitions), slow(partitions) {
    settings.partitions = partitions;
    settings.messages = window;
    restart({});
  }

  void restart(const record& from) {
    ways.clear();
    under_way.clear();
    open.clear();
    reader = std::make_unique<reader_core>(settings, from, *this);
    reader->start(now);
  }
  void publish(partition_id to) {
    stream.push_back({next_number++, clock += 10, to, ++published});
    all.push_back(stream.back());
  }

  // -- reader_ports
  void look(lane by, std::uint64_t) override { ways[by] = {true}; }
  void read(lane by, const beginning& from) override {
    auto i = std::find_if(stream.begin(), stream.end(), [&](auto& x) {
      return queue
             || (from.number > 0 ? x.number >= from.number : x.at >= from.time);
    });
    ways[by] = {false, true, i == stream.end() ? next_number : i->number, 0};
  }
  void ask(lane by, std::size_t messages, std::size_t) override {
    CHECK(ways[by].room == 0);
    ways[by].room = messages;
  }
  void close(lane by) override { ways.erase(by); }
  void send(const item& what, std::uint32_t attempt) override {
    under_way.push_back({what, attempt, reader->series()});
  }
  void missed(std::uint64_t from, std::uint64_t upto, bool) override {
    log.push_back("missed " + std::to_string(from) + " to "
                  + std::to_string(upto));
  }
  void began_anew() override { log.push_back("began anew"); }
  void done(std::uint64_t number) override {
    CHECK(queue);
    auto& whose = last[all[number - 1].to];
    CHECK(whose.second >= number); // it has done it
    std::erase_if(stream, [&](auto& x) { return x.number == number; });
  }
  void set_aside(const item& what, std::uint32_t attempt, std::uint32_t,
                 const std::string& why) override {
    log.push_back(std::to_string(what.number) + " set aside: " + why);
    aside.push_back({what, attempt, 0});
  }
  void fails(const item& what, std::uint32_t tries,
             const std::string& why) override {
    log.push_back(std::to_string(what.number) + " failed "
                  + std::to_string(tries) + " times: " + why);
  }

  // -- what happens
  void serve(lane by) {
    auto& w = ways[by];
    if (w.looks) {
      found_stream what{
          created,         stream.empty() ? next_number : stream.front().number,
          next_number - 1, {},
          queue,           fresh};
      what.last_stored = stream.empty() ? 0 : stream.back().at;
      auto witness = reader->now_at().witness;
      for (auto& one : stream)
        if (one.number == witness)
          what.witness = one.at;
      for (auto& one : stream)
        if (one.number < witness && !what.witness)
          what.before_witness = one.at;
      reader->found(by, what, now);
      return;
    }
    if (!w.reads || w.room == 0 || (by == lane::late && late_is_slow))
      return;
    std::vector<item> out;
    for (auto& one : stream)
      if (one.number >= w.next && w.room > 0) {
        auto text = std::to_string(one.what);
        out.push_back({one.number, one.at, one.to, 0, text});
        w.next = one.number + 1;
        --w.room;
      }
    bool all = w.room == 0;
    if (!out.empty())
      reader->came(by, out, now);
    if (all && ways.contains(by))
      reader->spent(by);
    most = std::max(most, reader->in_memory());
  }
  void handle(const sent& one) {
    auto p = one.what.partition;
    if (silent.contains(p)) { // another time it says that it is at work
      if (at_work.insert(one.what.number).second)
        return;
      return reader->answered(p, one.attempt, outcome::unreachable, "open",
                              now);
    }
    auto answer = [&](outcome what, const char* why) {
      reader->answered(p, one.attempt, what, why, now);
    };
    if (stuck[p])
      return answer(outcome::unreachable, "stuck");
    if (replays && !one.what.first && last[p].first == 0)
      return answer(outcome::forgot, "");
    if (std::pair{one.series, one.what.number} <= last[p])
      return answer(outcome::done, "");
    if (one.what.after > (last[p].first == one.series ? last[p].second : 0)) {
      ++early;
      return answer(outcome::unreachable, "early");
    }
    if (open.contains(p))
      return answer(outcome::unreachable, "open");
    if (auto i = fail.find(p); i != fail.end() && i->second-- > 0)
      return answer(outcome::failed, "no");
    if (deadly > 0 && one.what.number == deadly) {
      answer(outcome::failed, "dies");
      return forget(p);
    }
    if (slow[p])
      open.emplace(p, one);
    else
      end(one);
  }
  void end(const sent& one) {
    auto p = one.what.partition;
    if (one.what.number > 0) {
      last[p] = {one.series, one.what.number};
      did[p].push_back(std::stoi(std::string{one.what.payload()}));
    }
    reader->answered(p, one.attempt, outcome::done, {}, now);
  }
  void step() {
    for (auto& [p, one] : std::exchange(open, {}))
      end(one);
    serve(lane::main);
    if (ways.contains(lane::late))
      serve(lane::late);
    for (auto n = under_way.size(); n > 0; --n) {
      auto one = std::move(under_way.front());
      under_way.pop_front();
      handle(one);
    }
    if (reader->needs_record()) {
      kept = reader->now_at();
      reader->recorded(reader->losses());
    }
    now += 50ms;
    reader->tick(now);
  }
  void run(int steps) {
    while (steps-- > 0)
      step();
  }
  /// Of each partition what it should have done.
  std::vector<std::vector<int>> due() const {
    std::vector<std::vector<int>> out(did.size());
    for (auto& one : queue ? all : stream)
      out[one.to].push_back(one.what);
    return out;
  }
};

} // namespace

TEST_CASE("feed: each partition does its messages once and in order",
          "[unit][feed]") {
  feed_world w{3};
  for (int i = 0; i < 500; ++i)
    w.publish(static_cast<partition_id>(i % 3));
  w.run(400);
  CHECK(bool(w.did == w.due()));
  CHECK(w.reader->now_at().position == 500);
  CHECK(w.most <= 64);
}

TEST_CASE("feed: [INV-FEED-1] some of a partition may be on their way at once",
          "[unit][feed]") {
  feed_world w{1};
  w.reader->send_at_once(8);
  w.slow[0] = GENERATE(false, true);
  for (int i = 0; i < 40; ++i)
    w.publish(0);
  w.run(w.slow[0] ? 45 : 8);
  CHECK(bool(w.did == w.due()));
  CHECK(w.early == (w.slow[0] ? 7 : 0)); // then they go one at a time
}

TEST_CASE("feed: a message that fails is tried again, and may be left out",
          "[unit][feed]") {
  feed_world w{2};
  for (partition_id to : {0, 1, 0, 1})
    w.publish(to);
  w.fail[0] = 1000;
  w.run(400);
  CHECK(w.did == std::vector<std::vector<int>>{{}, {2, 4}});
  CHECK(w.log == std::vector<std::string>{"1 failed 5 times: no"});
  REQUIRE(w.reader->failures(w.now).size() == 1);
  CHECK(w.reader->failures(w.now)[0].tries
        < 15); // with longer and longer pauses
  CHECK(w.reader->now_at().position == 0);
  CHECK_FALSE(w.reader->skip(0, 3, w.now));
  CHECK_FALSE(w.reader->skip(1, 2, w.now));
  SECTION("left out") {
    CHECK(w.reader->skip(0, 1, w.now));
    w.fail.clear();
    w.run(10);
    CHECK(w.did[0] == std::vector<int>{3});
  }
  SECTION("tried again") {
    w.fail.clear();
    w.reader->retry(0, w.now);
    w.run(10);
    CHECK(w.did[0] == std::vector<int>{1, 3});
  }
  CHECK(w.reader->now_at().position == 4);
}

TEST_CASE("feed: what was left out stays so while an earlier message fails",
          "[unit][feed]") {
  feed_world w{2};
  for (partition_id to : {0, 1})
    w.publish(to);
  w.fail = {{0, 1000}, {1, 1000}};
  w.run(20);
  REQUIRE(w.reader->skip(1, 2, w.now));
  w.fail.erase(1);
  for (int i = 0; i < 2; ++i) {
    w.restart(w.reader->now_at());
    w.run(20);
  }
  w.publish(1);
  w.fail.clear();
  w.run(200);
  CHECK(w.did == std::vector<std::vector<int>>{{1}, {3}});
  CHECK(w.reader->now_at().behind.empty());
}

TEST_CASE("feed: a message that gets no answer is told, and may be left out",
          "[unit][feed]") {
  feed_world w{2};
  for (partition_id to : {0, 1, 0})
    w.publish(to);
  w.silent = {0};
  w.run(500); // 25 s
  CHECK(w.reader->failures(w.now).empty());
  CHECK_FALSE(w.reader->skip(0, 1, w.now));
  w.run(2000);
  CHECK(w.log == std::vector<std::string>{"1 failed 0 times: "});
  auto all = w.reader->failures(w.now);
  REQUIRE(all.size() == 1);
  CHECK(all[0].number == 1);
  CHECK(all[0].why.starts_with("no response for 12"));
  CHECK(all[0].why.ends_with(": open"));
  w.silent.clear();
  CHECK(w.reader->skip(0, 1, w.now));
  w.run(10);
  CHECK(w.did == std::vector<std::vector<int>>{{3}, {2}});
}

TEST_CASE(
    "feed: who wants new messages alone gets all of a stream that is made "
    "later",
    "[unit][feed]") {
  feed_world w{1};
  w.settings.only_new = true;
  w.fresh = GENERATE(false, true);
  w.restart({});
  w.publish(0);
  w.run(5);
  w.publish(0);
  w.run(5);
  CHECK(w.did[0] == (w.fresh ? std::vector<int>{1, 2} : std::vector<int>{2}));
}

TEST_CASE("feed: a message that fails too often is set aside where that can be "
          "done",
          "[unit][feed]") {
  feed_world w{1};
  w.settings.sets_aside = true;
  w.restart({});
  w.publish(0);
  w.publish(0);
  w.fail[0] = 6;
  w.run(100);
  REQUIRE(w.log == std::vector<std::string>{"1 set aside: no"});
  CHECK(w.did[0].empty());
  auto told = [&](outcome what) {
    w.reader->answered(0, w.aside.back().attempt, what, "no such place", w.now);
  };
  SECTION("it is") {
    told(outcome::done);
  }
  SECTION("it cannot be, so it is tried again") {
    told(outcome::unreachable);
    CHECK(w.reader->failures(w.now)[0].why == "no; no such place");
    w.run(100);
    CHECK(w.log
          == std::vector<std::string>{"1 set aside: no",
                                      "1 failed 5 times: no such place",
                                      "1 set aside: no"});
    told(outcome::done);
  }
  w.run(10);
  CHECK(w.did[0] == std::vector<int>{2});
  CHECK(w.reader->now_at().position == 2);
}

TEST_CASE("feed: a partition that takes nothing holds up no other one",
          "[unit][feed]") {
  feed_world w{4};
  w.stuck[2] = true;
  for (int i = 0; i < 1000; ++i)
    w.publish(static_cast<partition_id>(i % 4));
  w.run(400);
  auto due = w.due();
  CHECK(bool(w.did[0] == due[0]));
  CHECK(w.did[2].empty());
  CHECK(w.reader->behind() == 1);
  CHECK(w.most <= 64 + 32);
  SECTION("until it does") {
  }
  SECTION("nor after a restart of the reader") {
    w.restart(w.reader->now_at());
    w.run(20);
    CHECK(w.reader->behind() == 1);
  }
  w.stuck[2] = false;
  w.run(600);
  CHECK(bool(w.did == due));
  CHECK(w.reader->behind() == 0);
  w.publish(2);
  w.run(3);
  CHECK(bool(w.did == w.due()));
}

TEST_CASE("feed: who catches up is level though the last messages are gone",
          "[unit][feed]") {
  feed_world w{4};
  w.stuck[2] = true;
  for (int i = 0; i < 400; ++i)
    w.publish(static_cast<partition_id>(i % 4));
  w.run(200);
  w.stream.pop_back(); // which it has read
  w.stuck[2] = false;
  w.run(200);
  CHECK(bool(w.did[2] == w.due()[2]));
  CHECK(w.reader->behind() == 0);
  w.publish(2);
  w.publish(3);
  w.run(3);
  CHECK(bool(w.did[2] == w.due()[2]));
}

TEST_CASE("feed: what expired unread is told, and the rest is done",
          "[unit][feed]") {
  feed_world w{1};
  w.publish(0);
  w.run(5);
  auto record = w.reader->now_at();
  for (int i = 0; i < 5; ++i)
    w.publish(0);
  w.stream.erase(w.stream.begin(), w.stream.begin() + 3);
  w.restart(record);
  w.run(5);
  CHECK(w.log == std::vector<std::string>{"missed 2 to 3"});
  CHECK(w.did[0] == std::vector<int>{1, 4, 5, 6});
}

TEST_CASE("feed: what expires while it is read is told", "[unit][feed]") {
  feed_world w{1, 4};
  for (int i = 0; i < 10; ++i)
    w.publish(0);
  w.step();
  w.step();
  w.stream.erase(w.stream.begin(), w.stream.begin() + 8);
  w.run(20);
  CHECK(w.log == std::vector<std::string>{"missed 5 to 8"});
  CHECK(w.did[0] == std::vector<int>{1, 2, 3, 4, 9, 10});
}

TEST_CASE("feed: a stream is put back while a partition stands still",
          "[unit][feed]") {
  feed_world w{2};
  w.stuck[0] = true;
  for (int i = 0; i < 10; ++i)
    w.publish(static_cast<partition_id>(i % 2));
  w.run(9);
  w.stream.resize(9);
  w.next_number = 10;
  w.publish(1);
  SECTION("the others do nothing twice") {
    w.reader->broke(lane::main, "the server was away", w.now);
    w.run(20);
    CHECK(w.did[1] == std::vector<int>{2, 4, 6, 8, 10, 11});
  }
  SECTION("the reader was lost, too") {
    w.restart(w.reader->now_at());
    w.run(20);
  }
  w.stuck[0] = false;
  w.run(40);
  CHECK(w.did[0] == std::vector<int>{1, 3, 5, 7, 9});
}

TEST_CASE("feed: a partition catches up though the server is slow to begin",
          "[unit][feed]") {
  feed_world w{2, 16};
  w.stuck[0] = true;
  for (int i = 0; i < 100; ++i)
    w.publish(static_cast<partition_id>(i % 2));
  w.run(100);
  REQUIRE(w.reader->behind() == 1);
  if (GENERATE(false, true))
    w.restart(w.reader->now_at());
  w.publish(1);
  w.late_is_slow = true;
  w.stuck[0] = false;
  w.run(300);
  CHECK(w.did == w.due());
}

TEST_CASE("feed: a stream that was put back is replayed", "[unit][feed]") {
  feed_world w{1};
  w.replays = true;
  for (int i = 0; i < 5; ++i)
    w.publish(0);
  w.run(20);
  w.stream.resize(4);
  w.next_number = 5;
  w.reader->broke(lane::main, "the server was away", w.now);
  w.run(5);
  if (GENERATE(false, true))
    w.restart(w.reader->now_at());
  w.forget(0);
  w.run(20);
  CHECK(w.did[0] == std::vector<int>{1, 2, 3, 4});
  CHECK(w.reader->behind() == 0);
}

TEST_CASE("feed: what expired behind an open first message is told",
          "[unit][feed]") {
  feed_world w{1};
  w.stuck[0] = true;
  w.publish(0);
  w.run(5);
  w.publish(0);
  w.stream.clear();
  w.restart(w.reader->now_at());
  w.run(5);
  CHECK(w.log == std::vector<std::string>{"missed 1 to 2"});
}

TEST_CASE("feed: numbers that come back are no old ones", "[unit][feed]") {
  feed_world w{2};
  for (int i = 0; i < 10; ++i)
    w.publish(static_cast<partition_id>(i % 2));
  w.run(9);
  SECTION("a stream of the same name") {
    w.created = w.clock += 10;
    w.stream.clear();
    w.next_number = 1;
  }
  SECTION("its last messages were lost") {
    w.stream.resize(6);
    w.next_number = 7;
  }
  for (int i = 0; i < 10; ++i) // more than there were
    w.publish(static_cast<partition_id>(i % 2));
  w.reader->broke(lane::main, "the server was away", w.now);
  w.run(9);
  CHECK(w.log == std::vector<std::string>{"began anew"});
  CHECK(w.did[0] == std::vector<int>{1, 3, 5, 7, 9, 11, 13, 15, 17, 19});
  auto record = w.reader->now_at();
  w.restart(record);
  w.run(9);
  CHECK(w.did[0].size() == 10);
  CHECK(w.log.size() == 1);
}

TEST_CASE("feed: a stream that names another time of creation is the same",
          "[unit][feed]") {
  feed_world w{2};
  w.queue = true;
  w.stuck[0] = GENERATE(true, false);
  w.stuck[1] = GENERATE(true, false); // it has the last message
  for (int i = 0; i < 10; ++i)
    w.publish(static_cast<partition_id>(i % 2));
  w.run(9);
  auto series = w.reader->series();
  w.created = w.clock - 15;
  w.reader->broke(lane::main, "the server was away", w.now);
  w.stuck = {false, false};
  w.publish(0);
  w.run(40);
  CHECK(w.log.empty());
  CHECK(w.reader->series() == series);
  CHECK(w.reader->now_at().created == w.created);
  CHECK(w.did == w.due());
}

TEST_CASE("feed: an earlier queue of the same name is not", "[unit][feed]") {
  feed_world w{2};
  w.queue = true;
  for (int i = 0; i < 4; ++i)
    w.publish(0);
  w.run(9);
  w.created = 100;
  w.stream = {{2, 200, 0, 77}};
  w.reader->broke(lane::main, "the server was away", w.now);
  w.run(9);
  CHECK(w.log == std::vector<std::string>{"began anew"});
  CHECK(w.did[0] == std::vector<int>{1, 2, 3, 4, 77});
}

TEST_CASE("feed: the first reader may begin with what is new", "[unit][feed]") {
  feed_world w{1};
  w.settings.only_new = true;
  w.publish(0);
  w.publish(0);
  w.restart({});
  w.run(2);
  w.publish(0);
  w.run(2);
  CHECK(w.did[0] == std::vector<int>{3});
}

TEST_CASE("feed: what was old for the first reader stays so", "[unit][feed]") {
  feed_world w{1};
  w.settings.only_new = true;
  w.publish(0);
  w.publish(0);
  w.restart({});
  w.run(2);
  ++w.created; // as a server says after an edit and a restart
  w.restart(w.reader->now_at());
  w.publish(0);
  w.run(5);
  CHECK(w.did[0] == std::vector<int>{3});
}

TEST_CASE("feed: a work queue has nothing old", "[unit][feed]") {
  feed_world w{1};
  w.settings.only_new = w.queue = true;
  w.publish(0);
  w.restart({});
  w.run(2);
  w.publish(0);
  w.run(2);
  CHECK(w.did[0] == std::vector<int>{1, 2});
}

TEST_CASE("feed: what a partition has missed comes to those that it is split "
          "into",
          "[unit][feed]") {
  feed_world w{4, 16};
  w.settings.partitions = 2;
  w.restart({});
  w.stuck[0] = true;
  for (partition_id i = 0; i < 200; ++i)
    w.publish(i % 2);
  w.run(400);
  REQUIRE(w.reader->behind() == 1);
  for (auto& one : w.stream)
    if (one.to == 0 && one.number % 4 == 1)
      one.to = 2;
  w.stuck[0] = false;
  w.settings.partitions = 4;
  w.restart(w.reader->now_at());
  w.run(400);
  CHECK(bool(w.did == w.due()));
}

TEST_CASE("feed: a message that ends its actor is got past in replays too",
          "[unit][feed]") {
  feed_world w{1};
  w.replays = w.settings.replays = true;
  w.settings.sets_aside = GENERATE(true, false);
  w.restart({});
  w.deadly = 3;
  auto due = GENERATE(std::vector{1, 2}, std::vector{1, 2, 4});
  for (std::size_t i = 0; i <= due.size(); ++i)
    w.publish(0);
  for (int i = 0; i < 400 && w.log.empty(); ++i)
    w.step();
  if (w.settings.sets_aside) {
    REQUIRE(w.log == std::vector<std::string>{"3 set aside: dies"});
    w.reader->answered(0, w.aside.back().attempt, outcome::done, {}, w.now);
  } else {
    REQUIRE(w.log == std::vector<std::string>{"3 failed 5 times: dies"});
    REQUIRE(w.reader->skip(0, 3, w.now));
  }
  w.run(20);
  CHECK(w.did[0] == due);
  w.restart(w.reader->now_at());
  w.forget(0);
  w.run(20);
  CHECK(w.did[0] == due);
}

TEST_CASE("feed: whatever goes wrong, each message counts once and in order",
          "[unit][feed]") {
  for (unsigned seed = 1; seed <= troupe::test::scaled(300); ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    auto one_of = [&](unsigned n) {
      return static_cast<unsigned>(random() % n);
    };
    auto partitions = static_cast<std::uint32_t>(1 + one_of(6));
    feed_world w{partitions, 8 + one_of(60)};
    w.queue = seed % 3 == 0;
    w.replays = seed % 3 == 1;
    auto at_once = 1 + one_of(8);
    w.reader->send_at_once(at_once);
    for (int i = 0; i < 600; ++i) {
      for (auto n = one_of(8); n > 0; --n)
        w.publish(one_of(partitions));
      auto p = one_of(partitions);
      switch (one_of(40)) {
      case 0:
        w.stuck[p] = true;
        break;
      case 1:
      case 2:
        w.stuck[p] = false;
        break;
      case 3:
        w.fail[p] = static_cast<int>(one_of(7));
        break;
      case 4:
        w.reader->broke(lane::main, "gap", w.now);
        break;
      case 5:
        w.reader->broke(lane::late, "gap", w.now);
        break;
      case 6:
        w.kept = w.reader->now_at();
        break;
      case 8: // its owner is lost
        if (w.replays)
          w.forget(p);
        break;
      case 7: // a killed one leaves an old record
        w.restart(one_of(2) == 0 ? w.kept : w.reader->now_at());
        w.reader->send_at_once(at_once);
        break;
      case 9:
        w.slow[p] = !w.slow[p];
        break;
      case 10:
        w.late_is_slow = seed % 2 == 0 && !w.late_is_slow;
        break;
      default:
        break;
      }
      w.step();
    }
    std::fill(w.stuck.begin(), w.stuck.end(), false);
    w.fail.clear();
    // The late lane may stay silent. A slow partition then waits for that
    // lane's timeout after every few messages, but it must keep advancing.
    for (auto before = decltype(w.did){}; before != w.did; w.run(3000))
      before = w.did;
    CHECK(bool(w.did == w.due()));
    CHECK(w.reader->behind() == 0);
    if (w.queue)
      CHECK(w.stream.empty());
    else
      CHECK(w.reader->now_at().position == w.next_number - 1);
    CHECK(std::none_of(w.log.begin(), w.log.end(), [](auto& x) {
      return x.find("missed") != x.npos || x == "began anew";
    }));
  }
}

TEST_CASE(
    "feed: [INV-FEED-5] a hot partition delays no other, and counts as lag",
    "[unit][feed]") {
  feed_world w{8};
  w.queue = GENERATE(false, true);
  for (int i = 0; i < 300; ++i)
    w.publish(0);
  w.publish(1);
  w.run(20);
  CHECK(w.did[1].size() == 1);
  w.reader->set_backlog(0, 0);
  CHECK(w.reader->lag() == 300 - w.did[0].size());
  w.run(500);
  CHECK(bool(w.did == w.due()));
  CHECK(w.most <= 96);
}

TEST_CASE("feed: pauses at any moment lose and repeat nothing",
          "[unit][feed]") {
  std::mt19937 random{GENERATE(range(1u, 21u))};
  feed_world w{3};
  w.reader->send_at_once(4);
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 40; ++i)
      w.publish(random() % 8 == 0 ? random() % 3 : 0);
    w.fail[random() % 3] = 1;
    w.run(static_cast<int>(random() % 8));
    w.reader->set_paused(true, w.now);
    w.step();
    auto before = w.did;
    if (random() % 4 == 0)
      w.restart(w.reader->now_at());
    w.run(static_cast<int>(random() % 60));
    REQUIRE(bool(w.did == before));
    w.reader->set_paused(false, w.now);
  }
  w.run(2000);
  CHECK(bool(w.did == w.due()));
}

TEST_CASE("feed: a partition that fell behind does not wait for a hot one",
          "[unit][feed]") {
  feed_world w{8};
  for (int i = 0; i < 1000; ++i)
    w.publish(0);
  w.publish(1);
  w.run(40);
  auto record = w.reader->now_at();
  record.behind.push_back({1, 1002, w.clock});
  w.restart(record);
  w.publish(1);
  w.run(60);
  CHECK(w.did[1].size() == 2);
  CHECK(w.did[0].size() < 200);
}
