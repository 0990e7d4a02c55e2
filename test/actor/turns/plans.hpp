#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <test/catch.hpp>
#include <test/protos/plans.pb.h>
#include <troupe/entity.hpp>
#include <troupe/testing.hpp>

/// A region whose handlers follow the plan in their message, and a record of
/// what they did.
namespace plans {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using troupe::errc;
using troupe::reply;
using troupe::task;
using troupe::test::has_text;

struct worker {
  static constexpr auto name = "worker";
  using api = troupe::messages<Sum(Work), Sum(Peek), Sum(Poll), Sum(Promise)>;
};

struct sleeper {
  static constexpr auto name = "sleeper";
  using api = troupe::messages<void(Sleep)>;
};

struct history {
  struct start {
    nanoseconds at;
    std::optional<milliseconds> time_left;
  };

  const troupe::testing::cluster* cluster = nullptr;
  std::uint64_t last_id = 0;
  milliseconds once_period = 10min;
  std::map<std::uint64_t, std::vector<start>> starts;
  std::map<std::uint64_t, reply<Sum>> replies;
  /// The last step that has started, by key and sender.
  std::map<std::pair<std::string, std::uint64_t>, std::uint64_t> last_of;
  std::vector<std::string> violations;
  int frames = 0;
  int most_frames = 0; // of one partition

  bool has_started(const Step& step) const {
    return starts.contains(step.id());
  }
  errc code_of(const Step& step) const { return replies.at(step.id()).code(); }
};
inline history past;

template <class M>
M carrying(const Step& step) {
  M out;
  *out.mutable_step() = step;
  return out;
}

/// Sends each kind of step but a procedure.
template <class From>
troupe::pending_ask<Sum> ask_for(From&& from, const Step& step) {
  auto& key = step.key();
  auto ask = step.kind() == Step::PEEK
                 ? from.template ask<worker>(key, carrying<Peek>(step))
             : step.kind() == Step::POLL
                 ? from.template ask<worker>(key, carrying<Poll>(step))
             : step.kind() == Step::PROMISE
                 ? from.template ask<worker>(key, carrying<Promise>(step))
                 : from.template ask<worker>(key, carrying<Work>(step));
  if (step.timeout_ms() == 0)
    return ask;
  return std::move(ask).timeout(milliseconds{step.timeout_ms()});
}

/// Its procedure passes a step on.
struct courier : troupe::entity<courier, Sum> {
  static constexpr auto name = "courier";
  using api = troupe::messages<Work, Peek, Poll>;

  static task<Sum> on(troupe::context cx, Work m) {
    past.starts[m.step().id()].push_back({past.cluster->now(), cx.time_left()});
    co_return co_await ask_for(cx, m.step().asks(0));
  }
  void on(const Poll& m) {
    if (auto& step = m.step(); step.kind() == Step::PROMISE)
      send_to(worker::name, step.key(), carrying<Promise>(step));
    else
      send_to(worker::name, step.key(), carrying<Work>(step));
  }
  Sum on(const Peek& m) {
    past.starts[m.step().id()].push_back({past.cluster->now(), time_left()});
    edit().set_total(state().total() + m.step().amount());
    return state();
  }
};

/// Wakes everybody early when it stops, so it delays no move.
struct sleeper_actor : troupe::typed_partition<sleeper> {
  using typed_partition::typed_partition;

  caf::behavior make_behavior() override {
    on_pause([this] {
      for (auto& [number, one] : std::exchange(asleep, {}))
        one.deliver(caf::message{});
    });
    return {[this](std::uint64_t number) {
      if (auto found = asleep.extract(number))
        found.mapped().deliver(caf::message{});
    }};
  }
  caf::response_promise on(const std::string&, const Sleep& m) {
    delayed_send(this, milliseconds{m.ms()}, ++last);
    return asleep[last] = make_response_promise();
  }

  std::uint64_t last = 0;
  std::map<std::uint64_t, caf::response_promise> asleep;
};

struct worker_actor : troupe::typed_partition<worker, Totals> {
  using typed_partition::typed_partition;
  using interleaves = troupe::messages<Poll>;

