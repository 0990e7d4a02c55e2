#include <troupe/runtime/options/option_table.hpp>

#include <algorithm>
#include <type_traits>
#include <utility>

#include <troupe/cluster/link/settings.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/options/option_text.hpp>
#include <troupe/runtime/options/presets.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe {

namespace {

// Which nodes have to be started again for a change.
constexpr const char* here = "restart"; // this one; others may differ
constexpr const char* everywhere =
    "cluster"; // all, to be alike in the end:
               // whoever leads decides by its own
// None: it is taken by `reload`; see live_options.
constexpr const char* at_once = "at once";
// The same, of all nodes.
constexpr const char* at_once_everywhere = "at once, all";

template <class T>
const T& field(const node_options& x, T node_options::*which) {
  return x.*which;
}
template <class T>
const T& field(const node_options& x, T cluster_settings::*which) {
  return x.settings.*which;
}
template <class T>
const T& field(const node_options& x, T tls_options::*which) {
  return x.tls.*which;
}
template <class T>
T& field(node_options& x, T tls_options::*which) {
  return x.tls.*which;
}
template <class T>
T& field(node_options& x, T node_options::*which) {
  return x.*which;
}
template <class T>
T& field(node_options& x, T cluster_settings::*which) {
  return x.settings.*which;
}

template <auto Field>
using type_of_field =
    std::decay_t<decltype(field(std::declval<node_options&>(), Field))>;

template <auto Field>
constexpr option_row row_of(const char* name, const char* unit,
                            std::uint64_t min, std::uint64_t max,
                            const char* applies, const char* description,
                            const char* choices = nullptr) {
  return {
      name,
      unit,
      min,
      max,
      applies,
      description,
      choices,
      option_text::kind_of<type_of_field<Field>>(),
      [](const node_options& x) { return option_text::write(field(x, Field)); },
      [](node_options& x, const std::string& text, const option_row& how) {
        return option_text::read(text, field(x, Field), how);
      }};
}

template <auto Field>
constexpr option_row text_row(const char* name, const char* form,
                              const char* description) {
  return row_of<Field>(name, form, 0, 0, here, description);
}

using c = cluster_settings;
using n = node_options;

const option_row rows[] = {
    text_row<&n::name>("name", "", "Node name, unique in the cluster"),
    text_row<&n::listen>("listen", "host:port",
                         "Address to listen on for other nodes"),
    text_row<&n::advertise>(
        "advertise", "host:port",
        "Address that other nodes connect to, if different from listen"),
    text_row<&n::http>("http.listen", "host:port",
                       "Address of the HTTP interface"),
    text_row<&n::data>("data", "directory", "Directory for persistent data"),
    text_row<&n::join>(
        "join", "host:port,...",
        "Seed addresses; dns+host:port means all addresses of a name"),
    row_of<&n::expect>(
        "expect", "nodes", 0, 1u << 20, here,
        "Number of seed nodes that bootstrap a new cluster; 0 only joins"),
    text_row<&n::roles>("roles", "role,...",
                        "Roles that regions can require of their hosts"),
    text_row<&n::labels>("labels", "name=value,...",
                         "Labels for placement, such as zone=a"),
    text_row<&n::machine>(
        "machine", "",
        "The machine that this node runs on, where nodes can share one"),
    text_row<&n::reserved>(
        "reserved", "true or false",
        "Reserve this node for partitions that want one of its labels"),
    row_of<&n::weight>("weight", "", 0, 1000000, here,
                       "Relative capacity; 0 takes no partitions or replicas"),
    row_of<&n::release>("release", "", 0, 4'000'000'000, here,
                        "The release number of the program"),
    row_of<&n::log>("log", "level", 0, 0, at_once, "Log level",
                    "debug, info, warn, error, off"),
    row_of<&n::log_format>("log_format", "format", 0, 0, here,
                           "Format of log lines", "text, json"),
    text_row<&n::trace_endpoint>(
        "trace.endpoint", "URL",
        "OTLP/HTTP collector for spans, such as http://127.0.0.1:4318"),
    row_of<&n::trace_one_in>("trace.one_in", "calls", 0, 1'000'000'000, here,
                             "Trace one in this many calls that have no trace "
                             "context; 0 traces none"),
    text_row<&n::trace_service>(
        "trace.service_name", "",
        "Service name in spans, if different from the program's name"),
    text_row<&n::http_advertise>(
        "http.advertise", "host:port",
        "HTTP address that clients use, if different from http.listen"),
    row_of<&n::http_hosts>(
        "http.hosts", "name,...", 0, 0, at_once,
        "Additional host names accepted in browser requests"),
    row_of<&n::http_access>("http.access", "file", 0, 0, at_once,
                            "Access file with HTTP callers and their roles"),
    row_of<&n::http_client_ca>("http.client_ca", "file", 0, 0, at_once,
                               "CA certificates for HTTP clients (PEM)"),
    row_of<&n::http_cert>(
        "http.cert", "file", 0, 0, at_once,
        "Server certificate for HTTP (PEM), instead of tls.cert"),
    row_of<&n::http_key>("http.key", "file", 0, 0, at_once,
                         "Private key of http.cert (PEM)"),
    text_row<&n::temporary_data>(
        "temporary_data", "true or false",
        "Without data, keep even state in a directory that is deleted"),
    text_row<&n::insecure>(
        "insecure", "true or false",
        "Allow unauthenticated ports on non-loopback addresses"),
    row_of<&tls_options::cert>("tls.cert", "file", 0, 0, at_once,
                               "Certificate of this node (PEM)"),
    row_of<&tls_options::key>("tls.key", "file", 0, 0, at_once,
                              "Private key of this node (PEM)"),
    row_of<&tls_options::ca>("tls.ca", "file", 0, 0, at_once,
                             "CA certificates for nodes (PEM)"),
    row_of<&tls_options::names>(
        "tls.names", "name,...", 0, 0, at_once,
        "Accept only node certificates with one of these names"),
    row_of<&tls_options::mode>(
        "tls.mode", "mode", 0, 0, at_once,
        "TLS policy for links between nodes and for HTTP",
        "off, allow, prefer, require"),
    {"preset", "name", 0, 0, everywhere, "Preset of timeouts",
     "normal, fast, wan", option_kind::text, nearest_preset, set_preset},
    row_of<&c::tick>("tick", "ms", 1, 1000, here,
                     "Resolution of the coordinator's timers"),
    row_of<&c::heartbeat>("heartbeat", "ms", 5, 60000, everywhere,
                          "Interval between heartbeats"),
    row_of<&c::election_min>("election_min", "ms", 20, 600000, everywhere,
                             "Minimum election timeout"),
    row_of<&c::election_max>(
        "election_max", "ms", 40, 1200000, everywhere,
        "Maximum election timeout; must be twice election_min"),
    row_of<&c::lease>("lease", "ms", 50, 600000, here,
                      "Time a node may run partitions without a lease renewal"),
    row_of<&c::margin>(
        "margin", "ms", 1, 60000, here,
        "Extra wait after a lease expires, to allow for clock drift"),
    row_of<&c::handler_budget>(
        "handler_budget", "ms", 0, 60000, here,
        "Lease time that must remain for a handler to start"),
    row_of<&c::move_step>("move_step", "ms", 10, 600000, everywhere,
                          "Timeout for one step of a partition move"),
    row_of<&c::stop_deadline>(
        "stop_deadline", "ms", 0, 600000, everywhere,
        "Time a stopping partition waits for its open requests"),
    row_of<&c::drain>("drain", "ms", 1000, 86400000, at_once,
                      "Timeout for draining the node during shutdown"),
    row_of<&c::stabilisation>(
        "stabilisation", "ms", 0, 600000, at_once_everywhere,
        "Delay before rebalancing after a node joins or leaves"),
    row_of<&c::farewell>(
        "farewell", "ms", 1, 600000, here,
        "Time routers wait for the final messages of a node that left"),
    row_of<&c::restart_grace>(
        "restart_grace", "ms", 0, 86400000, at_once_everywhere,
        "Time partitions wait for a node that announced a restart"),
    row_of<&c::rest_grace>(
        "rest_grace", "ms", 0, 86400000, at_once_everywhere,
        "Time partitions wait for a node after a full-cluster shutdown"),
    row_of<&c::restart_hands_over>(
        "restart_hands_over", "true or false", 0, 0, at_once_everywhere,
        "Move durable partitions to replicas when their owner restarts"),
    row_of<&c::forget_after>(
        "forget_after", "ms", 0, 1ull << 40, at_once_everywhere,
        "Downtime after which a node is removed; 0 disables removal"),
    row_of<&c::voter_grace>(
        "voter_grace", "ms", 0, 1ull << 40, at_once_everywhere,
        "Downtime of a voter after which five voters may shrink to three"),
    row_of<&c::crash_grace>("crash_grace", "ms", 0, 86400000,
                            at_once_everywhere,
                            "Time partitions wait for a crashed node"),
    row_of<&c::slow_grace>(
        "slow_grace", "ms", 0, 86400000, at_once_everywhere,
        "Extra wait for a stalled node whose machine still responds"),
    row_of<&c::held_message>(
        "held_message", "ms", 1, 600000, here,
        "Time a router buffers a message that has no deadline"),
    row_of<&c::fence_deadline>(
        "fence_deadline", "ms", 1, 600000, here,
        "Time a router waits for the old owner once a new owner runs"),
    row_of<&c::hold_messages_max>(
        "hold_messages_max", "messages", 0, 1u << 30, here,
        "Maximum messages waiting for an owner, per partition and node"),
    row_of<&c::hold_bytes_max>(
        "hold_bytes_max", "bytes", 0, 1ull << 40, here,
        "Maximum bytes waiting for an owner, per partition and node"),
    row_of<&c::hold_node_bytes_max>(
        "hold_node_bytes_max", "bytes", 0, 1ull << 40, here,
        "Maximum bytes waiting for owners on this node"),
    row_of<&c::stream_messages_max>(
        "stream_messages_max", "messages", 1, 1u << 30, here,
        "Maximum messages in flight from this node to one partition"),
    row_of<&c::stream_bytes_max>(
        "stream_bytes_max", "bytes", 1, 1ull << 40, here,
        "Maximum bytes in flight from this node to one partition"),
    row_of<&c::mailbox_messages_max>(
        "mailbox_messages_max", "messages", 64, 1u << 30, here,
        "Maximum messages from local senders in one mailbox"),
    row_of<&c::mailbox_bytes_max>(
        "mailbox_bytes_max", "bytes", 65536, 1ull << 40, here,
        "Maximum bytes of large local messages in one mailbox"),
    row_of<&c::mailbox_node_bytes_max>(
        "mailbox_node_bytes_max", "bytes", 1u << 20, 1ull << 40, here,
        "Maximum bytes in all partition mailboxes of this node"),
    row_of<&c::hop_limit>("hop_limit", "nodes", 1, 64, here,
                          "Maximum nodes that a message may pass through"),
    row_of<&c::moves_max>("moves_max", "moves", 1, 1u << 20, at_once_everywhere,
                          "Maximum concurrent moves from or to one node"),
    row_of<&c::starts_max>(
        "starts_max", "starts", 1, 1u << 20, at_once_everywhere,
        "Maximum concurrent starts of unassigned partitions per region"),
    row_of<&c::entry_partitions_max>(
        "entry_partitions_max", "partitions", 1, 1u << 15, everywhere,
        "Maximum partitions changed by one Raft log entry"),
    row_of<&c::heartbeat_facts_max>(
        "heartbeat_facts_max", "facts", 1, 1u << 18, here,
        "Maximum status reports per heartbeat; capped at 4,096 except for "
        "partitions without an in-sync replica"),
    row_of<&c::quarantine_after>(
        "quarantine_after", "starts", 1, 1000, at_once_everywhere,
        "Consecutive failed starts before a partition is quarantined, and "
        "crashes within an hour before it is suspended"),
    row_of<&c::memory_limit>(
        "memory_limit", "bytes", 0, 1ull << 50, at_once,
        "Memory limit of the process; 0 uses the limit of its control group"),
    row_of<&c::crash_reports>(
        "crash_reports", "true or false", 0, 0, here,
        "Handle fatal signals to name and contain crashing code; turn it off "
        "if the program recovers from such signals"),
    row_of<&c::entity_memory>("entity_memory", "bytes", 0, 1ull << 40, here,
                              "Memory for entities: their objects, their cache "
                              "and the store's buffers"),
    row_of<&c::once_memory>(
        "once_memory", "bytes", 4096, 1ull << 40, here,
        "Memory for the IDs and replies that `once` remembers on this node; "
        "new IDs are refused while it is full"),
    row_of<&c::call_delay_max>(
        "call_delay_max", "ms", 0, 100, here,
        "Longest wait of a durable entity call for concurrent calls, with "
        "which it shares frames and disk writes. With 0, an idle disk does not "
        "wait for other owners' entries either"),
    row_of<&c::http_threads>("http_threads", "threads", 0, 64, here,
                             "Threads that serve HTTP and clients, with three "
                             "descriptors each; 0 is half "
                             "of the processors, up to 16"),
    row_of<&c::link_threads>("link_threads", "threads", 0, 64, here,
                             "Threads that read from other nodes, with five "
                             "descriptors each; 0 is a "
                             "quarter of the processors, up to 8"),
    row_of<&c::await_restore>("await_restore", "true or false", 0, 0, here,
                              "For all nodes of a new cluster: durable regions "
                              "and feeds wait for troupectl backup restore"),
    row_of<&c::backup_age_max>("backup_age_max", "ms", 0, 366 * 86'400'000ull,
                               here,
                               "Age of the last backup at which health reports "
                               "a problem; 0 never reports one"),
    row_of<&c::keeper_patience>(
        "keeper_patience", "ms", 10, 600000, here,
        "Time a commit waits for a slow replica before excluding it"),
    row_of<&c::unkept_bytes_max>(
        "unkept_bytes_max", "bytes", 1u << 16, 1ull << 40, here,
        "Uncommitted bytes at which this node's durable partitions pause"),
    row_of<&c::keeper_replaced_after>(
        "keeper_replaced_after", "ms", 0, 1ull << 40, at_once_everywhere,
        "Time after which an unavailable replica is replaced"),
    row_of<&c::files_checked_every>("files_checked_every", "ms", 1000,
                                    1ull << 40, here,
                                    "Interval between scans of the logs and "
                                    "the entity store for corruption"),
    row_of<&c::event_history>(
        "event_history", "events", 1, 1u << 20, here,
        "Number of cluster events retained in the shard map"),
    row_of<&c::frame_bytes_max>("frame_bytes_max", "bytes", 2u << 20,
                                link::frame_bytes_limit, here,
                                "Maximum size of a message between nodes"),
    row_of<&c::key_bytes_max>("key_bytes_max", "bytes", 1, 1u << 20, here,
                              "Maximum size of a key"),
    row_of<&c::state_piece_bytes>(
        "state_piece_bytes", "bytes", 4096, link::frame_bytes_limit, here,
        "Chunk size for state transfers; capped at half a frame"),
    row_of<&c::state_window_bytes>(
        "state_window_bytes", "bytes", 4096, 1ull << 40, here,
        "Maximum bytes of state in flight to one node"),
    row_of<&c::snapshot_every>(
        "snapshot_every", "entries", 1, 1ull << 40, here,
        "Raft entries or partition changes between shard map snapshots"),
    row_of<&c::keep_tail>(
        "keep_tail", "entries", 0, 1ull << 40, here,
        "Raft entries retained after compaction for slow followers"),
};

// What a row takes.
std::string range_of(const option_row& r) {
  if (r.choices)
    return std::string{"it takes one of "} + r.choices;
  if (r.max == 0)
    return std::string{"write it as "} + r.unit;
  std::string unit = r.unit;
  return "it takes a number " + (unit.empty() ? "" : "of " + unit + " ")
         + "from " + std::to_string(r.min) + " to " + std::to_string(r.max)
         + (r.kind != option_kind::time ? ""
            : r.max < 2000              ? ", or a time such as 20ms"
                                        : ", or a time such as 2s");
}

// Empty: the program set it, or nobody.
std::string place_of(const node_options& options, const option_row& row,
                     const std::string& value) {
  if (!options.sources || options.sources->values.at(row.name) != value)
    return {};
  auto found = options.sources->places.find(row.name);
  return found == options.sources->places.end() ? "" : found->second;
}

// The same for an environment variable, which has no dots.
bool is_named(const option_row& r, std::string_view name) {
  auto plain = [](char x) { return x == '.' ? '_' : x; };
  return std::equal(name.begin(), name.end(), r.name,
                    r.name + std::char_traits<char>::length(r.name),
                    [&](char a, char b) { return plain(a) == plain(b); });
}

} // namespace

