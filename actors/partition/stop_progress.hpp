#pragma once

#include <cstdint>

namespace troupe {

/// How far one stop of a partition has come. Nothing of it counts for the next
/// one, which follows a move that was rolled back.
struct stop_progress {
  // Turns of its mailbox.
  std::uint8_t turns = 0;      // that others have had since it is to stop
  std::uint8_t last_turns = 0; // and since it begins nothing of routers
  bool gives_turn = false;     // the last of them is not over
  bool drops = false;          // what came by no router, and has said so

  // Looks at the plain messages that promises or other actors have.
  std::int32_t lent = -1;      // at the last one
  std::uint8_t same_looks = 0; // at which that has not changed
  bool looks_soon = false;
  bool owes_look = false; // when the answers are there

  // `before_stop`.
  bool in_hook = false;
  bool hook_done = false;
  bool hook_awaits = false; // answers to what it has asked

  bool overdue = false;    // it waits for no answer any more
  bool saved_anew = false; // for a damaged disk
};

} // namespace troupe
