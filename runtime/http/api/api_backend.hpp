#pragma once

#include <functional>
#include <memory>
#include <variant>

#include <troupe/cluster/trace/trace_context.hpp>
#include <troupe/proto/control.pb.h>
#include <troupe/proto/health.pb.h>
#include <troupe/runtime/http/access/access.hpp>
#include <troupe/runtime/http/api/client_backend.hpp>
#include <troupe/runtime/management/calls.hpp>
#include <troupe/runtime/management/events.hpp>
#include <troupe/runtime/management/health.hpp>
#include <troupe/runtime/management/status_source.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::http {

using namespace management;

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

/// A partition within its region, or a key within its size limit.
using target = std::variant<partition_id, std::string>;

enum class send_mode { ask, tell };

struct send_request {
  std::string region;
  http::target target;
  std::string type;    // full protobuf name, known to be linked in
  std::string payload; // serialised and well formed
  send_mode mode = send_mode::ask;
  std::chrono::milliseconds timeout{0};
  std::string idempotency_key = {}; // for entities; empty: none
  std::string caller = {};          // the scope of that key
  trace_context trace = {};
};

/// Delivers messages to partitions and entities.
class message_backend {
public:
  /// A round trip to the owner. It ignores the type and the payload.
  virtual void ping(send_request request, callback<ping_reply> done) = 0;
  /// A `tell` is done as soon as the router has accepted it.
  virtual void send(send_request request, callback<send_reply> done) = 0;
  /// Sends a request of proto/entity.proto to the host of an entity.
  virtual void control_entity(send_request request,
                              callback<send_reply> done) = 0;
  /// Empty if this node does not know the region as an entity type.
  virtual std::string entity_state_type(const std::string&) { return {}; }
  /// Whether the region's entities have a handler for a message of this type.
  virtual bool entity_handles(const std::string& /*region*/,
                              const std::string& /*type*/) {
    return true;
  }
  /// Whether this node knows the region as a typed region without keys.
  virtual bool is_singleton(const std::string& /*region*/) { return false; }
  /// The server has no further request at hand. Calls may wait for this.
  virtual void flush() {}
  /// The server stops. Refuses the messages whose owner cannot start before
  /// this process has ended, or with `true` all that wait for an owner.
  virtual void refuse_held(bool) {}

protected:
  ~message_backend() = default;
};

enum class node_command { drain, undrain, restart, forget, remove };

/// Passes commands to the coordinator, and answers once they are committed or
/// refused. Events name the caller `by`.
class command_backend {
public:
  /// For all commands that a route can build from its request alone.
  virtual void submit(const caller& by, proto::CommandRequest request,
                      callback<proto::CommandReply> done) = 0;
  /// With `empty`, the partition starts without its state.
  virtual void move(const caller& by, proto::MoveRequest request, bool empty,
                    callback<move_view> done) = 0;
  virtual void command_node(const caller& by, std::string node,
                            node_command command,
                            callback<node_command_accepted> done) = 0;

  // Dry runs on this node's copy of the map.
  virtual void try_drain(std::string node, callback<plan_view> done) = 0;
  virtual void try_region(proto::ConfigureRegion change,
                          callback<region_reply> done) = 0;

protected:
  ~command_backend() = default;
};

/// What the HTTP interface asks of its node.
///
/// Errors:  in the results. Without a leader a command fails with `no_quorum`,
///          and if its reply is lost, with `outcome_unknown`.
/// Threads: the server's, between its start and its stop. No function of this
///          class or its parts may wait.
class api_backend {
public:
  virtual ~api_backend() = default;

  virtual status_source& view() = 0;
  virtual message_backend& messages() = 0;
  virtual command_backend& commands() = 0;
  /// Null: the node serves no clients, schemas or watches.
  virtual client_backend* clients() { return nullptr; }

  /// The cluster time, in milliseconds since 1970.
  virtual std::uint64_t time_ms() { return wall_ms(); }
  virtual std::vector<setting_row> settings() = 0;
  /// Reads the options again. It fails unless `node` is this node.
  virtual result<options_reloaded> reload(const std::string& node) = 0;
  /// All metrics of the node in Prometheus' text format.
  virtual std::string metrics_text() = 0;
  /// The conditions of the cluster and of this node.
  virtual std::vector<problem> problems() = 0;
  /// The conditions that only other nodes know.
  virtual void ask_others(std::chrono::milliseconds within,
                          std::function<void(std::vector<problem>)> done) = 0;
  /// The recent activity of all nodes that answer in time.
  virtual void activity(const proto::ActivityQuery& query,
                        std::chrono::milliseconds within,
                        std::function<void(activity_by_node)> done) = 0;
  /// Runs a request of proto/backup.proto. False: the node is not running.
  virtual bool storage_request(std::string, std::function<void(std::string)>) {
    return false;
  }

  // -- events ----------------------------------------------------------------

  /// The oldest known events with a number over `since`, at most `count_max`,
  /// ascending. Readers pull, so a slow one costs no memory: what left the
  /// node's bounded store before it was read is one gap. (`event_ring` does all
  /// of this and the next two.)
  virtual event_page events(event_sequence sequence, std::uint64_t since,
                            std::size_t count_max) = 0;

  virtual event_position last_event(event_sequence sequence) = 0;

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
  /// A connection is beyond the limit.
  virtual void out_of_connections() {}
};

} // namespace troupe::http
