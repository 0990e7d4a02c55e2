#pragma once

#include <cstdint>

namespace troupe {

/// What a frame between two nodes holds. Numbers are never reused.
enum class frame_kind : std::uint8_t {
  // Control lane: may be lost, is sent again; but see `is_said_once`.
  raft = 1,           // proto::RaftMessage
  heartbeat = 2,      // proto::Heartbeat
  echo = 3,           // proto::Echo
  command = 4,        // proto::CommandRequest
  command_reply = 5,  // proto::CommandReply
  snapshot_chunk = 6, // proto::SnapshotChunk
  snapshot_taken = 7, // proto::SnapshotTaken
  inquiry = 8,        // proto::Inquiry
  findings = 9,       // proto::Findings
  link_check = 10,    // proto::LinkCheck
  clock = 11,         // proto::PeerClock

  // Data lane: once, and in order as `order_of` says.
  message = 16,     // proto::Message
  answer = 17,      // proto::Answer
  give_back = 18,   // proto::GiveBack
  fence = 19,       // proto::Fences
  fenced = 20,      // proto::Fences, answered
  state = 21,       // proto::State
  state_taken = 22, // proto::StateTaken
  processed = 23,   // proto::Processed
  state_piece = 24, // proto::State, not all of it
  rows = 25,        // u64 number of the shipment, then rows (replication::row)
  kept = 26,        // proto::Kept
  plea = 27,        // proto::KeptPlea
  gift = 28,        // proto::KeptGift
  storage_request = 29, // proto::StorageRequest
  storage_reply = 30,   // proto::StorageReply
  monitor = 31,         // proto::Monitor
  down = 32,            // proto::Monitor, then the reason as a payload
  messages = 33,        // message_record after message_record
  answers = 34,         // answer_record after answer_record
};

constexpr bool is_control(frame_kind kind) {
  return static_cast<std::uint8_t>(kind) < 16;
}

/// Two frames of such a kind mean the same as one with both payloads.
constexpr bool has_records(frame_kind kind) {
  return kind == frame_kind::messages || kind == frame_kind::answers;
}

/// Of the data lane, but for the coordinator.
constexpr bool is_of_state(frame_kind kind) {
  return kind == frame_kind::state || kind == frame_kind::state_piece
         || kind == frame_kind::state_taken;
}

/// Whether the frame belongs to replication, which uses the data lane.
constexpr bool is_of_events(frame_kind kind) {
  return kind >= frame_kind::rows && kind <= frame_kind::gift;
}

/// For the coordinator, but said once only: whoever asked would wait in vain if
/// it was lost with a connection.
constexpr bool is_said_once(frame_kind kind) {
  return kind == frame_kind::command || kind == frame_kind::command_reply;
}

} // namespace troupe
