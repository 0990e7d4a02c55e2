#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <caf/fwd.hpp>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/tls/options.hpp>

namespace troupe {

struct option_sources; // for `runtime/` alone

/// How a node is started. With none of it set: a cluster of one, on a free
/// port of the loopback interface.
struct node_options {
  /// How people call the node; unique in its cluster. Empty: made up.
  std::string name;
  /// host:port for other nodes; port 0: a free one.
  std::string listen = "127.0.0.1:0";
  /// What other nodes dial, if that is not `listen`; 0.0.0.0 cannot be.
  std::string advertise;
  /// host:port of the HTTP interface; empty: none.
  std::string http;
  /// Data directory. Empty: ./troupe-data/NAME if the node hosts a region with
  /// a state. Otherwise a temporary one, which is deleted at the end.
  std::string data;
  /// Addresses of nodes to find the cluster at. With `expect` the own one is
  /// among them, written as other nodes dial it. "dns+host:port" stands for all
  /// addresses of a name, and for no founder.
  std::vector<std::string> join;
  /// So many nodes of `join` with empty disks, more than half of them, found a
  /// cluster together; 0: only join.
  std::uint32_t expect = 0;
  std::vector<std::string> roles;
  std::map<std::string, std::string> labels;
  /// Capacity: 100 is normal, 0 takes no partitions.
  std::uint32_t weight = 100;
  cluster_settings settings;
  /// What the process logs, to standard error: debug, info, warn, error or
  /// off. Empty: info for a node of a cluster, warn for a lone one, unless the
  /// program has said otherwise.
  std::string log;
  /// Called on the actor system's configuration before it is used.
  std::function<void(caf::actor_system_config&)> configure_caf;
  tls_options tls;
  /// host:port of HTTP as others reach it, if that is not `http`.
  std::string http_advertise;
  /// Names by which the HTTP interface is asked for, besides the machine's own.
  std::vector<std::string> http_hosts;
  /// TOML file of those who may use HTTP, and what for. Empty: everybody
  /// everything.
  std::string http_access;
  /// PEM file: who has a certificate of these CAs is known by its name to
  /// `http_access`.
  std::string http_client_ca;
  /// False: the node does not start if a port that others reach is open to
  /// everybody.
  bool insecure = false;
  /// Where they were read from, if `read_options` did: for messages and
  /// `node::reload`.
  std::shared_ptr<const option_sources> sources;
  /// Only for partitions that want one of its `labels`: see
  /// `region_options::wants`.
  bool reserved = false;
  /// PEM files of a server certificate for HTTP. Empty: HTTP uses `tls.cert`.
  std::string http_cert{};
  std::string http_key{};
  /// The format of the process's log: text or json. Empty: text.
  std::string log_format{};
  /// The URL of an OTLP/HTTP collector. Empty: no spans are recorded.
  std::string trace_endpoint{};
  /// One in so many calls without a trace context begins a trace; 0: none.
  std::uint32_t trace_one_in = 1000;
  /// The service name of the spans. Empty: the name of the program.
  std::string trace_service{};
  /// The machine that this node runs on, where nodes can share one.
  std::string machine{};
  /// Without `data`, use a temporary directory even for regions with a state,
  /// as tests do. Stopping the node then deletes that state.
  bool temporary_data = false;
  /// The release number of the program. Handlers can read the lowest among the
  /// cluster's members, to use something new only when all have it.
  std::uint32_t release = 0;
};

/// `labels`, and `machine` as the label `troupe.machine`.
std::map<std::string, std::string> labels_of(const node_options& options);

/// Reads options from where their users write them. Later ones win: what the
/// program has set before, a preset, a TOML file (`--config` or TROUPE_CONFIG),
/// the environment, where `http.listen` is TROUPE_HTTP_LISTEN, and the command
/// line, which has flags such as --name, and `--set http.listen=...` for any.
///
/// What it takes off the command line is gone from there; the rest is the
/// program's. If it fails, that is so too, but `options` are as before; the
/// failure names the file and the line, or the variable.
failure read_options(node_options& options, int& argc, char** argv);

/// What it takes, for the program's `--help`: several lines.
std::string options_help();

/// What is wrong with the options, with the next step; code none: nothing.
failure check(const node_options& options);

/// Settings for a kind of network, by its name; all nodes of a cluster take the
/// same. "normal": the defaults. "fast": one room, and machines with time to
/// spare; what a dead node owned runs elsewhere within half a second. "wan":
/// round trips of up to 300 ms, and lines that stall for a second.
/// None: there is no such preset.
std::optional<cluster_settings> settings_preset(std::string_view name);

/// One setting, as `GET /v1/settings` and `troupectl settings` show it.
struct setting {
  std::string name;
  std::string unit;
  std::string value;
  std::string standard;
  std::string description;
  /// Who has to be started again for a change: "restart", this node, and others
  /// may differ; "cluster", all nodes one after the other, since whoever leads
  /// decides by its own.
  std::string applies;
  /// Who said so: "node.toml:14", "environment", "command line", "preset fast",
  /// "program", or "default".
  std::string from;
  /// Its value after a restart, if the file has another by now.
  std::string next = {};
};

/// All options with their values in `options`, but for `configure_caf`.
std::vector<setting> settings_of(const node_options& options);

/// Sets one by its name, "lease=2000" or "lease=2s"; a dot in it may be written
/// as `_`. A failure names the range.
failure set_setting(node_options& options, const std::string& assignment);

} // namespace troupe
