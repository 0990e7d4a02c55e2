// An entity that records everything.
#pragma once

#include <atomic>
#include <string>

#include <test/protos/probe.pb.h>
#include <troupe/entity.hpp>

namespace probe {

/// While one lives, the handlers of messages and timers throw.
struct broken_handlers {
  broken_handlers() { ++count; }
  ~broken_handlers() { --count; }
  static inline std::atomic<int> count = 0;
};

/// While it is set, each `Step` throws.
inline std::atomic<bool> steps_throw = false;

/// The id of work that always fails.
inline constexpr std::uint64_t hopeless = 1'000'000;

inline Result do_work(const troupe::attempt& attempt, const Work& work) {
  if (attempt.number <= work.id() % 3 || work.id() == hopeless)
    throw std::runtime_error{"the provider is down"};
  Result result;
  result.set_id(work.id());
  return result;
}

struct recorder : troupe::entity<recorder, Record> {
  static constexpr auto name = "probe";
  using api = troupe::messages<Step, Read, Spread>;
  using internal = troupe::messages<Note, Ring, Result>;
  using effects = troupe::functions<do_work>;

  const Record& on(const Read&) const { return state(); }

  troupe::reply<Count> on(const Step& m) {
    edit().add_steps(m.id());
    edit().mutable_ballast()->resize(m.ballast_bytes());
    Note note;
    note.set_id(m.id());
    *note.mutable_route() = m.route();
    note.mutable_padding()->resize(m.note_bytes());
    pass_on(note);
    if (!m.target().empty())
      send_to(m.target(), key(), note);
    start_timer(m);
    if (m.work()) {
      Work work;
      work.set_id(m.id());
      perform(work);
    }
    if (m.erase())
      erase();
    if (m.ending() == Step::THROW || steps_throw)
      throw std::runtime_error{"a bug"};
    if (m.ending() == Step::REJECT
        || (m.ending() == Step::REJECT_IF_ODD && state().steps_size() % 2 == 1))
      return troupe::reject{"no"};
    Count count;
    count.set_steps(state().steps_size());
    return count;
  }

  void on(const Note& m) {
    edit().add_notes(m.id());
    auto& last = (*edit().mutable_received())[m.from()];
    if (std::exchange(last, m.number()) + 1 != m.number())
      edit().set_out_of_order(state().out_of_order() + 1);
    pass_on(m);
    fail_if_broken();
  }

  void on(const Ring& m) {
    edit().add_rings(m.id());
    if (now().time_since_epoch().count() < m.due_ms())
      edit().set_early_rings(state().early_rings() + 1);
    fail_if_broken();
  }

  void on(const Result& m) {
    edit().add_results(m.id());
    fail_if_broken();
  }

  static troupe::task<Count> on(troupe::context cx, Spread m) {
    if (m.nesting() > 0) {
      m.set_nesting(m.nesting() - 1);
      co_return co_await cx.call<recorder>(cx.key(), m);
    }
    std::vector<troupe::pending_call<Count>> calls;
    for (auto& key : m.keys())
      calls.push_back(cx.call<recorder>(key, m.step()));
    Count sum;
    for (auto& one : co_await troupe::when_all(std::move(calls)))
      sum.set_steps(sum.steps() + one->steps());
    co_return sum;
  }

private:
  static void fail_if_broken() {
    if (broken_handlers::count > 0)
      throw std::runtime_error{"a broken handler"};
  }

  void pass_on(Note note) {
    if (note.route().empty())
      return;
    auto to = note.route(0);
    note.mutable_route()->DeleteSubrange(0, 1);
    note.set_from(key());
    note.set_number(++(*edit().mutable_sent())[to]);
    send<recorder>(to, note);
  }

  void start_timer(const Step& m) {
    if (m.cancel() != 0)
      cancel_timer(std::to_string(m.cancel()));
    std::chrono::milliseconds delay{m.timer_ms()};
    Ring ring;
    ring.set_id(m.id());
    ring.set_due_ms((now() + delay).time_since_epoch().count());
    if (m.repeat())
      set_repeating_timer(std::to_string(m.id()), delay, ring);
    else if (m.timer_ms() != 0)
      set_timer(std::to_string(m.id()), delay, ring);
  }
};

inline Step step(std::uint64_t id, const std::vector<std::string>& route = {}) {
  Step out;
  out.set_id(id);
  out.mutable_route()->Add(route.begin(), route.end());
  return out;
}

} // namespace probe
