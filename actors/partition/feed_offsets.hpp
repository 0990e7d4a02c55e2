#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>

#include <troupe/actors/plane/message/stream_place.hpp>

namespace troupe {

class ledger;
namespace proto {
class StreamPlace;
}

/// A partition's progress in external streams: the offset of the last processed
/// message of each.
///
/// In:         a stream's messages, one at a time and in order, possibly
///             repeated; their responses.
/// Invariants: [INV-FEED-2..3], [INV-FEED-11] in cluster/README.md.
/// Threads:    messages begin on the partition's thread; any thread may
///             respond.
class feed_offsets {
public:
  enum class verdict {
    begin,
    done,       // already processed, with all its effects
    open,       // this or a later message awaits its response
    early,      // its predecessor is not done
    state_lost, // the state and its offsets are lost
    throttled,  // backpressure from a sink
    stale,      // it belongs to an earlier offset series
  };
  /// Decides whether the message, sent by request `by` and `mid`, may run.
  verdict begin(const stream_place& what, const caf::actor_control_block* by,
                caf::message_id mid, ledger& owed);
  /// Records the response. After an error the message may be redelivered.
  void answered(const caf::actor_control_block* by, caf::message_id mid,
                bool with_error);
  /// Marks all messages through `upto` as done, whatever their responses.
  /// `lost`: the resulting state is gone. Returns the offset to persist.
  stream_place done(const stream_place& upto, bool lost = false);

  /// In a region that splits, a reader must agree with the partition about its
  /// keys. Otherwise the position would pass messages of the other half.
  void set_modulus(std::uint32_t modulus) { modulus_ = modulus; }

  /// No message begins while the returned token is held.
  std::shared_ptr<void> brake();

  /// The request carries a stream message and awaits its response.
  bool is_open(const caf::actor_control_block* by, caf::message_id mid) const;
  bool is_done(const stream_place& what);
  std::vector<stream_place> all() const;

private:
  struct stream {
    stream_place done;
    bool lost = false;       // the resulting state is gone
    std::uint64_t begun = 0; // offset of the message in progress; 0: none
    const caf::actor_control_block* by = nullptr; // compared only
    caf::message_id mid{};
  };
  stream& find(const std::string& name);
  bool remembers(const std::string& name) const;

  mutable std::mutex mutex_;
  std::vector<stream> all_; // few: each has a reader of its own
  std::weak_ptr<void> brake_;
  std::uint32_t modulus_ = 0; // used only by the actor
};

void write(const stream_place& from, proto::StreamPlace& to);
stream_place read(const proto::StreamPlace& from);

/// The state that a non-durable partition hands to its next owner: the
/// unchanged result of `on_save`, followed by the offsets, the topic table and
/// `partition_runtime::save_extras`, if there are any.
struct saved_with_offsets {
  std::optional<std::string_view> saved; // none: there was no `on_save`
  std::vector<stream_place> offsets;
  std::string topics{};
  std::string extras{};
};
std::string append_offsets(std::optional<std::string> saved,
                           const std::vector<stream_place>& offsets,
                           std::string topics = {}, std::string extras = {});
/// The result points into `bytes`. Without a trailer, all of it is `saved`.
saved_with_offsets split_offsets(std::string_view bytes);

} // namespace troupe
