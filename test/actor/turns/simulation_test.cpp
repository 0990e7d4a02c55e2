// Random chains and cycles of awaits, with overload, moves, restarts and
// crashes. The handlers check turns and order themselves; see plans.hpp.
#include "plans.hpp"

#include <random>

#include <test/sim/seeds.hpp>

using namespace plans;

namespace {

constexpr int simulated_keys = 10;
constexpr int simulated_limit = 128;

class random_run {
public:
  enum class faults { none, planned, all };

  random_run(std::uint64_t seed, faults allowed, bool has_cycles)
      : random_(seed),
        faults_(allowed),
        has_cycles_(has_cycles),
        is_durable_(seed % 2 == 0),
        c_(is_durable_ ? durable : in_memory, options(seed)) {
    c_.run_for(3s); // the nodes exchange readings of their clocks
  }

  void run(bool overloads) {
    for (int round = 0; round < 6; ++round) {
      send_some(overloads && below(2) == 0 ? 300 : 15, overloads);
      auto repair = strike();
      send_some(15, overloads);
      c_.run_for(milliseconds{below(1500)});
      repair();
    }
    c_.run_until([&] { return open_ == 0 && past.frames == 0; });
    c_.settle();
    c_.run_for(20s); // for handlers that would start too late
    for (auto& [step, sent] : roots_)
      check(step, sent + milliseconds{step.timeout_ms()}, overloads);
    // Each router has its limit and a reserve; a local one checks it less
    // often.
    CHECK(past.most_frames <= 4 * simulated_limit * 5 / 4 + 64);
    CHECK(answered_ > 50);
    if (is_durable_ || faults_ != faults::all)
      check_payments();
  }
  int deadlocks() const { return deadlocks_; }

private:
  static troupe::testing::cluster_options options(std::uint64_t seed) {
    troupe::testing::cluster_options how{.seed = seed};
    how.settings.mailbox_messages_max = simulated_limit;
    how.settings.stream_messages_max = simulated_limit;
    return how;
  }
  int below(int end) { return static_cast<int>(random_() % end); }
  static std::string key_of(int number) { return std::to_string(number); }

  // Without cycles, keys ask only higher ones, or read one that awaits them.
  Step draw(int key, int depth, Step::Kind kind) {
    std::vector<Step> asks;
    bool at_once = below(2) == 0;
    auto count = kind == Step::PEEK || depth == 0 ? 0
                 : kind == Step::PROMISE          ? 1
                                                  : below(3);
    for (; count > 0; --count) {
      auto next = has_cycles_ ? below(simulated_keys) : key + 1 + below(3);
      auto inner = below(5) == 0 ? plan(key_of(key), {.kind = Step::PEEK})
                                 : draw(next, depth - 1, draw_kind());
      if (!has_cycles_ && inner.key() == key_of(key) && kind != Step::WORK)
        continue;
      bool is_relayed = !at_once && kind != Step::PROMISE && below(6) == 0;
      asks.push_back(is_relayed ? plan("", {.kind = Step::PROCEDURE}, {inner})
                                : inner);
    }
    return plan(key_of(key),
                {.kind = kind, .sleep = 1ms * below(8), .at_once = at_once},
                asks);
  }
  Step::Kind draw_kind() {
    constexpr Step::Kind kinds[] = {Step::WORK, Step::WORK, Step::WORK,
                                    Step::PEEK, Step::POLL, Step::PROMISE};
    return kinds[below(6)];
  }

  // Each payment has a key of its own, whose total counts its effects.
  Step draw_payment() {
    auto key = "payment" + std::to_string(below(30));
    payments_.insert(key);
    auto is_first = below(2);
    return plan(key, {.kind = key.back() % 2 ? Step::WORK : Step::POLL,
                      .sleep = 1ms * below(200),
                      .amount = 1 - is_first,
                      .first_amount = is_first,
                      .once_id = "p"});
  }

