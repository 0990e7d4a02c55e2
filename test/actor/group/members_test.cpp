#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <test/catch.hpp>

#include "adder.hpp"

using namespace troupe::raft;
using namespace std::chrono_literals;
using std::chrono::steady_clock;

namespace {

// A member that can be closed for its `save`, by the test.
struct gate {
  void close() { shut = true; }
  void open() {
    std::lock_guard guard{mutex};
    shut = false;
    opened.notify_all();
  }
  void pass() {
    std::unique_lock guard{mutex};
    ++waiting;
    opened.wait(guard, [this] { return !shut; });
    --waiting;
  }

  std::atomic<bool> shut{false};
  std::atomic<int> waiting{0};
  std::mutex mutex;
  std::condition_variable opened;
};

// An adder whose snapshots, and additions of 0, wait at a gate.
struct gated : adder {
  explicit gated(std::shared_ptr<gate> g) : at(std::move(g)) {}
  applied_result<result> apply(log_index index, const command& x) {
    if (x.value() == 0)
      at->pass();
    return adder::apply(index, x);
  }
  struct frozen {
    bool save(byte_sink& to) const {
      at->pass();
      return state.save(to);
    }
    adder state;
    std::shared_ptr<gate> at;
  };
  frozen freeze() const { return {*this, at}; }

  std::shared_ptr<gate> at;
};

// How long this machine's disk, or its processors, let somebody wait: what
// writes as the members do, all the time, waits as long as they do.
class stall_watch {
public:
  explicit stall_watch(const std::string& directory)
      : file_(
          ::open((directory + "/stalls").c_str(), O_CREAT | O_WRONLY, 0600)) {
    REQUIRE(file_ >= 0);
    thread_ = std::thread{[this] {
      auto last = steady_clock::now();
      while (!over_) {
        std::this_thread::sleep_for(5ms);
        if (::pwrite(file_, "stall", 5, 0) != 5 || ::fdatasync(file_) != 0)
          return;
        auto now = steady_clock::now();
        longest_ = std::max(longest_.load(), now - last);
        last = now;
      }
    }};
  }
  ~stall_watch() {
    over_ = true;
    thread_.join();
    ::close(file_);
  }
  std::int64_t longest_us() const {
    return std::chrono::duration_cast<std::chrono::microseconds>(
               longest_.load())
        .count();
  }

private:
  int file_;
  std::atomic<bool> over_{false};
  std::atomic<steady_clock::duration> longest_{steady_clock::duration{}};
  std::thread thread_;
};

// Members of one group in this process, on the loopback network.
class members {
public:
  using one = group<gated>;

  const std::string& directory() const { return files_.path; }

  group_options options(int i) {
    group_options out;
    out.data = files_.path + "/m" + std::to_string(i);
    if (auto at = addresses_.find(i); at != addresses_.end())
      out.listen = at->second;
    out.settings.tick = 10ms;
    out.settings.heartbeat = 20ms;
    out.settings.election = 200ms;
    change(out);
    return out;
  }

  // The first founds a group of its own; others ask it to be let in.
  void start(int i, bool votes = true) {
    auto with = options(i);
    if (i != 1)
      with.join = {addresses_.at(1)};
    with.join_votes = votes;
    all_[i] = std::make_unique<one>(
        with, [g = gate_] { return std::make_unique<gated>(g); });
    auto why = all_[i]->start();
    INFO((why ? why->text() : ""));
    REQUIRE_FALSE(why);
    addresses_[i] = all_[i]->address();
  }
  void stop(int i) { all_.erase(i); }
  /// For the member's next start.
  std::string& address(int i) { return addresses_[i]; }
  one& operator[](int i) { return *all_.at(i); }
  std::map<int, std::unique_ptr<one>>& all() { return all_; }
  gate& saves() { return *gate_; }

  // Asks a member something until it holds.
  template <class F>
  bool until(int i, F holds) {
    auto end = steady_clock::now() + 20s;
    while (!holds()) {
      if (steady_clock::now() > end)
        return false;
      (void)all_.at(i)
          ->read([](const gated& m) { return m.sum; }, read_mode::local)
          .get();
    }
    return true;
  }

  int leader() {
    int out = 0;
    REQUIRE(until(all_.begin()->first, [&] {
      out = 0;
      for (auto& [i, g] : all_)
        if (g->view().leader.here)
          out = i;
      return out != 0;
    }));
    return out;
  }
  int follower() {
    auto not_this = leader();
    for (auto& [i, g] : all_)
      if (i != not_this)
        return i;
    return 0;
  }

