// An entity that shows how far a trace context travels.
#pragma once

#include <filesystem>

#include <troupe/entity.hpp>

#include "label.pb.h"
#include "tally.pb.h"

namespace tally {

inline std::string headers_of(const troupe::trace_context& trace) {
  return std::string{trace.traceparent()} + ' '
         + std::string{trace.tracestate()};
}

inline Reported report(const troupe::attempt& attempt, const Report&) {
  Reported result;
  result.set_headers(headers_of(attempt.trace));
  return result;
}

struct chain : troupe::entity<chain, Total> {
  static constexpr auto name = "chain";
  using api = troupe::messages<Get, Chain, Parcel>;
  using internal = troupe::messages<Reported>;
  using effects = troupe::functions<report>;

  Total on(const Get&) const { return state(); }
  Parcel on(const Parcel&) const {
    Label label;
    label.set_text(std::string{key()});
    Parcel reply;
    reply.mutable_content()->PackFrom(label);
    return reply;
  }
  void on(const Chain& message) {
    if (key() == "broken" && !std::filesystem::exists("fixed"))
      throw std::runtime_error{"a broken link"};
    edit().set_ballast(headers_of(trace()));
    auto rest = message;
    if (message.timers() > 0) {
      rest.set_timers(message.timers() - 1);
      return set_timer("next", std::chrono::milliseconds{1}, rest);
    }
    if (message.keys().empty())
      return perform(Report{});
    rest.mutable_keys()->DeleteSubrange(0, 1);
    send<chain>(message.keys(0), rest);
  }
  void on(const Reported& result) {
    edit().set_total(state().total() + 1);
    edit().set_ballast(result.headers());
  }
};

} // namespace tally