  void send_some(int count, bool overloads) {
    auto hot = below(simulated_keys);
    for (int i = 0; i < count; ++i) {
      auto step = below(8) == 0
                      ? draw_payment()
                      : draw(count > 100 ? hot : below(simulated_keys),
                             below(4), draw_kind());
      step.set_timeout_ms(overloads ? 20 + below(1500) : 60'000);
      auto node = static_cast<std::size_t>(below(4));
      if (!c_.running(node) || node == stopping_)
        node = 3;
      step.set_sender(node + 1);
      ++open_;
      roots_.emplace_back(step, c_.now());
      ask_for(c_.via(node), step).then([this, id = step.id()](auto result) {
        --open_;
        CHECK_FALSE(past.replies.contains(id));
        past.replies.emplace(id, std::move(result));
      });
      c_.run_for(std::chrono::microseconds{below(count > 100 ? 600 : 8000)});
    }
  }

  /// Returns the function that ends the fault.
  std::function<void()> strike() {
    auto node = static_cast<std::size_t>(below(3));
    auto kinds = faults_ == faults::all       ? 6
                 : faults_ == faults::planned ? 2
                                              : 0;
    auto start_again = [=, this] {
      c_.run_until([&] { return !c_.running(node); });
      stopping_.reset();
      c_.start(node);
      c_.settle();
    };
    switch (kinds == 0 ? -1 : below(kinds)) {
    case 0:
      if (troupe::partition_id p = below(6); c_.workers.owner(p) != node)
        c_.workers.move(p, node);
      return [this] { c_.settle(); };
    case 1:
      c_.drain(node);
      return [=, this] { c_.undrain(node), c_.settle(); };
    case 2:
      c_.request_stop(*(stopping_ = node), troupe::node::stop_kind::restart);
      return start_again;
    case 3:
      c_.crash(node);
      return start_again;
    case 4:
      c_.isolate(node);
      return [this] { c_.heal(), c_.settle(); };
    case 5:
      c_.cut(node, 3);
      return [this] { c_.heal(), c_.settle(); };
    default:
      return [] {};
    }
  }

  void check(const Step& step, nanoseconds deadline, bool overloads) {
    INFO("step " << step.id() << " of key " << step.key());
    constexpr auto clock_error = 3ms;
    auto started = past.starts.find(step.id());
    bool has_started = started != past.starts.end();
    if (has_started) {
      CHECK(started->second.size() == 1);
      CHECK(started->second.front().at < deadline + clock_error);
    }
    if (auto found = past.replies.find(step.id());
        found != past.replies.end()) {
      auto code = found->second.code();
      INFO(found->second.why());
      answered_ += code == errc::none;
      deadlocks_ += code == errc::deadlock;
      if (code == errc::expired || code == errc::overloaded
          || code == errc::deadlock)
        CHECK_FALSE(has_started);
      bool is_deadlock = found->second.why().contains("wait for each other");
      CHECK((has_cycles_ || !is_deadlock));
      if (faults_ != faults::all && !overloads)
        CHECK((code == errc::none || is_deadlock));
    }
    for (auto& next : step.asks())
      check(next, deadline + clock_error, overloads);
  }

  void check_payments() {
    for (auto& key : payments_)
      CHECK(c_.total(key) <= 1);
  }

  std::mt19937_64 random_;
  const faults faults_;
  const bool has_cycles_;
  const bool is_durable_;
  std::vector<std::pair<Step, nanoseconds>> roots_;
  std::set<std::string> payments_;
  std::optional<std::size_t> stopping_;
  int open_ = 0;
  int answered_ = 0;
  int deadlocks_ = 0;
  plan_cluster c_; // last, because its end runs the callbacks of open asks
};

} // namespace

TEST_CASE("turn simulation: without cycles, planned moves fail no ask",
          "[actor][turns]") {
  for (auto seed : troupe::test::slow_seeds_of(160, 40)) {
    INFO(troupe::test::replay_of(seed));
    random_run{seed, random_run::faults::planned, false}.run(false);
  }
}

TEST_CASE("turn simulation: cycles end with a deadlock, and not by a timeout",
          "[actor][turns]") {
  int deadlocks = 0;
  for (auto seed : troupe::test::slow_seeds_of(160, 40)) {
    INFO(troupe::test::replay_of(seed));
    random_run run{seed, random_run::faults::none, true};
    run.run(false);
    deadlocks += run.deadlocks();
  }
  CHECK(deadlocks > 0);
}

TEST_CASE("turn simulation: with overload and all faults, the rules hold",
          "[actor][turns]") {
  for (auto seed : troupe::test::slow_seeds_of(240, 80)) {
    INFO(troupe::test::replay_of(seed));
    random_run{seed, random_run::faults::all, seed % 4 < 2}.run(true);
  }
}