  // "1v 2v 3n": the members with their numbers, voting or not.
  std::string list(int i) {
    std::string out;
    for (auto& x : (*this)[i].members())
      out += (out.empty() ? "" : " ") + std::to_string(x.id.value)
             + (x.pending ? "?"
                : x.votes ? "v"
                          : "n");
    return out;
  }
  bool all_list(const std::string& what) {
    for (auto& [i, g] : all_) {
      bool same = until(i, [&, i = i] { return list(i) == what; });
      INFO("member " << i << " lists " << list(i) << ", not " << what);
      CHECK(same);
      if (!same)
        return false;
    }
    return true;
  }

  std::function<void(group_options&)> change = [](group_options&) {};

private:
  scratch files_;
  std::shared_ptr<gate> gate_ = std::make_shared<gate>();
  std::map<int, std::string> addresses_;
  std::map<int, std::unique_ptr<one>> all_;
};

auto sum_of = [](const gated& m) { return m.sum; };

} // namespace

TEST_CASE("[HR-1] group: three voters and two that do not vote join a running "
          "group and leave again, asked of leader and followers",
          "[actor][group]") {
  members x;
  x.start(1);
  REQUIRE(x[1].propose(number(1)).get());
  for (int i : {2, 3, 4})
    x.start(i);
  for (int i : {5, 6})
    x.start(i, false);
  CHECK(x.all_list("1v 2v 3v 4v 5n 6n"));
  // Asked of a follower, of one that does not vote, and of the leader.
  auto gone = [&](int by, int who) {
    auto id = x[who].self();
    auto got = x[by].remove(id).get();
    INFO((got ? "" : got.error().text()));
    REQUIRE(got);
    CHECK(*got == id);
    // By an entry behind the change: a majority's disks know that it holds.
    CHECK(std::ranges::none_of(x[by].members(),
                               [&](auto& one) { return one.id == id; }));
    x.stop(who);
  };
  auto follower = x.leader() == 2 ? 3 : 2;
  gone(follower, 6);
  CHECK(x.all_list("1v 2v 3v 4v 5n"));
  gone(5, 4);
  gone(x.leader(), 5);
  CHECK(x.all_list("1v 2v 3v"));
  gone(x.leader(), x.follower());
  // The leader itself: it is succeeded.
  auto old = x.leader();
  auto other = x.follower();
  gone(other, old);
  CHECK(x.leader() == other);
  CHECK(x.until(other, [&] { return x[other].members().size() == 1; }));
  CHECK(x[other].propose(number(1)).get()->value() == 2);
}

TEST_CASE("group: a member that has stopped in order is dialled again",
          "[actor][group]") {
  namespace ip = boost::asio::ip;
  members x;
  x.start(1);
  x.start(2, false);
  REQUIRE(x.all_list("1v 2n"));
  auto address = x.options(2).listen;
  x.stop(2);
  auto colon = address.rfind(':');
  boost::asio::io_context io;
  ip::tcp::acceptor there{
      io,
      {ip::make_address(address.substr(0, colon)),
       static_cast<std::uint16_t>(std::stoi(address.substr(colon + 1)))}};
  bool dialled = false;
  there.async_accept([&](auto error, auto) { dialled = !error; });
  io.run_for(30s);
  CHECK(dialled);
}

TEST_CASE("group: a member that removes itself hears that it is done",
          "[actor][group]") {
  members x;
  for (int i : {1, 2, 3})
    x.start(i);
  REQUIRE(x.all_list("1v 2v 3v"));
  auto& who = x[GENERATE(false, true) ? x.leader() : x.follower()];
  auto got = who.remove(who.self()).get();
  INFO((got ? "" : got.error().text()));
  CHECK(got);
}

