#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "map_log.hpp"
#include "member.hpp"

namespace troupe::model {

/// What a node is given.
enum class input : std::uint8_t {
  learn,  // a row of the map
  open,   // the same
  from_a, // a frame
  from_b,
  from_c,
  connected, // a node
  ended,     // the same
  offered,   // the same
  disk_done,
  record, // a letter
  save,
  clean,
  rest,
  restart, // how many rows its disk has lost
};

/// All nodes, frames and links that were ever seen, each once, by number: equal
/// things have equal numbers. What a node does to an input is computed once.
class catalogue {
public:
  using member_ref = std::uint32_t;
  using frame_ref = std::uint32_t;
  using link_ref = std::uint32_t; // frames on their way; 0: none

  struct turn {
    member_ref next = 0;
    std::vector<std::pair<std::uint8_t, frame_ref>> sent; // to, what
    std::vector<note> notes;
  };

  /// `logs` outlives it.
  explicit catalogue(const map_log& logs) : logs_(logs) {
    links_.push_back({});
  }

  member_ref keep(member&& m);
  const member& at(member_ref who) const { return members_[who]; }
  const frame& at_frame(frame_ref f) const { return frames_[f]; }

  link_ref push(link_ref to, frame_ref last);
  frame_ref front(link_ref of) const { return links_[of].front; }
  link_ref rest(link_ref of) const { return links_[of].rest; }

  const turn& take(member_ref who, input what, std::uint32_t with = 0);

private:
  struct link {
    frame_ref front = 0;
    link_ref rest = 0;
  };

  frame_ref keep(const frame& f);
  turn make(member m, input what, std::uint32_t with);

  const map_log& logs_;
  std::deque<member> members_;
  std::unordered_map<digest, member_ref, digest_hash> member_numbers_;
  std::deque<frame> frames_;
  std::unordered_map<digest, frame_ref, digest_hash> frame_numbers_;
  std::vector<link> links_;
  std::unordered_map<std::uint64_t, link_ref> link_numbers_; // by push
  std::deque<turn> turns_;
  std::unordered_map<std::uint64_t, const turn*> turn_numbers_;
};

} // namespace troupe::model
