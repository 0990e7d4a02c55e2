#pragma once

#include <optional>

#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/entity/execution/host_context.hpp>
#include <troupe/cluster/entity/format/batch.hpp>

namespace troupe::entities {

/// Decides whether the calls of a batch may still start. [INV-TURN-4]
class deadline_check {
public:
  explicit deadline_check(host_context& context) : context_(context) {}

  /// When the next batches were sent, by this node's clock. None: just now.
  std::optional<boot_time> sent;

  /// Calls `run` and returns its result, or else a refusal.
  template <class F>
  item_result admit(const batch_item& call, F run) {
    using std::chrono::milliseconds;
    // No handler takes so long, so the clock need not be read.
    constexpr std::chrono::seconds far{10};
    if (call.timeout_ms == 0)
      return run();
    auto now = context_.now.steady;
    auto deadline = sent.value_or(now) + milliseconds{call.left_ms};
    time_limit limit{deadline - milliseconds{call.timeout_ms}, deadline};
    if (deadline - now < far)
      now = std::max(now, context_.environment.read_clock());
    bool is_timed = deadline - now < far && limit.is_delayed(now);
    auto code =
        limit.check_start(now, is_timed ? times_.of(call.type) : boot_time{});
    if (code == errc::overloaded)
      context_.environment.call_was_shed(call.key);
    if (code != errc::none)
      return {item_result::status::not_run, {code, {}, why_too_late(code)}};
    context_.time_left = limit.left(now);
    auto result = run();
    context_.time_left.reset();
    if (is_timed)
      times_.add(call.type, context_.environment.read_clock() - now);
    return result;
  }

private:
  host_context& context_;
  run_times times_;
};

} // namespace troupe::entities
