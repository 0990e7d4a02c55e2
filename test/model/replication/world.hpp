#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>
#include <vector>

#include <test/model/digest.hpp>
#include <troupe/cluster/link/function_ref.hpp>

#include "catalogue.hpp"
#include "map_log.hpp"

namespace troupe::model {

/// What may happen, each as often as said, at any time.
struct scenario {
  std::string name;
  std::uint8_t replicas = 3; // at the beginning
  std::uint8_t events = 0;
  std::uint8_t losses = 0;   // the owner is taken for lost, and goes on
  std::uint8_t crashes = 0;  // a node is killed and started again
  std::uint8_t cuts = 0;     // a session ends, and the next one begins
  std::uint8_t drops = 0;    // an owner waits for a keeper no longer
  bool learners = false;     // the leader names some
  std::uint8_t saves = 0;    // an actor's state replaces its events
  std::uint8_t cleans = 0;   // a node writes a state of what is kept
  std::uint8_t rests = 0;    // a partition rests for a second
  std::uint8_t moves = 0;    // to a keeper, whatever the owner does
  std::uint8_t wanted = 3;   // with so many others a dropped copy is deleted
  std::uint8_t offers = 0;   // a node says that its copy is spare, true or not
  std::uint8_t restored = 0; // nodes that crash to a disk without some events
  /// A start ends if a keeper has more. Else it cuts that off, as after two
  /// that have failed; there are a tenth of the states then.
  bool gives_way = true;
};

/// Three nodes, their links, and the log of the map: every order of steps. A
/// step that is not taken is a late message, a slow disk, a cut, or a dead
/// node. There is no lease: who was replaced goes on until it hears of it.
///
/// A state is a handful of numbers, of things in a catalogue and of logs.
class world {
public:
  struct state {
    log_ref log = 0;
    std::array<log_ref, node_count> applied{};
    std::array<catalogue::member_ref, node_count> members{};
    std::array<std::array<catalogue::link_ref, node_count>, node_count> links{};
    std::uint32_t wish = 0; // on its way to the leader; 0: none
    std::uint32_t seen = 0; // by clients: all that an answer rested on
    std::uint8_t cut = 0;   // pairs of nodes without a session
    std::uint8_t events = 0;
    std::uint8_t losses = 0;
    std::uint8_t crashes = 0;
    std::uint8_t cuts = 0;
    std::uint8_t drops = 0;
    std::uint8_t saves = 0;
    std::uint8_t cleans = 0;
    std::uint8_t rests = 0;
    std::uint8_t moves = 0;
    std::uint8_t offers = 0;
    std::uint8_t restored = 0; // nodes, a bit for each
  };

  explicit world(scenario what);

  state initial() const { return initial_; }
  digest digest_of(const state& s) const;
  template <class F>
  bool steps(const state& s, F f) {
    return visit(s, [&](const state& next, const std::string& broken,
                        const label_ref& label) { f(next, broken, label); });
  }
  std::string unsettled(const state& s) const;

private:
  using label_ref = link::function_ref<std::string()>;
  using sink = link::function_ref<void(const state&, const std::string&,
                                       const label_ref&)>;
  class stepper;

  /// True: nothing more has to happen.
  bool visit(const state& s, sink to);
  void visit_map(const state& s, stepper& to);
  void visit_moves(const state& s, stepper& to);
  void visit_keepers(const state& s, stepper& to);
  void visit_wishes(const state& s, std::size_t i, stepper& to);
  void visit_node(const state& s, std::size_t i, stepper& to);
  void visit_faults(const state& s, std::size_t i, stepper& to);

  const member& node(const state& s, std::size_t i) const {
    return known_.at(s.members[i]);
  }
  bool add(state& s, const proto::MapEntry& what);
  void skip(state& s);
  void act(state& s, std::size_t i, input what, std::uint32_t with,
           std::string& broken);
  void cut(state& s, std::size_t i, std::size_t j, std::string& broken);
  std::string write(state& s, node_id by, const note& x);
  std::string check(const state& s);
  std::uint32_t text(const std::string& x);

  scenario scenario_;
  map_log logs_;
  catalogue known_{logs_};
  std::deque<std::string> texts_;
  std::unordered_map<std::string, std::uint32_t> text_numbers_;
  std::vector<proto::MapEntry> wishes_{1};
  std::unordered_map<std::string, std::uint32_t> wish_numbers_;
  std::vector<std::uint32_t> on_disk_; // texts, by member; 0: not looked at
  state initial_;
};

} // namespace troupe::model
