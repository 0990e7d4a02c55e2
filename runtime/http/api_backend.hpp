#pragma once

#include <troupe/proto/health.pb.h>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/access.hpp>
#include <troupe/runtime/http/api_error.hpp>
#include <troupe/runtime/http/api_types.hpp>
#include <troupe/runtime/http/client_backend.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http {

/// Called exactly once, from any thread, possibly before the command returns.
template <class T>
using callback = std::function<void(result<T>)>;

using activity_by_node = std::map<std::string, proto::NodeActivity>;

/// Who wanted what, and why it was refused, if it was.
struct judgement {
  std::string who;     // by name; empty: nobody knows
  std::string address; // of the client
  std::string what;    // "POST /v1/rebalance"
  std::optional<api_error> refused;
};

/// What the HTTP interface asks of its node.
///
/// In:      queries, answered by value from what the node knows now; commands,
///          answered through a callback once committed or refused. A target's
///          partition is within the region, a key within its limit.
/// Out:     none that outlives the object: `http_server::stop` first.
/// Errors:  in the callback's result; nothing throws through. An unknown region
///          or node is an error of its own code, no leader is `no_quorum`, a
///          command that the node passed on and lost is `outcome_unknown`.
/// Threads: called from the server's I/O threads, at any time between its start
///          and its stop. Queries must not wait; commands must return at once.
class api_backend {
public:
  virtual ~api_backend() = default;

  // -- queries ---------------------------------------------------------------

  virtual node_status status() = 0;

  /// The cluster time, in milliseconds since 1970.
  virtual std::uint64_t time_ms() { return wall_ms(); }

  /// All nodes that the map knows, by id; also those that left.
  virtual std::vector<node_row> nodes() = 0;

  /// All regions, by name.
  virtual std::vector<region_row> regions() = 0;

  /// Their names, sorted. The cost does not depend on their partitions.
  virtual std::vector<std::string> region_names() = 0;

  /// The map of one region; nothing when there is no such region.
  virtual std::optional<region_view> region(std::string_view name) = 0;

  /// One row of that map; nothing when there is no such partition.
  virtual std::optional<partition_row> partition(std::string_view region,
                                                 std::uint64_t number) = 0;

  /// How many partitions a region has; nothing when there is no such region.
  /// Asked before every message, so cheap.
  virtual std::optional<std::uint32_t>
  partition_count(std::string_view region) = 0;

  /// As in `health`. Asked before every message too.
  virtual bool has_map() { return health().has_map; }

  virtual std::vector<setting_row> settings() = 0;

  virtual http::health health() = 0;

  /// All metrics of the node in Prometheus' text format.
  virtual std::string metrics_text() = 0;

  /// What is wrong with other nodes, and only they know.
  virtual void ask_others(std::chrono::milliseconds within,
                          std::function<void(std::vector<problem>)> done) = 0;

  /// The recent activity of all nodes that answer in time.
  virtual void activity(const proto::ActivityQuery& query,
                        std::chrono::milliseconds within,
                        std::function<void(activity_by_node)> done) = 0;

  // -- messages --------------------------------------------------------------

  /// To the owner and back, as a message would go. `deadline` when the timeout
  /// passes first.
  virtual void ping(ping_request request, callback<ping_reply> done) = 0;

  /// With `ask` the answer of the partition actor; with `tell` done as soon as
  /// the router accepted the message. An answer that is no protobuf message is
  /// `handler_failed` with a detail that says so.
  virtual void send(send_request request, callback<send_reply> done) = 0;

  /// The server has no further request at hand. Calls may wait for this.
  virtual void flush() {}

  /// Sends a request of proto/entity.proto to the host of an entity.
  virtual void control_entity(send_request request, callback<send_reply> done) {
    done(api_error{api_errc::unknown_region,
                   "there is no entity type '" + request.region + "'"});
  }

  /// Null: the node serves no clients, schemas or watches.
  virtual client_backend* clients() { return nullptr; }

  /// Empty if this node does not know the region as an entity type.
  virtual std::string entity_state_type(const std::string&) { return {}; }

