#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <caf/actor_control_block.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/message_id.hpp>

#include <troupe/actors/plane/message/frame_records.hpp>

namespace troupe {

/// One message with the encoded replies that a frame has for an event loop.
class reply_batch {
public:
  /// The highest bit of a request ID whose sender reads such messages.
  static constexpr std::uint64_t mark = std::uint64_t{1} << 58;
  static bool is_ticket(std::uint64_t id) { return id / mark == 1; }

  /// Calls `f(request ID, payload)` for each reply.
  void each(auto f) const {
    answer_record one;
    for (std::string_view rest = records_; take_record(rest, one);)
      f(one.request, one.payload);
  }

  /// Sends its last batch when it is destroyed.
  class writer {
  public:
    writer(std::size_t frame_bytes, caf::execution_unit* context)
        : context(context), frame_bytes_(frame_bytes) {}
    ~writer() { flush(); }

    /// False: this reply needs a message of its own, after a `flush`.
    bool add(const caf::strong_actor_ptr& to, caf::message_id request,
             std::string_view payload);
    /// The same for a record of the frame whose number is a ticket.
    bool add(const caf::strong_actor_ptr& to, std::string_view record);
    void flush();

    caf::execution_unit* const context;

  private:
    void begin(const caf::strong_actor_ptr& to);

    std::size_t frame_bytes_;
    caf::strong_actor_ptr to_;
    std::string records_;
    std::string_view uncopied_; // the records that follow those
  };

private:
  std::string records_;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::reply_batch)