TEST_CASE("group: changes of members that make no sense are refused, and say "
          "why",
          "[actor][group]") {
  members x;
  x.change = [](group_options& o) { o.settings.members_max = 2; };
  x.start(1);
  REQUIRE(x[1].propose(number(1)).get());
  auto why = [](auto got) {
    auto out = got.get();
    return out ? group_code::none : out.error().why;
  };
  CHECK(why(x[1].remove(member_id{9})) == group_code::unknown_member);
  CHECK(why(x[1].promote(member_id{9})) == group_code::unknown_member);
  CHECK(why(x[1].remove(x[1].self())) == group_code::too_few_voters);
  CHECK(why(x[1].demote(x[1].self())) == group_code::too_few_voters);
  CHECK(why(x[1].add(x[1].address(), true)) == group_code::known_member);
  x.start(2, false);
  CHECK(why(x[1].add("127.0.0.1:1", true)) == group_code::too_many_members);
  CHECK(why(x[1].transfer(x[2].self())) == group_code::not_voter);
  CHECK(why(x[2].transfer(x[2].self())) == group_code::no_leader);
  CHECK(why(x[2].promote(x[2].self())) == group_code::none);
  CHECK(x.all_list("1v 2v"));
}

TEST_CASE("group: one that was added and never came does not count",
          "[actor][group]") {
  members x;
  x.start(1);
  auto got = x[1].add("127.0.0.1:1", true).get();
  INFO((got ? "" : got.error().text()));
  CHECK(got);
  CHECK(x[1].propose(number(1)).get()->value() == 1);
}

TEST_CASE("group: one that has fallen silent gets no vote", "[actor][group]") {
  members x;
  x.start(1);
  x.start(2, false);
  CHECK(x.all_list("1v 2n"));
  auto dead = x[2].self();
  x.stop(2);
  std::this_thread::sleep_for(2 * x.options(1).settings.election); // is silence
  auto waits = x[1].promote(dead);
  CHECK(x.until(1, [&] { return x.list(1) != "1v 2n"; }));
  for (int sum : {1, 2, 3}) // which two voters could not
    REQUIRE(x[1].propose(number(1)).get()->value() == sum);
  CHECK(x.list(1) == "1v 2?");
  x.start(2, false);
  CHECK(x.all_list("1v 2v"));
}

TEST_CASE("group: a voter is not let go while the others could not decide",
          "[actor][group]") {
  members x;
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  auto dead = x.follower();
  auto its_id = x[dead].self();
  x.stop(dead);
  auto leader = x.leader();
  auto waits = x[leader].remove(x[x.follower()].self());
  CHECK(x[leader].propose(number(1)).get());
  CHECK(x[leader].remove(its_id).get()); // now the other may go
  CHECK(waits.get());
  CHECK(x[leader].propose(number(1)).get()->value() == 2);
}

TEST_CASE("[HR-2] group: commands reach a member that starts late, and reads "
          "equal the last write, from leader and followers",
          "[actor][group]") {
  members x;
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  auto late = x.follower();
  x.stop(late);
  std::int64_t sum = 0;
  auto write = [&](int by) {
    auto got = x[by].propose(number(1)).get();
    INFO((got ? "" : got.error().text()));
    REQUIRE(got);
    sum = got->value();
  };
  for (int i = 0; i < 60; ++i)
    write(i % 2 == 0 ? x.leader() : x.all().begin()->first);
  CHECK(sum == 60);
  x.start(late);
  CHECK(x.until(late, [&] {
    return *x[late].read(sum_of, read_mode::local).get() == 60;
  }));
  for (int round = 0; round < 20; ++round)
    for (auto how : {read_mode::linearizable, read_mode::lease})
      for (auto& [i, g] : x.all()) {
        write(1 + round % 3);
        auto got = g->read(sum_of, how).get();
        REQUIRE(got);
        CHECK(*got == sum);
      }
}

