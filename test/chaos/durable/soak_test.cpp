// Five nodes that count in a durable region with large states, while they are
// killed, stopped, halted, drained, restarted and cut off, one at a time and
// all at once, and lose their disks or files, or get earlier copies. Some come
// back long after the others. One disk is full at times. Each second seed has
// standbys.
//
// It takes a quarter of a minute. TROUPE_SOAK_SECONDS=<n> lets it last that
// long, and TROUPE_SOAK_SEED=<n> draws the same faults again:
//
//   TROUPE_SOAK_SECONDS=7200 chaos_durable "[soak]"
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>
#include <test/chaos/harness/small_disk.hpp>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <numeric>
#include <random>
#include <set>
#include <thread>

using namespace troupe::chaos;

namespace {

std::uint64_t number_from(const char* name, std::uint64_t otherwise) {
  auto* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

class faults {
public:
  /// `small`: the first node's disk; null: there is none that could be full.
  faults(cluster& on, load& under, small_disk* small, std::uint64_t seed)
      : c_(on), load_(under), small_(small), random_(seed) {}

  /// One fault, over when it returns but for what the nodes make of it.
  void next() {
    for (std::size_t i = 0; i < c_.size(); ++i)
      if (!c_[i].child.running())
        FAIL(c_[i].name << " has ended by itself; " << c_.picture());
    auto& node = c_[any(c_.size())];
    auto span = milliseconds{20 + any(any(3) == 0 ? 4000 : 400)};
    switch (any(small_ ? 15 : 14)) {
    case 0:
    case 1:
      say("is killed", node, span);
      node.child.kill();
      come_back(span);
      break;
    case 2:
      say("is killed, like all others", node, span);
      kill_all();
      come_back(span);
      break;
    case 3: // leaves, and joins again
      say("is drained", node, span);
      node.child.signal(SIGTERM);
      must_end(node, seconds{90});
      come_back(span);
      break;
    case 4:
      say("restarts", node, span);
      if (node.post("/v1/nodes/" + node.name + "/restart").good())
        must_end(node, seconds{60});
      come_back(span);
      break;
    case 5:
      say("stands still", node, span);
      node.child.signal(SIGSTOP);
      std::this_thread::sleep_for(span);
      node.child.signal(SIGCONT);
      break;
    case 6:
      say("is cut off", node, span);
      for (std::size_t i = 0; i < c_.size(); ++i) {
        c_.net().cut(node.host(), c_[i].host());
        c_.net().cut(c_[i].host(), node.host());
      }
      std::this_thread::sleep_for(span);
      c_.net().heal();
      break;
    case 7:
      say("gets a partition", node, span);
      node.post("/v1/moves", R"({"region": "counter", "partition": )"
                                 + std::to_string(any(12)) + R"(, "to": ")"
                                 + node.name + "\"}");
      break;
    case 8:
      wait_until_whole();
      say("loses its disk", node, span);
      node.child.kill();
      std::filesystem::remove_all(node.data);
      come_back(span);
      wait_until_whole();
      break;
    case 9:
      wait_until_whole();
      say("gets back an earlier copy of its disk", node, span);
      node.copy_disk();
      std::this_thread::sleep_for(span);
      node.child.kill();
      node.restore_disk();
      come_back(span);
      wait_until_whole();
      break;
    case 10:
      say("is killed, and another one", node, span);
      node.child.kill();
      c_[any(c_.size())].child.kill();
      come_back(2 * span);
      break;
    case 11:
      say("is killed, like all others; they come back one by one", node, span);
      kill_all();
      come_back_one_by_one(span);
      break;
    case 12:
      restore_after_crash_of_all(node, span);
      break;
    case 13:
      lose_files(node, span);
      break;
    case 14:
      fill_disk(4 * span);
      break;
    }
  }

  std::size_t any(std::uint64_t below) { return random_() % below; }

private:
  void kill_all() {
    for (std::size_t i = 0; i < c_.size(); ++i)
      c_[i].child.kill();
  }

  void come_back_one_by_one(milliseconds apart) {
    std::vector<std::size_t> order(c_.size());
    std::iota(order.begin(), order.end(), 0);
    std::shuffle(order.begin(), order.end(), random_);
    for (auto i : order) {
      c_[i].start();
      use();
      std::this_thread::sleep_for(apart);
    }
  }

  // One node is late, so another keeper of each partition is up.
  void restore_after_crash_of_all(counter_node& node, milliseconds late) {
    wait_until_whole();
    say("is killed, like all others, and gets an earlier disk", node, late);
    node.copy_disk();
    REQUIRE(load_.flows(200));
    // A voter must not forget an entry that just a majority has.
    REQUIRE(eventually(seconds{60}, [&] { return have_the_same_map(); }));
    node.child.kill(); // first: the last three could still commit one
    kill_all();
    node.restore_disk();
    auto away = any(c_.size());
    for (std::size_t i = 0; i < c_.size(); ++i)
      if (i != away)
        c_[i].start();
    come_back(2 * late);
    wait_until_whole();
  }

  // The oldest of each log. Meanwhile another node may be killed.
  void lose_files(counter_node& node, milliseconds span) {
    wait_until_whole();
    say("loses a file of each log", node, span);
    auto found = [&] { return node.metric("troupe_damaged_files_total"); };
    auto before = found();
    for (auto* log : {"/events", "/raft"}) {
      std::set<std::filesystem::path> all;
      for (auto& one : std::filesystem::directory_iterator{node.data + log})
        if (one.path().extension() == ".log")
          all.insert(one.path());
      if (!all.empty())
        std::filesystem::remove(*all.begin());
    }
    if (auto& other = c_[any(c_.size())]; &other != &node && any(2) == 0) {
      say("is killed", other, span);
      other.child.kill();
    }
    come_back(span);
    // The node may have been about to drop one itself.
    eventually(seconds{20}, [&] { return found() >= before + 2; });
    if (!eventually(seconds{180}, [&] {
          return node.metric("troupe_durable_log_damaged") == 0;
        }))
      FAIL(node.name << " is not mended; " << c_.picture());
  }

  bool have_the_same_map() {
    auto version = c_[0].status()["map_version"];
    return std::ranges::all_of(c_.running(), [&](counter_node* one) {
      return one->status()["map_version"] == version;
    });
  }

  // Meanwhile a node may be killed, that one too.
  void fill_disk(milliseconds span) {
    say("has a full disk", c_[0], span);
    small_->fill();
    std::this_thread::sleep_for(span);
    if (!c_[0].child.running())
      FAIL("a full disk has ended its node; " << c_.picture());
    if (auto killed = any(2 * c_.size()); killed < c_.size()) {
      say("is killed", c_[killed], span / 4);
      c_[killed].child.kill();
      use();
      std::this_thread::sleep_for(span / 4);
    }
    small_->make_room();
    come_back(milliseconds{0});
  }

  // Each partition is on three disks, and three nodes vote.
  static bool is_whole(counter_node& by) {
    return by.all_have_keepers(3) && by.voters() >= 3;
  }

  // One disk at a time may be lost.
  void wait_until_whole() {
    c_.wait_settled(seconds{60});
    if (!eventually(seconds{60}, [&] { return is_whole(*c_.running().at(0)); }))
      FAIL("copies or votes are missing; " << c_.picture());
  }

  void say(const char* what, const counter_node& node, milliseconds span) {
    std::printf("%s %s, %d ms\n", node.name.c_str(), what,
                static_cast<int>(span.count()));
    std::fflush(stdout);
  }

  void must_end(counter_node& node, seconds limit) {
    if (node.child.wait(limit))
      return;
    constexpr std::size_t some = 20'000;
    for (std::size_t i = 0; i < c_.size(); ++i) {
      auto said = c_[i].child.output();
      if (said.size() > some)
        said.erase(0, said.size() - some);
      std::printf("-- %s\n%s\n", c_[i].name.c_str(), said.c_str());
    }
    FAIL(node.name << " did not end; " << c_.picture() << node.status());
  }

  void come_back(milliseconds after) {
    use();
    std::this_thread::sleep_for(after);
    for (std::size_t i = 0; i < c_.size(); ++i)
      if (!c_[i].child.running())
        c_[i].start();
    use();
  }

  // A client asks who runs.
  void use() {
    if (auto out = c_.fronts(); !out.empty())
      load_.set_targets(out);
  }

  cluster& c_;
  load& load_;
  small_disk* small_;
  std::mt19937_64 random_;
};

} // namespace

