#include <troupe/runtime/node/telemetry/link_metrics.hpp>

#include <chrono>
#include <cstdint>
#include <limits>
#include <numeric>
#include <utility>

namespace troupe {

link_metrics::link_metrics(metrics::registry& to, const link::transport& links,
                           const link::link_keys& keys)
    : registry_(to) {
  using counts = link::metrics;
  auto add = [&](const char* name, const char* help,
                 std::uint64_t counts::*which,
                 const metrics::labels& with = {}) {
    gauges_.push_back(to.computed(
        name, help,
        [&links, which] { return static_cast<double>(links.metrics().*which); },
        with));
  };
  add("troupe_links", "Open connections to other nodes.", &counts::connections);
  add("troupe_links_plain", "Unencrypted connections to other nodes.",
      &counts::connections_plain);
  add("troupe_link_connections_total",
      "Connections established with other nodes.", &counts::connections_opened);
  struct {
    const char* way;
    const char* lane;
    std::uint64_t counts::*bytes;
    std::uint64_t counts::*frames;
  } lanes[] = {
      {"out", "messages", &counts::data_bytes_out, &counts::data_frames_out},
      {"in", "messages", &counts::data_bytes_in, &counts::data_frames_in},
      {"out", "control", &counts::control_bytes_out,
       &counts::control_frames_out},
      {"in", "control", &counts::control_bytes_in, &counts::control_frames_in},
  };
  for (auto& x : lanes) {
    metrics::labels with{{"lane", x.lane}, {"way", x.way}};
    add("troupe_link_bytes_total",
        "Bytes exchanged with other nodes, excluding headers.", x.bytes, with);
    add("troupe_link_frames_total", "Frames exchanged with other nodes.",
        x.frames, with);
  }
  add("troupe_link_unacknowledged_bytes",
      "Bytes sent to other nodes and not yet acknowledged.",
      &counts::unacknowledged_bytes);
  add("troupe_link_resent_total", "Frame fragments resent after a reconnect.",
      &counts::pieces_resent);
  add("troupe_link_overloaded_total",
      "Frames rejected because a link's send buffer was full.",
      &counts::sends_overloaded);
  add("troupe_link_relayed_bytes_total",
      "Bytes passed on for the detours of other nodes.",
      &counts::relayed_bytes);
  add("troupe_link_relay_overflows_total",
      "Frames of detours dropped at a full queue; their links reconnect.",
      &counts::relay_overflows);
  for (auto& [by, which] : {std::pair{"here", &counts::hellos_refused_here},
                            std::pair{"peer", &counts::hellos_refused_by_peer}})
    add("troupe_link_refused_total", "Link handshakes that were rejected.",
        which, {{"by", by}});
  gauges_.push_back(to.computed(
      "troupe_link_malformed_total",
      "Connections closed for malformed data, including bad checksums.",
      [&links] {
        auto all = links.metrics().malformed;
        return static_cast<double>(
            std::accumulate(all.begin(), all.end(), std::uint64_t{0}));
      }));
  gauges_.push_back(
      to.computed("troupe_link_damaged_total",
                  "Connections closed for a bad checksum.", [&links] {
                    constexpr auto sum =
                        static_cast<std::size_t>(link::malformed_reason::sum);
                    return static_cast<double>(links.metrics().malformed[sum]);
                  }));
  gauges_.push_back(to.computed(
      "troupe_certificate_expires_seconds",
      "Time until the node's certificate expires; +Inf without a certificate.",
      [&keys] {
        auto end = keys.ends();
        if (!end)
          return std::numeric_limits<double>::infinity();
        std::chrono::duration<double> left = *end - tls::date_now();
        return left.count();
      },
      {{"use", "links"}}));
}

void link_metrics::set_detour(node_id id, const std::string& peer,
                              const std::string& via) {
  detours_[id] = registry_.computed(
      "troupe_link_detour",
      "1 while this node reaches the peer only through another node.",
      [] { return 1.0; }, {{"peer", peer}, {"via", via}});
}

} // namespace troupe
