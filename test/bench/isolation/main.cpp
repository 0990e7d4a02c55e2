// The nodes and the load generator of run.py.
//
//   bench_isolation NODE_FLAGS...
//   TROUPE_ADDR=... bench_isolation load LOAD   (in protobuf text format)
#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstdio>
#include <latch>
#include <thread>

#include <google/protobuf/text_format.h>

#include <troupe/client.hpp>
#include <troupe/entity.hpp>

#include "isolation.pb.h"

namespace {

using namespace isolation;
using namespace std::chrono_literals;
using std::to_string;

double steady_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / 1.0ms;
}

void hang(const troupe::attempt&, const Hang&) {
  std::this_thread::sleep_for(1h);
}

struct subject : troupe::entity<subject, State> {
  static constexpr auto name = "subject";
  using api = troupe::messages<Work, Ping, Get>;
  using effects = troupe::functions<hang>;

  void on(const Work& work) {
    edit().set_handled(state().handled() + 1);
    if (work.state_bytes() > 0)
      edit().mutable_ballast()->resize(work.state_bytes());
    misbehave(work);
    auto& out = work.send();
    for (unsigned n = 0; n < out.count(); ++n)
      send<subject>(out.prefix() + to_string(n % out.keys()), out.work());
    if (work.hops() > 0) {
      auto next = work;
      next.set_hops(work.hops() - 1);
      auto hash = std::hash<std::string_view>{}(key()) + state().handled();
      send<subject>("hop" + to_string(hash % 10'000), next);
    } else if (!work.pings().empty()) {
      Ping ping;
      ping.set_sent_ms(steady_ms());
      send<subject>(work.pings(), ping);
    }
  }
  void on(const Ping& ping) {
    edit().add_ping_delays_ms(static_cast<float>(steady_ms() - ping.sent_ms()));
  }
  State on(const Get&) const {
    auto reply = state();
    reply.set_now_s(now().time_since_epoch() / 1.0s);
    return reply;
  }

  void misbehave(const Work& work) {
    std::this_thread::sleep_for(1ms * work.sleep_ms());
    if (work.fails())
      throw std::runtime_error{"poison"};
    if (work.loops())
      set_timer("loop", now() - 1h, work);
    for (int n = 0; work.multiplies() && n < 2; ++n)
      send<subject>(key(), work);
    for (unsigned n = 0; n < work.hanging_effects(); ++n)
      perform(Hang{});
  }
};

/// Calls at a fixed rate, whatever the replies do. The first second is not
/// measured. A failed call or a missing ping counts as infinitely slow.
class generator {
public:
  generator(troupe::client& cluster, Load load)
      : cluster_(cluster), load_(std::move(load)) {}

  /// Prints the p99 of calls and of pings in ms, and the bad calls that ran.
  void run() {
    auto began = steady_ms();
    for (std::size_t n = 0, bad = 0; n < total_; ++n) {
      auto due = began + 1000.0 * static_cast<double>(n) / load_.rate();
      std::this_thread::sleep_for(1.0ms * (due - steady_ms()));
      for (; bad < load_.burst() + n * load_.trouble_rate() / load_.rate();
           ++bad)
        cluster_.call<subject>("bad", load_.trouble()).then([this](auto reply) {
          troubles_ += reply ? 1 : 0;
        });
      call(n, due);
    }
    open_.wait();
    std::printf("%f %f %d\n", p99(calls_), load_.pings() ? p99(pings()) : 0,
                troubles_.load());
    std::fflush(stdout);
  }

private:
  std::string key_of(const char* role, std::size_t n) const {
    return load_.name() + role + to_string(n % load_.keys());
  }

  void call(std::size_t n, double due) {
    bool is_measured = n >= load_.rate();
    Work work;
    if (load_.pings() && is_measured)
      work.set_pings(key_of("-receiver", n));
    cluster_.call<subject>(key_of("-sender", n), work)
        .idempotency_key(load_.has_idempotency_keys() ? to_string(n) : "")
        .timeout(10s)
        .then([this, is_measured, due](auto reply) {
          if (reply && is_measured)
            calls_.push_back(steady_ms() - due);
          open_.count_down();
        });
  }

  std::vector<double> pings() {
    std::this_thread::sleep_for(1s);
    std::vector<double> delays;
    for (unsigned n = 0; n < load_.keys(); ++n) {
      auto reply = cluster_.call<subject>(key_of("-receiver", n), Get{})
                       .timeout(10s)
                       .get();
      if (!reply)
        break;
      auto& some = reply->ping_delays_ms();
      delays.insert(delays.end(), some.begin(), some.end());
    }
    return delays;
  }

  double p99(std::vector<double> delays) const {
    delays.resize(total_ - load_.rate(), INFINITY);
    std::ranges::sort(delays);
    return delays.at(delays.size() * 99 / 100);
  }

  troupe::client& cluster_;
  const Load load_;
  const unsigned total_ = (load_.seconds() + 1) * load_.rate();
  std::latch open_{total_};
  std::vector<double> calls_;
  std::atomic<int> troubles_{0};
};

} // namespace

int main(int argc, char** argv) {
  if (argc != 3 || std::string_view{argv[1]} != "load")
    return troupe::run(argc, argv, [](troupe::program& app) {
      app.host<subject>({.partitions = app.setting("partitions", 1u)});
    });
  Load load;
  if (!google::protobuf::TextFormat::ParseFromString(argv[2], &load))
    return 2;
  troupe::client cluster{troupe::client_options::from_environment()};
  generator calls{cluster, load};
  calls.run();
  std::_Exit(0); // the client would wait for the calls of the bad key
}