TEST_CASE("[HR-3] group: a snapshot that takes long delays nothing, the log "
          "ends below it, and one who is far behind gets it",
          "[actor][group]") {
  members x;
  x.change = [](group_options& o) {
    o.segment_bytes = 8192;
    o.settings.batch_bytes_max = 1; // one entry for each command
    o.settings.snapshots = snapshot_policy::every_changes(50);
    o.settings.log_tail = 0;
    o.settings.chunk_bytes = 7; // of a snapshot: many pieces
  };
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  auto leader = x.leader();
  auto behind = x.follower();
  auto received = [&] { // nobody saves any meanwhile
    auto files = x.options(behind).data + "/raft";
    for (auto& file : std::filesystem::directory_iterator{files})
      if (file.path().extension() == ".snap"
          && !file.path().filename().string().starts_with("1-"))
        return true;
    return false;
  };
  auto leaders_log = x.options(leader).data + "/raft/0000000001.log";
  x.stop(behind);
  auto term = x[leader].view().leader.term;
  x.saves().close();
  auto end = steady_clock::now() + 1500ms; // some elections long
  int written = 0;
  for (; written < 60 || steady_clock::now() < end; ++written)
    REQUIRE(x[leader].propose(number(1)).get());
  CHECK(x.saves().waiting > 0); // still under way
  CHECK(x[leader].view().leader.here);
  CHECK(x[leader].view().leader.term == term);
  CHECK(std::filesystem::exists(leaders_log));
  x.saves().open();
  CHECK(x.until(leader, [&] {
    if (!x[leader].propose(number(1)).get())
      return false;
    ++written;
    return !std::filesystem::exists(leaders_log);
  }));
  x.saves().close();
  REQUIRE_FALSE(received());
  x.start(behind);
  CHECK(x.until(behind, [&] {
    return *x[behind].read(sum_of, read_mode::local).get() == written;
  }));
  CHECK(received());
  x.saves().open();
  x.stop(behind);
  x.start(behind);
  CHECK(*x[behind].read(sum_of).get() == written);
}

TEST_CASE("group: one who is far behind catches up though others write, and "
          "snapshots follow each other faster than one gets there",
          "[actor][group]") {
  members x;
  x.change = [](group_options& o) {
    o.settings.batch_bytes_max = 1;
    o.settings.snapshots = snapshot_policy::every_changes(5);
    o.settings.log_tail = 0;
    o.settings.chunk_bytes = 1;
  };
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  auto leader = x.leader();
  auto behind = x.follower();
  x.stop(behind);
  std::int64_t written = 0;
  auto write = [&] {
    auto got = x[leader].propose(number(1)).get();
    REQUIRE(got);
    written = got->value();
  };
  while (written < 50)
    write();
  x.start(behind);
  CHECK(x.until(behind, [&] {
    write();
    return *x[behind].read(sum_of, read_mode::local).get() + 10 > written;
  }));
}

TEST_CASE("group: a command that takes long, on a thread of its own, costs no "
          "leadership and holds up no other member",
          "[actor][group]") {
  members x;
  x.change = [](group_options& o) {
    o.machine_thread = true;
    o.settings.snapshots = snapshot_policy::every_changes(10);
  };
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  auto leads = x.leader();
  auto term = x[leads].view().leader.term;
  x.saves().close();
  auto slow = x[leads].propose(number(0));
  auto next = x[leads].propose(number(5));
  auto until = steady_clock::now() + 2s; // ten shortest elections
  bool kept = true;
  while (steady_clock::now() < until) {
    for (auto& [i, one] : x.all()) {
      auto seen = one->view().leader;
      kept = kept && seen.leader == x[leads].self() && seen.term == term;
    }
    std::this_thread::yield();
  }
  CHECK(kept);
  CHECK(x.saves().waiting == 3); // all members are at it
  x.saves().open();
  CHECK(slow.get()->value() == 0);
  CHECK(next.get()->value() == 5);
  for (int i = 0; i < 40; ++i)
    REQUIRE(x[x.follower()].propose(number(1)).get());
  for (int i : {1, 2, 3})
    CHECK(*x[i].read(sum_of).get() == 45);
  auto one = x.follower();
  x.stop(one);
  x.start(one);
  CHECK(*x[one].read(sum_of).get() == 45);
}

TEST_CASE("group: who has stopped sees no leader, and says so",
          "[actor][group]") {
  members x;
  x.start(1);
  REQUIRE(x[1].propose(number(1)).get());
  std::mutex mutex;
  leader_view last;
  auto watching = x[1].watch_leader([&](const leader_view& now) {
    std::lock_guard guard{mutex};
    last = now;
  });
  REQUIRE(x.until(1, [&] {
    std::lock_guard guard{mutex};
    return last.here;
  }));
  x[1].stop();
  CHECK_FALSE(x[1].view().leader.leader);
  CHECK_FALSE(x[1].view().leader.here);
  CHECK_FALSE(last.leader);
}

