#include <troupe/runtime/node_options.hpp>

#include <algorithm>
#include <set>

#include <troupe/cluster/bootstrap/codec.hpp>
#include <troupe/cluster/bootstrap/seed_names.hpp>
#include <troupe/cluster/link/settings.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/link/host_port.hpp>
#include <troupe/runtime/options/collector_url.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t fact_bytes_max = 32; // of what a heartbeat tells

bool is_address(const std::string& text) {
  return link::parse_address(text).has_value();
}

// Where another node may be reached.
bool is_others_address(const std::string& text) {
  auto at = link::parse_address(text);
  return at && at->port != 0 && at->host.find_first_of("+/@ ") == text.npos;
}

failure flaw_of(const node_options& options) {
  auto s = fitted(options.settings);
  if (auto why = check_values(options))
    return why;
  if (s.heartbeat < s.tick)
    return invalid_setting("the heartbeat is shorter than a tick",
                           "make tick at most as long as heartbeat");
  if (s.election_max != 2 * s.election_min)
    return invalid_setting("election_max is not twice election_min",
                           "set both: timeouts are drawn from [min, 2 x min)");
  if (s.election_min < 3 * s.heartbeat)
    return invalid_setting("election_min is less than three heartbeats",
                           "a lost heartbeat must not start an election");
  if (s.lease <= s.heartbeat + s.handler_budget)
    return invalid_setting(
        "the lease is not longer than a heartbeat and the handler "
        "budget",
        "make lease several heartbeats long");
  if (s.margin * 100 < s.lease)
    return invalid_setting(
        "the margin is less than a hundredth of the lease",
        "clocks may differ in rate by margin / (2 x lease); a tenth "
        "is usual");
  if (s.frame_bytes_max / fact_bytes_max < s.heartbeat_facts_max)
    return invalid_setting(
        "a heartbeat of heartbeat_facts_max is larger than "
        "frame_bytes_max",
        "make frame_bytes_max at least "
            + std::to_string(fact_bytes_max * s.heartbeat_facts_max)
            + ", or lower heartbeat_facts_max");
  if (options.name.size() > 200
      || options.name.find_first_of(" /?#%") != std::string::npos
      || (!options.name.empty() && !boot::valid_text(options.name)))
    return invalid_setting("the name '" + options.name + "' cannot be used",
                           "use letters, digits, dashes and dots, at most 200");
  if (!is_address(options.listen))
    return invalid_setting("'" + options.listen
                               + "' is not an address to listen on",
                           "write host:port, for example 127.0.0.1:7101");
  if (!options.advertise.empty() && !is_address(options.advertise))
    return invalid_setting("'" + options.advertise
                               + "' is not an address to advertise",
                           "write host:port");
  auto& dialled =
      options.advertise.empty() ? options.listen : options.advertise;
  if (dialled.starts_with("0.0.0.0:") || dialled.starts_with("[::]:"))
    return invalid_setting(
        "no other node can dial " + dialled,
        "set advertise to the host:port at which others reach this "
        "node");
  if (!options.http.empty() && !is_address(options.http))
    return invalid_setting("'" + options.http + "' is not an address for HTTP",
                           "write host:port, for example 127.0.0.1:8101");
  auto& others = options.http_advertise;
  if (!others.empty() && options.http.empty())
    return invalid_setting("http.advertise is set without http.listen",
                           "set http.listen: where the node itself listens");
  if (!others.empty()
      && (!is_address(others) || others.starts_with("0.0.0.0:")
          || others.starts_with("[::]:")))
    return invalid_setting("clients cannot reach HTTP at '" + others + "'",
                           "write the host:port by which others reach it");
  for (auto& name : options.http_hosts)
    if (name.find_first_of("/@ ") != name.npos)
      return invalid_setting("'" + name + "' in http.hosts is not a host name",
                             "write names alone, without http:// and paths");
  if (!options.trace_endpoint.empty())
    if (auto url = tracing::read_collector_url(options.trace_endpoint); !url)
      return invalid_setting("trace.endpoint " + url.error(),
                             "write the URL of an OTLP/HTTP receiver, for "
                             "example http://127.0.0.1:4318");
  auto& tls = options.tls;
  auto mode = tls::mode_of(tls); // one of them, by its row
  if (*mode != tls::mode::off
      && (tls.cert.empty() || tls.key.empty() || tls.ca.empty()))
    return invalid_setting("TLS between nodes needs three files, and tls."
                               + std::string{tls.cert.empty()  ? "cert"
                                             : tls.key.empty() ? "key"
                                                               : "ca"}
                               + " is not set",
                           "set tls.cert, tls.key and tls.ca");
  if (options.http_cert.empty() != options.http_key.empty())
    return invalid_setting("only one of http.cert and http.key is set",
                           "set both, or neither");
  if (!options.http_client_ca.empty() && tls.cert.empty()
      && options.http_cert.empty())
    return invalid_setting("http.client_ca is set, but HTTP is not encrypted: "
                           "clients cannot present a certificate",
                           "set tls.cert, tls.key and tls.ca too");
  if (options.reserved && options.labels.empty())
    return invalid_setting("reserved is set without labels: no partition can "
                           "want this node",
                           "set labels, or weight = 0 if it is to take none");
  for (auto& entry : options.join)
    if (!is_others_address(boot::name_in(entry).value_or(entry)))
      return invalid_setting("'" + entry
                                 + "' in the join list is not an address",
                             "write host:port,host:port, or dns+host:port for "
                             "all addresses of a name");
  if (options.expect > 0 && options.join.empty())
    return invalid_setting("expect is set without join",
                           "list the initial members' addresses in join");
  std::set<std::string_view> listed;
  for (auto& entry : options.join)
    if (!boot::name_in(entry))
      listed.insert(trimmed(entry));
  auto founders = listed.size();
  if (options.expect > founders)
    return invalid_setting(
        "expect is " + std::to_string(options.expect) + ", but join lists "
            + std::to_string(founders),
        "list all initial members in join; a dns+ entry does not count, since "
        "it may resolve differently on two nodes");
  if (options.expect > 0 && std::size_t{2} * options.expect <= founders)
    return invalid_setting(
        "expect " + std::to_string(options.expect) + " of "
            + std::to_string(founders)
            + " addresses in join: two groups could form",
        "expect more than half of the list, or make it "
        "shorter; once the cluster exists, leave expect out");
  return {};
}

} // namespace

std::map<std::string, std::string> labels_of(const node_options& options) {
  auto labels = options.labels;
  if (!options.machine.empty())
    labels[machine_label] = options.machine;
  return labels;
}

failure check(const node_options& options) {
  auto why = flaw_of(options);
  if (why)
    why.detail += places_of(options, why.detail + ' ' + why.hint);
  return why;
}

} // namespace troupe