std::span<const option_row> option_rows() {
  return rows;
}

const option_row* find_option(std::string_view name) {
  auto found = std::find_if(std::begin(rows), std::end(rows),
                            [&](auto& r) { return is_named(r, name); });
  return found == std::end(rows) ? nullptr : found;
}

failure no_such_option(std::string_view name) {
  std::vector<std::string> names;
  for (auto& r : rows)
    names.emplace_back(r.name);
  auto nearest = config::nearest_name(name, names);
  return invalid_setting("no setting '" + for_people(name, 100) + "'",
                         (nearest.empty() ? "" : "perhaps " + nearest + "; ")
                             + "list them with 'troupectl settings'");
}

failure set_option(node_options& options, const option_row& row,
                   const std::string& text) {
  if (row.set(options, text, row))
    return {};
  if (option_text::is_file_text(text))
    return invalid_setting(std::string{row.name} + " is the text of a file",
                           "write the path of the file");
  return invalid_setting(std::string{row.name} + " is '" + for_people(text, 100)
                             + "'",
                         range_of(row));
}

std::vector<setting> settings_of(const node_options& options) {
  std::vector<setting> out;
  node_options standard;
  for (auto& r : rows) {
    auto value = r.get(options);
    auto from = place_of(options, r, value);
    if (from.empty())
      from = value == r.get(standard) ? "default" : "program";
    out.push_back({r.name, r.unit, std::move(value), r.get(standard),
                   r.description, r.applies, std::move(from)});
  }
  return out;
}

failure set_setting(node_options& options, const std::string& assignment) {
  auto equals = assignment.find('=');
  if (equals == assignment.npos)
    return invalid_setting("'" + for_people(assignment, 100)
                               + "' is not name=value",
                           "write for example lease=2000");
  auto name = assignment.substr(0, equals);
  auto* row = find_option(name);
  return row ? set_option(options, *row, assignment.substr(equals + 1))
             : no_such_option(name);
}

failure check_values(const node_options& options) {
  node_options copy;
  for (auto& r : rows)
    if (auto why = set_option(copy, r, r.get(options)))
      return why;
  return {};
}

} // namespace troupe
