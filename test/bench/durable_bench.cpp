// Events a second that a durable region acknowledges, all nodes in one process.
//
//   bench_durable [NODES SECONDS OUTSTANDING none|young|waves...]     default:
//   3 5 1024
//
// Events of 100 bytes from 64 actors to 1,000 partitions.
//
//   none    the region is not durable, for comparison
//   young   measures after a second, while the logs grow; otherwise after
//           900,000 events or ten seconds, when they use their files again
//   waves   the next request leaves at the next tenth of a second: for long
//   runs
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <test/bench/cluster_in_process.hpp>
#include <test/bench/wait_for_copies.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/troupe.hpp>

namespace {

using namespace troupe;
using namespace std::chrono_literals;
using clock_type = std::chrono::steady_clock;

struct counts {
  std::uint64_t events = 0;
};

caf::behavior keeper(stateful_partition<counts>* self) {
  self->on_event(
      [=](const std::string&, const test::Add&) { ++self->state.events; });
  self->on_save([=] { return std::to_string(self->state.events); });
  self->on_load([=](std::string_view saved) {
    self->state.events = std::stoull(std::string{saved});
  });
  return {
      [=](const std::string& key, const test::Add& what) {
        self->persist(key, what);
        test::Total out;
        out.set_value(static_cast<std::int64_t>(self->state.events));
        return out;
      },
  };
}

std::atomic<std::uint64_t> answered{0};
std::atomic<std::uint64_t> failed{0};

std::mutex took_mutex;
std::vector<double> took_us; // of the first sender's requests

// Keeps so many requests under way.
class sender : public caf::event_based_actor {
public:
  sender(caf::actor_config& cfg, caf::actor to, int number, int outstanding,
         bool waves)
      : event_based_actor(cfg),
        to_(std::move(to)),
        number_(number),
        unsent_(outstanding),
        waves_(waves) {}

  caf::behavior make_behavior() override {
    wave();
    return {[this](int) { wave(); }};
  }

private:
  void wave() {
    for (; unsent_ > 0; --unsent_)
      ask();
    if (waves_)
      delayed_send(this, 100ms - clock_type::now().time_since_epoch() % 100ms,
                   0);
  }

  void ask() {
    test::Add what;
    what.set_by_how_much(1);
    what.set_blob(std::string(94, 'x'));
    auto key = std::to_string(number_) + ":" + std::to_string(++next_ % 1009);
    auto began = number_ == 0 ? clock_type::now() : clock_type::time_point{};
    request(to_, 10s, std::move(key), std::move(what))
        .then([this, began](const test::Total&) { end(answered, began); },
              [this, began](const caf::error&) { end(failed, began); });
  }

  void end(std::atomic<std::uint64_t>& count, clock_type::time_point began) {
    count.fetch_add(1, std::memory_order_relaxed);
    if (number_ == 0) {
      std::lock_guard guard{took_mutex};
      took_us.push_back(static_cast<double>((clock_type::now() - began) / 1us));
    }
    if (waves_)
      ++unsent_;
    else
      ask();
  }

  caf::actor to_;
  int number_;
  int unsent_;
  bool waves_;
  std::uint64_t next_ = 0;
};

// To disks, by this process: proc(5).
double bytes_written() {
  std::ifstream in{"/proc/self/io"};
  std::string name;
  double value = 0;
  while (in >> name >> value)
    if (name == "write_bytes:")
      return value;
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  auto number = [&](int i, int usual) {
    return argc > i ? std::atoi(argv[i]) : usual;
  };
  int nodes = number(1, 3), seconds = number(2, 5),
      outstanding = number(3, 1024);
  auto says = [&](std::string_view word) {
    return std::find(argv, argv + argc, word) != argv + argc;
  };
  bool durable = !says("none");
  auto directory =
      std::filesystem::temp_directory_path() / "troupe-bench-durable";
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  std::vector<region> regions;
  auto all = start_cluster(nodes, directory, [&](node& by) {
    regions.push_back(by.spawn_region(
        "bench", keeper,
        {.partitions = 1000,
         .durability = durable ? durability::replicated : durability::none}));
  });
  if (durable)
    wait_for_copies(all[0]->http_address(),
                    static_cast<std::size_t>(std::min(nodes, 3)));
  int senders = std::min(outstanding, 64);
  for (int i = 0; i < senders; ++i)
    all[0]->system().spawn<sender>(regions[0].router(), i,
                                   outstanding / senders, says("waves"));
  std::this_thread::sleep_for(1s);
  if (durable && outstanding > 1 && !says("young"))
    for (int i = 0; i < 90 && answered < 900'000; ++i)
      std::this_thread::sleep_for(100ms);
  std::unique_lock guard{took_mutex};
  took_us.clear();
  guard.unlock();
  auto written = bytes_written();
  auto before = answered.load();
  auto cpu = std::clock();
  auto began = clock_type::now();
  std::this_thread::sleep_for(std::chrono::seconds{seconds});
  std::chrono::duration<double> span = clock_type::now() - began;
  auto events = static_cast<double>(answered - before);
  std::cout << (durable ? "durable" : "in memory") << ", " << nodes
            << " nodes, " << outstanding
            << " at once: " << static_cast<std::uint64_t>(events / span.count())
            << " events/s, " << static_cast<double>(std::clock() - cpu) / events
            << " us each, " << failed << " failed\n";
  guard.lock();
  std::sort(took_us.begin(), took_us.end());
  if (!took_us.empty())
    std::cout << "p50 " << took_us[took_us.size() / 2] << " us, p99 "
              << took_us[took_us.size() * 99 / 100] << " us, longest "
              << took_us.back() << " us\n";
  if (durable)
    std::cout << (bytes_written() - written)
                     / (events * 100 * std::min(nodes, 3))
              << " bytes written for each byte of events and copy\n";
  std::cout.flush();
  std::_Exit(0);
}
