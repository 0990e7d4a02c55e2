#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/arena.h>

#include <troupe/cluster/client/region_view.hpp>
#include <troupe/cluster/protocol/protocol.hpp>

namespace troupe::clients {

/// A request that awaits its response.
struct open_request {
  enum class kind { describe, batch, single, watch }; // or subscription

  kind is{};
  std::string_view region{};
  std::uint64_t subject = 0; // the id of the batch, call or watch
  bool is_repeatable = true; // after an unknown outcome
};

/// A request that will get no response.
struct lost_request {
  open_request request;
  errc code; // `stopping` if it has had no effect, else `outcome_unknown`
  std::string text;
};

using lost_requests = std::vector<lost_request>;

/// Whether the client connects to this advertised address of an owner.
using dial_filter = std::function<bool(const std::string&)>;

/// A client's connections: one to a seed, which is an address that the user has
/// given, and one to each owner that is needed and reachable.
///
/// Threads: none of its own.
class link_table {
public:
  link_table(std::string client_id, std::vector<std::string> seeds,
             dial_filter may_dial, ports& out);

  // -- sending ----------------------------------------------------------------

  /// The link to the owner, or else the best other one; 0: there is none.
  /// Dials the nodes that would be better.
  link_id choose(time now, const region_view& region, std::uint64_t owner);
  bool is_usable(link_id id) const;
  /// Adds a request to the link's next frame. The caller fills in its kind.
  v1::Request& add_request(link_id id, open_request request);
  void resume_watch(link_id id, std::uint64_t request);
  void cancel_watch(link_id id, std::uint64_t request);
  /// Sends all frames, and dials a seed if that is due.
  void flush(time now);
  /// Sends `closing` to the nodes that know this client.
  void announce_close();

  // -- receiving --------------------------------------------------------------

  /// A slow download is no silence.
  void heard(time now, link_id id);
  /// Reads all but the responses. False if the frame must be ignored.
  bool received(time now, link_id id, const v1::NodeFrame& frame,
                lost_requests& lost);
  /// A watch stays open after a state or items.
  std::optional<open_request> take_request(link_id id,
                                           const v1::Response& response);
  /// The link has ended, or must end.
  void drop(time now, link_id id, const failure& why, lost_requests& lost);
  /// Drops the links that have been silent for too long.
  void tick(time now, lost_requests& lost);

  /// By the clock of the node that was heard last.
  wall_time node_time(time now) const {
    return wall_time{std::chrono::floor<std::chrono::milliseconds>(now)
                     + clock_offset_};
  }
  std::uint64_t newest_map_version() const { return newest_map_version_; }
  /// Rises if the seeds lead to another cluster than before.
  unsigned cluster_changes() const { return cluster_changes_; }
  bool is_seed(link_id id) const { return id == seed_link_; }
  /// The reason why there is no link.
  const std::string& last_error() const { return last_error_; }
  /// Once after each attempt: no link is usable, and retries will not help.
  failure take_refusal();
  /// Once after a seed has named another caller than the one before.
  bool take_caller_change() {
    return std::exchange(has_caller_changed_, false);
  }

private:
  enum class stage { dialing, open, leaving };

  struct link {
    std::string address;
    std::uint64_t node = 0; // of a seed: 0 until its welcome
    stage now = stage::dialing;
    time dialed_at{};
    time heard_at{};
    time patience{};         // from its welcome; 0: none
    time idle_at{};          // the last time that no response was due
    std::size_t watches = 0; // among the open requests
    bool has_sent_id = false;
    std::map<std::uint64_t, open_request> open{};
    std::vector<std::uint64_t> resume{};
    std::vector<std::uint64_t> cancel{};
    v1::ClientFrame* frame = nullptr; // in `arena_`
    std::size_t frame_bytes = 0;      // without its last request
  };
  struct attempts {
    unsigned failures = 0;
    time next_at{};
  };

  link_id link_to(std::uint64_t node) const;
  link_id dial(time now, const std::string& address, std::uint64_t node);
  void dial_host(time now, const region_view& region, std::uint64_t node);
  v1::ClientFrame& frame_of(link& to);
  void send_frame(link_id id, link& to);
  bool welcome(time now, link_id id, const v1::Welcome& hello,
               lost_requests& lost);
  bool is_overdue(time now, const link& one) const;
  void leave_silent(time now, link_id id, lost_requests& lost);
  void retire(time now, link_id id, const failure& why);

  const std::string client_id_;
  const std::vector<std::string> seeds_;
  const dial_filter may_dial_;
  ports& out_;
  google::protobuf::Arena arena_;
  std::map<link_id, link> links_;
  std::map<std::uint64_t, link_id> by_node_; // dialing or open
  std::map<std::uint64_t, attempts> host_attempts_;
  link_id seed_link_ = 0; // dialing or open
  attempts seed_attempts_;
  time ticked_at_{};
  attempts departures_; // from silent nodes; `next_at` ends the series
  std::size_t next_seed_ = 0;
  link_id last_link_ = 0;
  std::uint64_t last_request_ = 0;
  std::string cluster_id_;
  std::optional<std::string> caller_;
  bool has_caller_changed_ = false;
  unsigned cluster_changes_ = 0;
  std::chrono::milliseconds clock_offset_{};
  std::uint64_t newest_map_version_ = 0;
  std::string last_error_ = "no node has answered yet";
  failure refusal_;
};

} // namespace troupe::clients
