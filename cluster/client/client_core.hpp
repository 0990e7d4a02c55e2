#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/client/single_calls.hpp>
#include <troupe/cluster/client/watch_list.hpp>

namespace troupe::clients {

/// All decisions of a client. Calls to entities use the same `dispatcher` as
/// those of a node, so a node only relays their batches and holds no state that
/// the client needs.
///
/// In:         calls, watches, frames of any content, ticks; then a `flush`.
/// Out:        the effects of `ports`.
/// Invariants: [INV-CLIENT-3..4] in README.md.
/// Threads:    none of its own.
class client_core {
public:
  struct config {
    std::string client_id;          // random
    std::vector<std::string> seeds; // at least one
    dial_filter may_dial = [](const std::string&) { return true; };
  };

  client_core(const config& settings, ports& out);

  /// The call is within the limits. Its timeout began at `made_at`.
  void add_call(time now, entities::call&& request, time made_at);
  watch_list& watches() { return watches_; }

  void received(time now, link_id link, std::string_view frame);
  /// A part of a frame has arrived.
  void heard(time now, link_id link) { links_.heard(now, link); }
  /// `unauthenticated` and `forbidden` mean that a retry will not help.
  void closed(time now, link_id link, const failure& why);
  /// Should run every 10 ms while calls are open.
  void tick(time now);
  void flush(time now);
  /// Ends all calls and watches.
  void fail_all(const failure& why);
  /// The last input, when no call is open: releases the stored replies.
  void announce_close() { links_.announce_close(); }

private:
  // A call is dated by the nodes' clocks, because they expire its cursor.
  entities::moment moment_of(time now) const {
    return {links_.node_time(now), now};
  }
  void route(time now, timed_call&& call);
  void send_batch(time now, const entities::dispatcher::batch& batch);
  void handle(time now, const open_request& request,
              const v1::Response& response,
              std::optional<std::uint64_t> seed_version);
  void fail(time now, const open_request& request, const failure& why,
            std::optional<std::uint64_t> seed_version = {});
  void fail(time now, const lost_requests& lost);
  void fail_calls(const failure& why);
  void finish(entities::finished_calls calls);

  ports& out_;
  link_table links_;
  region_directory regions_;
  entities::dispatcher dispatcher_;
  single_calls singles_;
  watch_list watches_;
};

} // namespace troupe::clients
