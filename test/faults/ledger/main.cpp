// Accounts for the storage tests, the soak and the storage benchmark.
//
// With the setting `client`, the node hosts nothing. It reads commands from its
// standard input, and answers each with one line of JSON:
//   fill|write|transfer|zipf KEYS SECONDS OUTSTANDING CALLS_PER_SECOND
//   sum
// A command also ends when the file `stop` appears.
#include <algorithm>
#include <condition_variable>
#include <filesystem>
#include <iostream>
#include <mutex>
#include <random>
#include <thread>

#include <caf/actor_system_config.hpp>

#include <troupe/entity.hpp>
#include <troupe/troupe.hpp>

#include "ledger.pb.h"

using namespace ledger;
using namespace std::chrono_literals;

namespace {

using steady = std::chrono::steady_clock;

struct account : troupe::entity<account, Account> {
  static constexpr auto name = "account";
  static constexpr troupe::map_of<int, Transfer> recent{"recent"};
  using api = troupe::messages<Get, Write, Transfer, Work>;
  using internal = troupe::messages<Credit>;

  Account on(const Get&) const { return state(); }
  // It waits instead of computing, so that many nodes can share two cores.
  void on(const Work& work) {
    std::this_thread::sleep_for(1us * work.microseconds());
    edit().set_changes(state().changes() + 1);
  }
  void on(const Write& request) {
    edit().set_changes(state().changes() + 1);
    edit().set_note(request.note());
  }
  void on(const Transfer& request) {
    if (request.delay_ms() > 0) {
      auto later = request;
      later.clear_delay_ms();
      edit().set_changes(state().changes() + 1);
      return set_timer(std::to_string(state().changes()),
                       1ms * request.delay_ms(), later);
    }
    edit().set_changes(state().changes() + 1);
    edit().set_cents(state().cents() - request.cents());
    edit(recent).put(static_cast<int>(state().changes() % 4) - 2, request);
    Credit credit;
    credit.set_cents(request.cents());
    send<account>(request.to(), credit);
  }
  void on(const Credit& credit) {
    edit().set_cents(state().cents() + credit.cents());
  }
};

/// One command that changes accounts. `fill` writes each key once.
class load {
public:
  load(troupe::program& app, std::string kind)
      : app_(app), kind_(std::move(kind)) {
    std::cin >> keys_ >> seconds_ >> outstanding_ >> rate_;
    write_.set_note(std::string(194, 'x'));
    if (kind_ == "zipf")
      zipf_ = {static_cast<std::size_t>(keys_), 0.5,
               static_cast<double>(keys_) + 0.5,
               [](double rank) { return 1 / rank; }};
  }

  void run() {
    auto began = steady::now();
    for (std::int64_t i = 0;
         kind_ == "fill" ? i < keys_ : steady::now() - began < 1s * seconds_;
         ++i) {
      if (rate_ > 0 && i % (1 + rate_ / 1000) == 0)
        std::this_thread::sleep_until(began + 1'000'000us * i / rate_);
      if (i % 256 == 0 && std::filesystem::remove("stop"))
        break;
      admit();
      start(i);
    }
    std::unique_lock guard{mutex_};
    drained_.wait(guard, [this] { return open_ == 0; });
    std::ranges::sort(latencies_ms_);
    std::cout << R"({"p99_ms":)"
              << latencies_ms_[latencies_ms_.size() * 99 / 100]
              << R"(,"changes":)" << changes_ << R"(,"unknown":)" << unknown_
              << R"(,"refused":)" << refused_ << R"(,"longest_ms":)"
              << latencies_ms_.back() << R"(,"seconds":)"
              << (steady::now() - began) / 1.0s << "}" << std::endl;
  }

private:
  std::string any_key() { return std::to_string(random_() % keys_); }

  void admit() {
    std::unique_lock guard{mutex_};
    drained_.wait(guard, [this] { return open_ < outstanding_; });
    ++open_;
  }

  void start(std::int64_t index) {
    if (kind_ == "zipf") {
      Work work;
      work.set_microseconds(2000);
      return call(std::to_string(zipf_(random_)), work, 1);
    }
    if (kind_ != "transfer")
      return call(kind_ == "fill" ? std::to_string(index) : any_key(), write_,
                  1);
    bool is_delayed = index % 16 == 0;
    Transfer transfer;
    transfer.set_to(any_key());
    transfer.set_cents(index % 100 + 1);
    transfer.set_delay_ms(is_delayed ? 1 + random_() % 5000 : 0);
    call(any_key(), transfer, is_delayed ? 2 : 1);
  }

  template <class M>
  void call(const std::string& key, const M& request, int changes) {
    app_.call<account>(key, request)
        .then([this, key, changes, sent = steady::now()](const auto& reply) {
          if (kind_ == "fill" && reply.code() == troupe::errc::overloaded)
            return call(key, write_, changes);
          std::lock_guard guard{mutex_};
          (reply                                           ? changes_
           : reply.code() == troupe::errc::outcome_unknown ? unknown_
                                                           : refused_) +=
              changes;
          latencies_ms_.push_back(
              static_cast<float>((steady::now() - sent) / 1.0ms));
          if (--open_ < outstanding_ - outstanding_ / 256)
            drained_.notify_one();
        });
  }

  troupe::program& app_;
  std::string kind_;
  std::int64_t keys_ = 0, rate_ = 0;
  int seconds_ = 0, outstanding_ = 0;
  Write write_;
  std::minstd_rand random_{std::random_device{}()};
  std::discrete_distribution<std::int64_t> zipf_;
  std::mutex mutex_; // guards the rest
  std::condition_variable drained_;
  int open_ = 0;
  std::int64_t changes_ = 0, unknown_ = 0, refused_ = 0;
  std::vector<float> latencies_ms_{0};
};

void sum(troupe::program& app) {
  std::int64_t cents = 0;
  std::uint64_t changes = 0;
  std::string cursor;
  do {
    auto page = app.scan<account>({}, cursor).get().value();
    for (auto& [key, state] : page.entries) {
      cents += state.cents();
      changes += state.changes();
    }
    cursor = page.next;
  } while (!cursor.empty());
  std::cout << R"({"cents":)" << cents << R"(,"changes":)" << changes << "}"
            << std::endl;
}

} // namespace

int main(int argc, char** argv) {
  troupe::node_options defaults;
  if (std::getenv("LEDGER_ONE_WORKER"))
    defaults.configure_caf = [](caf::actor_system_config& config) {
      config.set("scheduler.max-threads", 1);
    };
  return troupe::run(argc, argv, defaults, [](troupe::program& app) {
    troupe::entity_options options{.partitions = app.setting("partitions", 6u)};
    if (!app.setting("client", false))
      return void(app.host<account>(options));
    app.proxy<account>(options);
    app.on_start([&app] {
      for (std::string command; std::cin >> command;)
        command == "sum" ? sum(app) : load{app, command}.run();
    });
  });
}