  /// Runs a request of proto/backup.proto. False: the node is not running.
  virtual bool storage_request(std::string, std::function<void(std::string)>) {
    return false;
  }

  /// The leader's measurements: all nodes, and the `limit` most loaded
  /// partitions and keys of one region or (empty) of all.
  virtual void load(std::string, std::uint32_t, callback<load_view> done) {
    done(load_view{});
  }

  // -- commands to the cluster -----------------------------------------------
  // `by`: whom events are to name.

  /// What a rebalance would do, for one region or (empty) for all.
  virtual void plan(std::string region, callback<plan_view> done) = 0;

  /// The moves that a drain would make, by this node's copy of the map.
  virtual void plan_drain(std::string node, callback<plan_view> done) = 0;

  /// Starts it, without waiting for a stable view, and answers with what was
  /// started; without moves when the map is balanced.
  virtual void rebalance(const caller& by, std::string region,
                         callback<plan_view> done) = 0;

  /// Refused when `to` does not host the region, leaves, or owns the partition.
  virtual void move(const caller& by, move_request request,
                    callback<move_accepted> done) = 0;

  /// Refused when the region is not at `if_version` any more, or when the
  /// number of partitions of one that ran is to change unforced. What holds
  /// already is no change, and is accepted.
  virtual void configure(const caller& by, region_change change,
                         callback<region_changed> done) = 0;

  /// What `configure` would change and move, if it did it now.
  virtual void try_region(region_change change,
                          callback<region_trial> done) = 0;

  /// With all that it has stored. Refused while a partition has an owner, and
  /// unforced while a member is among its hosts.
  virtual void delete_region(const caller& by, std::string region, bool force,
                             callback<region_changed> done) = 0;

  /// The map may hold from now on what its nodes' release of troupe can.
  /// Refused until all of them can.
  virtual void finish_upgrade(const caller& by,
                              callback<upgrade_finished> done) = 0;

  /// A node that does not run is not waited for any more.
  virtual void forget(const caller& by, std::string node,
                      callback<node_command_accepted> done) = 0;

  /// Drains, stops and forgets a node.
  virtual void remove(const caller& by, std::string node,
                      callback<node_command_accepted> done) = 0;

  virtual void suspend(const caller& by, suspend_request request,
                       callback<region_changed> done) = 0;

  /// Moves everything off the node. Refused when it is the only host of one of
  /// its regions; accepted again when it is already draining.
  virtual void drain(const caller& by, std::string node,
                     callback<node_command_accepted> done) = 0;

  virtual void undrain(const caller& by, std::string node,
                       callback<node_command_accepted> done) = 0;

  /// An announced stop after which the node is expected back.
  virtual void restart(const caller& by, std::string node,
                       callback<node_command_accepted> done) = 0;

  /// The node reads its options again. Only of this one: another has to be
  /// asked itself.
  virtual void reload(std::string node, callback<options_reloaded> done) = 0;

  // -- events ----------------------------------------------------------------

  /// The oldest known events with a number over `since`, at most `count_max`,
  /// ascending. Readers pull, so a slow one costs no memory: what left the
  /// node's bounded store before it was read is one gap. (`event_ring` does all
  /// of this and the next two.)
  virtual event_page events(event_sequence sequence, std::uint64_t since,
                            std::size_t count_max) = 0;

  /// Calls `wake` after each change of the sequence, from any thread, until the
  /// handle is destroyed. It is not called any more once that returned, takes
  /// no lock that the events need, and must not destroy its own handle.
  virtual std::shared_ptr<void> on_events(event_sequence sequence,
                                          std::function<void()> wake) = 0;

  // -- what the server tells --------------------------------------------------

  /// A caller was kept out: it is unknown, or lacks a role. Or one that has a
  /// name gives a command.
  virtual void judged(const judgement& what) { (void)what; }

  /// The process has no descriptor left for a connection that waits. Told again
  /// and again while that is so.
  virtual void out_of_descriptors() {}

  /// The server stops. Messages that wait for an owner who cannot come before
  /// this process has ended are answered now (`stopping`); `at_last` all that
  /// wait for one.
  virtual void refuse_held(bool at_last) { (void)at_last; }
};

} // namespace troupe::http
