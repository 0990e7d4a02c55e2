#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include <troupe/actors/member/member.hpp>
#include <troupe/cluster/bootstrap/bootstrap.hpp>
#include <troupe/cluster/bootstrap/member_answer.hpp>
#include <troupe/runtime/link/asio_transport.hpp>
#include <troupe/runtime/node/membership/map_mirror.hpp>
#include <troupe/runtime/node/membership/own_identity.hpp>
#include <troupe/runtime/node_options.hpp>

namespace troupe {

/// How a node comes into its cluster: as a founder, as a newcomer, or back
/// again; what it hears of others until it is up; and what it answers to those
/// that come.
///
/// Threads: `answer`, `waits_for` and `way_out`: any; `seek_members`: one,
///          after `is_up`; the others: `start`'s.
class cluster_entry {
public:
  struct parts {
    const node_options& options;
    const std::string& address; // of this node
    own_identity& self;
    const disk::directory_lock& directory;
    link::asio_transport& links;
    member& actors;
    const map_mirror& map;
    const std::atomic<int>& stop_asked; // negative: not yet
    /// Called now and then while `enter` waits.
    std::function<void()> meanwhile;
    /// Ends a process that still starts.
    std::function<void(const failure&)> give_up;
    /// The same, and its directory is not started again.
    std::function<void(const failure&)> is_copy;
    /// Ends one that has started.
    std::function<void(const failure&)> stop;
  };

  explicit cluster_entry(parts node) : node_(std::move(node)) {}

  /// Once. From then on the node has its id.
  failure enter();
  /// If that made it a member just now.
  const std::optional<boot::admitted>& admitted() const { return admitted_; }

  /// Asks others again while the node waits to be up: some may have started
  /// since. A failure: by what they said before, it never will be.
  failure ask_neighbours(boot_time waited);
  void is_up();
  /// While it hears no majority: the others may all have new addresses.
  void seek_members(boot_time now);

  /// A member answers by the map, and passes on who asks to join.
  using introduction_reply = link::transport_handler::introduction_reply;
  void answer(std::string request, introduction_reply reply);

  /// To enter its cluster; empty: nothing any more.
  boot::progress waits_for() const;
  /// What to do where no majority of the voters is heard.
  std::string way_out(const std::string& directory = "DIR") const;

private:
  boot::introduction introduction() const;
  failure perform(const boot::effects& effects, bool& done);
  template <class Event>
  void happened(const Event& event);
  void ask(const boot::address& to, const boot::address& name,
           const std::string& request);
  std::string found_by(const std::string& address);
  void look_up(const boot::address& name);
  using introduced = std::function<void(
      const std::string& from, link::transport::introduction_result result)>;
  void ask_each(const std::string& entry, const std::string& request,
                const introduced& done);
  void introduce(const std::string& to, const std::string& name,
                 const std::string& request, const introduced& done);
  using answered =
      std::function<void(const std::string& from, const boot::reply&)>;
  void ask_join_list(const answered& done);
  void on_neighbour(const std::string& from, const boot::reply& said);
  void on_member(coordinator_actor& c, const std::string& from,
                 const boot::member_introduction& member);
  void warn_of_strangers();
  void end_if_outgrown(const node_core& core);
  boot::member_view view(const node_core& core) const;
  void answer_join(coordinator_actor& self, const boot::join_request& request,
                   introduction_reply reply);

  const parts node_;
  std::optional<boot::admitted> admitted_;
  int unknown_rounds_ = 0; // of which nobody said otherwise
  bool warned_ = false;    // of strangers
  std::size_t turn_ = 0;   // of those that a name stands for
  boot_time next_search_{0};

  std::mutex found_mutex_;
  std::map<std::string, std::string> found_; // names, by address; guarded by it

  mutable std::mutex mutex_; // guards what follows
  std::condition_variable changed_;
  std::optional<boot::bootstrap> boot_;
  boot::effects effects_; // not performed yet
  boot::progress waits_for_;
  // What is heard of others while it waits to be up.
  std::set<std::string> strangers_;        // of other clusters
  std::map<std::string, std::string> led_; // who see a leader: names, by uuid
  bool is_new_ = false;                    // it was admitted by this start
  bool friends_ = false;                   // there were others of its own
  bool outlived_ = false;                  // its cluster began anew without it
  bool known_ = false;   // to one that sees a leader, in this round
  bool unknown_ = false; // the same, but it is no member there
};

} // namespace troupe
