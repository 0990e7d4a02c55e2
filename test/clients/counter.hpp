// The entities that the tests of clients call.
#pragma once

#include <troupe/entity.hpp>

#include "tally.pb.h"

namespace tally {

struct counter : troupe::entity<counter, Total> {
  static constexpr auto name = "counter";
  using api = troupe::messages<Get, Add, AddTwice, Fill, Echo>;
  using internal = troupe::messages<Reset>;

  Total on(const Get&) const { return state(); }
  Echo on(const Echo& request) const { return request; }
  troupe::reply<Total> on(const Add& request) {
    if (request.by() < 0)
      return troupe::reject{"a counter only grows"};
    if (request.by() > INT64_MAX - state().total())
      throw std::overflow_error{"it has " + std::to_string(state().total())};
    edit().set_total(state().total() + request.by());
    return state();
  }
  void on(const Fill& request) {
    edit().set_total(state().total() + 1);
    edit().mutable_ballast()->assign(request.bytes(), 'x');
  }
  void on(const Reset&) { edit().Clear(); }
  static troupe::task<Total> on(troupe::context cx, AddTwice) {
    Add one;
    one.set_by(1);
    (co_await cx.call<counter>(cx.key(), one)).value();
    co_return co_await cx.call<counter>(cx.key(), one);
  }
};

struct ticker : troupe::publishing_entity<ticker, Total> {
  static constexpr auto name = "ticker";
  using api = troupe::messages<Count>;
  using subscriptions = troupe::messages<Follow>;
  using publishes = troupe::messages<Total>;

  troupe::reply<Total> on(const Follow& request) const {
    if (request.seat() < 0)
      return troupe::reject{"no such seat"};
    return state();
  }
  void on(const Count& request) {
    Total next;
    next.mutable_ballast()->assign(request.ballast_bytes(), 'x');
    for (std::uint32_t i = 0; i < request.count(); ++i) {
      next.set_total(state().total() + 1);
      edit().set_total(next.total());
      publish(next);
    }
  }
};

/// For a second region, with other rights.
struct vault : troupe::entity<vault, Total> {
  static constexpr auto name = "vault";
  using api = troupe::messages<Get>;

  Total on(const Get&) const { return state(); }
};

} // namespace tally
