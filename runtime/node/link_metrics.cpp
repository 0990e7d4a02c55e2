#include <troupe/runtime/node/link_metrics.hpp>

#include <chrono>
#include <cstdint>
#include <limits>
#include <numeric>
#include <utility>

namespace troupe {

link_metrics::link_metrics(metrics::registry& to, const link::transport& links,
                           const link::link_keys& keys) {
  using counts = link::metrics;
  auto add = [&](const char* name, const char* help,
                 std::uint64_t counts::*which,
                 const metrics::labels& with = {}) {
    gauges_.push_back(to.computed(
        name, help,
        [&links, which] { return static_cast<double>(links.metrics().*which); },
        with));
  };
  add("troupe_links", "other nodes that this one has a connection with",
      &counts::connections);
  add("troupe_links_plain", "of these, the ones that are not encrypted",
      &counts::connections_plain);
  add("troupe_link_connections_total", "connections with other nodes so far",
      &counts::connections_opened);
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
    add("troupe_link_bytes_total", "to and from other nodes, without headers",
        x.bytes, with);
    add("troupe_link_frames_total", "frames to and from other nodes", x.frames,
        with);
  }
  add("troupe_link_unacknowledged_bytes",
      "sent to other nodes, which have not taken it yet",
      &counts::unacknowledged_bytes);
  add("troupe_link_resent_total", "pieces sent again after a reconnect",
      &counts::pieces_resent);
  add("troupe_link_overloaded_total",
      "frames that senders could not send: a link had no room",
      &counts::sends_overloaded);
  for (auto& [by, which] : {std::pair{"here", &counts::hellos_refused_here},
                            std::pair{"peer", &counts::hellos_refused_by_peer}})
    add("troupe_link_refused_total", "links that one side did not want", which,
        {{"by", by}});
  gauges_.push_back(to.computed("troupe_link_malformed_total",
                                "connections that made no sense", [&links] {
                                  auto all = links.metrics().malformed;
                                  return static_cast<double>(
                                      std::accumulate(all.begin(), all.end(),
                                                      std::uint64_t{0}));
                                }));
  gauges_.push_back(
      to.computed("troupe_link_damaged_total",
                  "of these, the ones with a wrong checksum", [&links] {
                    constexpr auto sum =
                        static_cast<std::size_t>(link::malformed_reason::sum);
                    return static_cast<double>(links.metrics().malformed[sum]);
                  }));
  gauges_.push_back(
      to.computed("troupe_certificate_expires_seconds",
                  "until the node's certificate ends; none: infinite",
                  [&keys] {
                    auto end = keys.ends();
                    if (!end)
                      return std::numeric_limits<double>::infinity();
                    std::chrono::duration<double> left = *end - tls::date_now();
                    return left.count();
                  },
                  {{"use", "links"}}));
}

} // namespace troupe