TEST_CASE("durable partitions under faults: every count is there, once",
          "[chaos][durable][soak]") {
  auto seed = number_from("TROUPE_SOAK_SEED", std::random_device{}());
  auto end = clock::now() + seconds{number_from("TROUPE_SOAK_SECONDS", 15)};
  std::printf("TROUPE_SOAK_SEED=%llu\n", static_cast<unsigned long long>(seed));
  std::vector<std::string> flags{"--set", "keeper_replaced_after=2000"};
  if (seed % 2 == 0)
    flags.emplace_back("--standby");
  if (seed % 3 != 0)
    flags.insert(flags.end(), {"--set", "restart_hands_over=true"});
  cluster c{{5, 12, flags, heavy_program(), true}};
  small_disk small{c.directory() + "/small", 1024};
  c[0].data = c.directory() + "/small/n1";
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(200));
  faults fault{c, l, small.skipped() ? nullptr : &small, seed};
  unsigned count = 0;
  // The last faults that it has named are those that led to a problem.
  while (clock::now() < end && l.problems().empty()) {
    fault.next();
    ++count;
    if (fault.any(3) == 0)
      continue; // the next one meets what is under way
    c.wait_settled(seconds{60});
    REQUIRE(l.flows(50));
  }
  c.net().heal();
  c.wait_settled(seconds{60});
  REQUIRE(l.flows(100));
  l.stop();
  l.verify(c[0].http);
  measured("faults", count, "");
  measured("acknowledged", static_cast<double>(l.acknowledged()), "");
  for (auto& one : l.problems())
    UNSCOPED_INFO(one);
  CHECK(l.problems().empty());
}
