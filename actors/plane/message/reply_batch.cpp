#include <troupe/actors/plane/message/reply_batch.hpp>

#include <utility>

#include <caf/abstract_actor.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

// A larger reply is copied only once.
static constexpr std::size_t batched_bytes_max = 4096;

void reply_batch::writer::begin(const caf::strong_actor_ptr& to) {
  if (to == to_) {
    records_ += std::exchange(uncopied_, {});
    return;
  }
  flush();
  to_ = to;
  records_.reserve(frame_bytes_);
}

bool reply_batch::writer::add(const caf::strong_actor_ptr& to,
                              caf::message_id request,
                              std::string_view payload) {
  auto id = request.request_id().integer_value();
  if (!is_ticket(id) || payload.size() > batched_bytes_max)
    return false;
  begin(to);
  records_ += head_of(answer_record{.request = id, .payload = payload});
  records_ += payload;
  return true;
}

TROUPE_IN_PLACE bool reply_batch::writer::add(const caf::strong_actor_ptr& to,
                                              std::string_view record) {
  if (record.size() > batched_bytes_max)
    return false;
  if (to != to_ || uncopied_.data() + uncopied_.size() != record.data()) {
    begin(to);
    uncopied_ = record.substr(0, 0);
  }
  uncopied_ = {uncopied_.data(), uncopied_.size() + record.size()};
  return true;
}

void reply_batch::writer::flush() {
  auto to = std::exchange(to_, nullptr);
  if (!to)
    return;
  reply_batch batch;
  batch.records_.swap(records_ += std::exchange(uncopied_, {}));
  to->enqueue(caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                        std::move(batch)),
              home_context(*to, context));
}

} // namespace troupe
