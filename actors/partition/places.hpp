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

#include <troupe/actors/plane/stream_place.hpp>

namespace troupe {

class ledger;
namespace proto {
class StreamPlace;
}

/// How far a partition is with the streams that bring it messages: of each one
/// the last message that it did.
///
/// In:         messages of a stream, one at a time and in order, some of them
///             repeated; what they are answered.
/// Invariants: [INV-FEED-2..3], [INV-FEED-11] in cluster/README.md.
/// Threads:    messages begin in the partition's own; answers come from any.
class places {
public:
  enum class verdict {
    begin,
    done,   // it was, with all that it did
    open,   // it, or a later one, has begun and is not answered
    early,  // the one before it is not done
    forgot, // the state that it had with the places is lost
    braked, // an outlet is crowded with what earlier ones have caused
    stale,  // the stream's numbers have begun anew since
  };
  /// A message comes, by this request.
  verdict begin(const stream_place& what, const caf::actor_control_block* by,
                caf::message_id mid, ledger& owed);
  /// The request is answered. After an error the message may come again.
  void answered(const caf::actor_control_block* by, caf::message_id mid,
                bool with_error);
  /// All up to there is done, whatever it is answered. `lost`: the state that
  /// came of it is not there any more. Returns what is to be kept.
  stream_place done(const stream_place& upto, bool lost = false);

  /// In a region that splits, a reader must agree with the partition about its
  /// keys. Otherwise the position would pass messages of the other half.
  void set_modulus(std::uint32_t modulus) { modulus_ = modulus; }

  /// No message begins as long as somebody has this.
  std::shared_ptr<void> brake();

  /// The request has brought a message, and is not answered.
  bool is_open(const caf::actor_control_block* by, caf::message_id mid) const;
  bool is_done(const stream_place& what);
  std::vector<stream_place> all() const;

private:
  struct stream {
    stream_place done;
    bool lost = false;       // what came of it
    std::uint64_t begun = 0; // by whom, when it was not done yet; 0: none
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

/// What a partition that is not durable hands to the next owner: what `on_save`
/// returned, as it is, and behind it the places, if there are any.
struct saved_with_places {
  std::optional<std::string_view> saved; // none: there was no `on_save`
  std::vector<stream_place> places;
};
std::string put_places(std::optional<std::string> saved,
                       const std::vector<stream_place>& places);
/// Of bytes that live on. Without places it is all saved.
saved_with_places take_places(std::string_view bytes);

} // namespace troupe