TEST_CASE("[HR-6] group: leadership is handed over under load without the wait "
          "of an election, and no command is told wrong",
          "[actor][group]") {
  members x;
  x.change = [](group_options& o) {
    o.settings.election = 3000ms;
    o.settings.disk_timeout = 20s; // a disk that others use too is no reason
  };
  for (int i : {1, 2, 3})
    x.start(i);
  CHECK(x.all_list("1v 2v 3v"));
  stall_watch stalls{x.directory()};
  std::atomic<bool> stop{false};
  std::atomic<int> done{0};
  std::atomic<int> unknown{0}; // were on their way to the old leader
  std::atomic<int> failed{0};
  std::map<int, std::int64_t> slowest_us{{1, 0}, {2, 0}, {3, 0}};
  std::vector<std::thread> senders;
  for (int i : {1, 2, 3})
    senders.emplace_back([&, i] {
      while (!stop) {
        auto began = steady_clock::now();
        auto got = x[i].propose(number(1)).get();
        auto us = std::chrono::duration_cast<std::chrono::microseconds>(
                      steady_clock::now() - began)
                      .count();
        auto& most = slowest_us.at(i); // no other thread's
        most = std::max<std::int64_t>(most, us);
        ++(got                                              ? done
           : got.error().why == group_code::outcome_unknown ? unknown
                                                            : failed);
      }
    });
  auto flows = [&] {
    auto from = done.load();
    return x.until(1, [&] { return done > from + 30; });
  };
  bool ok = flows();
  int handed = 0;
  for (int round = 0; round < 6 && ok; ++round) {
    auto from = x.leader();
    auto to = from % 3 + 1;
    auto term = x[from].view().leader.term;
    auto got = x[from].transfer(x[to].self()).get();
    ok = bool(got) && *got == x[to].self()
         && x.until(to, [&] { return x[to].view().leader.here; })
         && x[to].view().leader.term.value == term.value + 1 && flows();
    handed += ok;
  }
  stop = true;
  for (auto& one : senders)
    one.join();
  CHECK(handed == 6);
  CHECK(failed == 0);
  CHECK(unknown <= 2 * 6); // one for each of the two that passed theirs on
  auto sum = x[1].read(sum_of).get();
  REQUIRE(sum);
  CHECK(*sum >= done);
  CHECK(*sum <= done + unknown);
  for (auto& [i, us] : slowest_us)
    CHECK(us < 3'000'000 + stalls.longest_us());
}

TEST_CASE("group: a snapshot that has rotted is replaced for who needs it",
          "[actor][group]") {
  std::atomic<bool> warned{false};
  members x;
  x.change = [&](group_options& o) {
    o.settings.snapshots = snapshot_policy::every_changes(1000);
    o.settings.chunk_bytes = 7;
    o.on_warning = [&](const std::string& text) {
      if (text.find("because the current snapshot is damaged")
          != std::string::npos)
        warned = true;
    };
  };
  x.start(1);
  REQUIRE(x[1].propose(number(5)).get());
  // The founder's, which each newcomer needs.
  for (auto& one :
       std::filesystem::directory_iterator{x.options(1).data + "/raft"})
    if (one.path().extension() == ".snap")
      std::fstream{one.path(), std::ios::in | std::ios::out}.seekp(2) << "rot";
  x.start(2, false);
  CHECK(x.until(2, [&] {
    auto has = x[2].read(sum_of, read_mode::local).get();
    return has && *has == 5;
  }));
  CHECK(warned);
}

TEST_CASE("group: who cannot make a machine for a snapshot ends, and says why",
          "[actor][group]") {
  std::promise<std::string> ended;
  members x;
  x.change = [&](group_options& o) {
    o.settings.snapshots = snapshot_policy::every_changes(5);
    o.settings.log_tail = 0;
    o.on_end = [&](const refusal& why) { ended.set_value(why.text()); };
  };
  x.start(1);
  for (int i = 0; i < 20; ++i)
    REQUIRE(x[1].propose(number(1)).get());
  auto options = x.options(2);
  options.join = {x[1].address()};
  options.join_votes = false;
  int made = 0;
  group<gated> late{options, [&] {
                      if (++made > 1)
                        throw std::runtime_error{"its file is locked"};
                      return std::make_unique<gated>(std::make_shared<gate>());
                    }};
  auto why = late.start();
  CHECK_THAT(why ? why->text() : ended.get_future().get(),
             troupe::test::has_text("its file is locked"));
}

