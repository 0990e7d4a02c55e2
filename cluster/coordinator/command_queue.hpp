#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// Who asked for a command: where its reply goes.
struct command_origin {
  node_id node;
  std::uint64_t id = 0;
};

/// One entry to propose, and whom to tell when it is applied: an origin per
/// command, id 0 for commands of the leader's own.
struct proposal {
  proto::MapEntry entry;
  std::vector<command_origin> origins;
};

struct command_answer {
  command_origin to;
  proto::CommandReply reply;
};

struct queued_command {
  command_origin from;
  proto::MapCommand command;
  std::optional<boot_time> since = {}; // of a move that waits for a replica
  region_id of = {};                   // as in CommandRequest
  std::size_t bytes = 0;               // computed when its turn comes

  /// Its asker has the answer, and the move still waits for a replica.
  bool is_accepted_move() const { return since && from.id == 0; }
};

/// The commands that wait for an entry, and the replies that wait to be sent.
struct command_queue {
  std::vector<queued_command> waiting;
  std::vector<command_answer> answers;

  void answer(command_origin to, errc code, std::string detail,
              std::string hint) {
    if (to.id == 0)
      return;
    auto& reply = answers.emplace_back(command_answer{to, {}}).reply;
    reply.set_id(to.id);
    reply.set_code(static_cast<std::uint32_t>(code));
    reply.set_detail(std::move(detail));
    reply.set_hint(std::move(hint));
  }
};

} // namespace troupe