  caf::behavior make_behavior() override {
    on_event([this](const std::string& key, const Sum& m) {
      (*state.mutable_by_key())[key] = m.total();
    });
    on_save([this] { return state.SerializeAsString(); });
    on_load([this](std::string_view saved) {
      (void)state.ParseFromString(std::string{saved});
    });
    auto id_of = []<class M>(const M& m) { return m.step().once_id(); };
    once([=](const Work& m) { return id_of(m); }, past.once_period);
    once([=](const Peek& m) { return id_of(m); }, past.once_period);
    once([=](const Poll& m) { return id_of(m); }, past.once_period);
    once([=](const Promise& m) { return id_of(m); }, past.once_period);
    return {};
  }

  task<Sum> on(const std::string&, const Work& m) { return run(m.step()); }
  task<Sum> on(const std::string&, const Poll& m) { return run(m.step()); }
  reply<Sum> on(const std::string& key, const Peek& m) {
    note_start(m.step());
    return finish(m.step(), total_of(key));
  }
  caf::typed_response_promise<Sum> on(const std::string& key,
                                      const Promise& m) {
    note_start(m.step());
    auto promise = make_response_promise<Sum>();
    if (m.step().forgets())
      return forgotten = promise;
    auto go_on = [=, this](const auto&) mutable {
      promise.deliver(*finish(m.step(), total_of(key)));
    };
    if (m.step().asks().empty())
      sleep(m.step()).then(go_on);
    else
      ask_for(*this, m.step().asks(0)).then(go_on);
    return promise;
  }

private:
  std::int64_t total_of(const std::string& key) const {
    auto found = state.by_key().find(key);
    return found == state.by_key().end() ? 0 : found->second;
  }
  Sum set_total(const std::string& key, std::int64_t total) {
    Sum out;
    out.set_total(total);
    if (total != total_of(key))
      persist(key, out);
    return out;
  }
  reply<Sum> finish(const Step& step, std::int64_t seen) {
    if (step.rejects())
      return troupe::reject{"no"};
    auto& key = step.key();
    return set_total(key, step.amount() ? seen + step.amount() : total_of(key));
  }
  troupe::pending_ask<void> sleep(const Step& step) {
    Sleep m;
    m.set_ms(step.sleep_ms());
    return ask<sleeper>("", m);
  }

  void note_start(const Step& step) {
    auto violates = [&](const char* rule) {
      past.violations.push_back("step " + std::to_string(step.id()) + rule);
    };
    past.starts[step.id()].push_back({past.cluster->now(), time_left()});
    if (step.kind() == Step::POLL)
      return;
    if (auto& all = holders[step.key()];
        !all.empty() && std::ranges::count(step.awaited_by(), all.back()) == 0)
      violates(" has started out of turn");
    if (step.sender() != 0
        && std::exchange(past.last_of[{step.key(), step.sender()}], step.id())
               > step.id())
      violates(" was overtaken");
  }

  task<Sum> run(const Step& step) {
    note_start(step);
    if (step.kind() == Step::WORK)
      holders[step.key()].push_back(step.id());
    ++past.frames;
    past.most_frames = std::max(past.most_frames, ++frames);
    std::shared_ptr<void> ends{this, [&](void*) {
                                 std::erase(holders[step.key()], step.id());
                                 --past.frames, --frames;
                               }};
    auto seen =
        set_total(step.key(), total_of(step.key()) + step.first_amount());
    if (step.sleep_ms() > 0)
      *co_await sleep(step);
    std::vector<troupe::pending_ask<Sum>> together;
    for (auto& next : step.asks())
      if (step.at_once())
        together.push_back(ask_for(*this, next));
      else if (next.kind() == Step::PROCEDURE)
        *note(next, co_await call<courier>("", carrying<Work>(next)));
      else
        *note(next, co_await ask_for(*this, next));
    auto all = co_await troupe::when_all(std::move(together));
    for (int i = 0; auto& one : all)
      note(step.asks(i++), one).ignore();
    co_return finish(step, seen.total());
  }
  static reply<Sum> note(const Step& step, reply<Sum> result) {
    return past.replies[step.id()] = std::move(result);
  }