TEST_CASE("group: a member ends at a command that it does not understand, and "
          "goes on from there with a later program",
          "[actor][group]") {
  struct earlier : adder {
    applied_result<result> apply(log_index at, const command& x) {
      if (x.value() == 100)
        throw not_understood{"a hundred"};
      return adder::apply(at, x);
    }
  };
  members x;
  bool own_thread = GENERATE(false, true);
  x.change = [&](group_options& o) { o.machine_thread = own_thread; };
  x.start(1);
  {
    std::promise<std::string> ended;
    auto options = x.options(2);
    options.join = {x[1].address()};
    options.join_votes = false;
    options.on_end = [&](const refusal& why) { ended.set_value(why.text()); };
    group<earlier> old{options, [] { return std::make_unique<earlier>(); }};
    REQUIRE_FALSE(old.start());
    REQUIRE(old.propose(number(1)).get());
    CHECK_FALSE(old.propose(number(100)).get());
    CHECK_THAT(ended.get_future().get(), troupe::test::has_text("a hundred"));
    REQUIRE(x[1].propose(number(10)).get());
    CHECK_FALSE(old.read([](const earlier& m) { return m.sum; }).get());
  }
  x.start(2, false);
  auto sum = x[2].read(sum_of).get();
  REQUIRE(sum);
  CHECK(*sum == 111);
}

TEST_CASE(
    "group: an earlier copy of a member's directory does not go unnoticed",
    "[actor][group][long]") {
  namespace fs = std::filesystem;
  std::promise<std::string> ended;
  members x;
  x.change = [&](group_options& o) {
    o.on_end = [&](const refusal& why) { ended.set_value(why.text()); };
  };
  auto votes = [&] {
    return std::ranges::count(x[1].members(), true, &member_view::votes) == 3;
  };
  for (int i = 1; i <= 3; ++i)
    x.start(i);
  REQUIRE(x.until(1, votes));
  for (int i = 2; i <= 3; ++i) // then it knows that it votes
    REQUIRE(x[i].propose(number(1)).get());
  auto data = x.options(2).data;
  auto copy = x.directory() + "/copy";
  x.stop(2);
  fs::copy(data, copy, fs::copy_options::recursive);
  x.stop(3);
  x.start(2);
  for (int i = 0; i < 50; ++i) // each write says what was committed before
    REQUIRE(x.until(1, [&] { return bool{x[1].propose(number(1)).get()}; }));
  x.stop(2);
  fs::remove_all(data);
  fs::rename(copy, data);
  auto why = ended.get_future();
  SECTION("who has seen the later start refuses it") {
    x.start(2);
    REQUIRE(why.wait_for(60s) == std::future_status::ready);
    CHECK_THAT(why.get(), troupe::test::has_text("is a copy"));
  }
  SECTION("who has applied what its leader lacks ends") {
    auto last = x[1].view().leader.term;
    x.stop(1);
    do { // other entries of the same term cannot be told from its own
      x.stop(3);
      x.stop(2);
      x.start(2);
      x.start(3);
      REQUIRE(x.until(2, [&] { return bool{x[2].propose(number(1)).get()}; }));
    } while (x[2].view().leader.term <= last);
    x.start(1);
    REQUIRE(why.wait_for(60s) == std::future_status::ready);
    CHECK_THAT(why.get(), troupe::test::has_text("lacks entries"));
  }
}

TEST_CASE("group: members that all return at other addresses find each other",
          "[actor][group]") {
  members m;
  for (int i : {1, 2, 3})
    m.start(i);
  REQUIRE(m.all_list("1v 2v 3v"));
  REQUIRE(m[1].propose(number(5)).get());
  m.all().clear();
  auto first = m.address(1);
  m.address(1) = "127.0.0.1:0";
  m.address(3) = std::exchange(m.address(2), m.address(3));
  m.change = [](group_options& x) { x.settings.leader_wait = 500ms; };
  for (int i : {1, 2, 3}) // each is told only where the first is
    m.start(i);
  REQUIRE(m.until(2, [&] { return bool(m[2].read(sum_of).get()); }));
  CHECK(*m[2].read(sum_of, read_mode::local).get() == 5);
  for (int i : {1, 2, 3})
    for (int other : {1, 2, 3})
      CHECK(m.until(i, [&] {
        return m[i].find(m.address(other)) == m[other].view().self
               && m[i].members().at(other - 1).address == m.address(other);
      }));
  m.address(4) = first;
  m.start(4);
  CHECK(m.all_list("1v 2v 3v 4v"));
  CHECK(m.until(1, [&] { return m[1].find(first) == member_id{4}; }));
}