  std::map<std::string, std::vector<std::uint64_t>> holders;
  int frames = 0;
  caf::typed_response_promise<Sum> forgotten;
};

// -- plans --------------------------------------------------------------------

struct plan_options {
  Step::Kind kind = Step::WORK;
  milliseconds sleep{0};
  milliseconds timeout{0};
  std::int64_t amount = 0;
  std::int64_t first_amount = 0;
  std::string once_id{};
  bool rejects = false;
  bool at_once = false;
};

inline void mark_awaited(Step& step, std::uint64_t by) {
  step.add_awaited_by(by);
  for (auto& next : *step.mutable_asks())
    mark_awaited(next, by);
}

inline Step plan(const std::string& key, const plan_options& how = {},
                 const std::vector<Step>& asks = {}) {
  Step out;
  out.set_id(++past.last_id);
  out.set_key(key);
  out.set_kind(how.kind);
  out.set_sleep_ms(static_cast<std::uint32_t>(how.sleep.count()));
  out.set_timeout_ms(static_cast<std::uint32_t>(how.timeout.count()));
  out.set_amount(how.amount);
  out.set_first_amount(how.first_amount);
  out.set_once_id(how.once_id);
  out.set_rejects(how.rejects);
  out.set_at_once(how.at_once);
  for (auto& next : asks)
    mark_awaited(*out.add_asks() = next, out.id());
  return out;
}

inline constexpr auto in_memory = troupe::durability::none;
inline constexpr auto durable = troupe::durability::replicated;

/// Three nodes with six partitions of workers. The sleeper has a fourth node,
/// which the tests leave alone.
struct plan_cluster : troupe::testing::cluster {
  static troupe::testing::cluster_options
  with_roles(troupe::testing::cluster_options how) {
    how.nodes = {{{"work"}}, {{"work"}}, {{"work"}}, {{"sleep"}}};
    return how;
  }

  explicit plan_cluster(troupe::durability kind = in_memory,
                        troupe::testing::cluster_options how = {},
                        milliseconds once_period = 10min)
      : cluster(4, with_roles(std::move(how))),
        workers(spawn_region<worker_actor>(
            {.partitions = 6, .roles = {"work"}, .durability = kind})) {
    past = {};
    past.cluster = this;
    past.once_period = once_period;
    spawn_region<sleeper_actor>({.partitions = 1, .roles = {"sleep"}});
    host<courier>({.partitions = 2, .roles = {"work"}});
    settle();
  }
  ~plan_cluster() { CHECK(past.violations == std::vector<std::string>{}); }

  /// Returns the step, whose reply will be in `past`.
  Step send(Step step, std::size_t node = 3) {
    step.set_sender(node + 1);
    ask_for(via(node), step).then([id = step.id()](reply<Sum> result) {
      CHECK_FALSE(past.replies.contains(id));
      past.replies.emplace(id, std::move(result));
    });
    return step;
  }
  reply<Sum> await(const Step& step) {
    run_until([&] { return past.replies.contains(step.id()); });
    return past.replies.at(step.id());
  }
  reply<Sum> get(const Step& step, std::size_t node = 3) {
    return await(send(step, node));
  }
  std::int64_t total(const std::string& key) {
    return get(plan(key, {.kind = Step::PEEK}))->total();
  }
  /// The first key of this form that the node owns.
  std::string key_on(std::size_t node, std::string key = "k") const {
    while (workers.owner(key) != node)
      key += '+';
    return key;
  }
  /// Another key of the same partition.
  std::string beside(const std::string& key, std::string other = "other") {
    while (workers.partition_of(other) != workers.partition_of(key))
      other += '+';
    return other;
  }
  std::size_t count_events(troupe::proto::EventKind kind) const {
    return std::ranges::count(events(), kind, &troupe::event::kind);
  }

  troupe::testing::typed_region<worker> workers;
};

} // namespace plans
