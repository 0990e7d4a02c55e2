#include <troupe/runtime/http/gateway/client_outbox.hpp>

#include <utility>

namespace troupe::http {

// One response may exceed this if no other is waiting.
static constexpr std::size_t waiting_bytes_max = 8u << 20;

void client_outbox::add(const v1::NodeFrame& frame) {
  auto& response = frame.responses(0);
  auto size = frame.ByteSizeLong();
  if (size > protocol::node_frame_bytes_max - 2 * protocol::frame_bytes_full)
    return add_error(response.id(), errc::outcome_unknown,
                     "the reply is too large for a client");
  memory_lease memory{account_};
  if (bytes() >= waiting_bytes_max || !memory.grow(size))
    return add_error(response.id(), errc::outcome_unknown,
                     "the reply was dropped, because the client reads too "
                     "slowly or the node's buffers are full");
  std::string encoded(size, '\0');
  std::ignore = frame.SerializeWithCachedSizesToArray(
      reinterpret_cast<std::uint8_t*>(encoded.data()));
  push({response.id(), !response.has_state() && !response.has_items(),
        std::move(encoded), std::move(memory)});
}

// An error needs no account: its request's memory is still held.
void client_outbox::add_error(std::uint64_t id, errc code,
                              std::string_view text) {
  v1::NodeFrame frame;
  auto& response = *frame.add_responses();
  response.set_id(id);
  protocol::write_error(code, text, *response.mutable_error());
  push({id, true, frame.SerializeAsString(), memory_lease{account_}});
}

void client_outbox::push(item next) {
  std::lock_guard guard{mutex_};
  if (!wake_)
    return;
  bytes_ += next.bytes.size();
  items_.push_back(std::move(next));
  if (items_.size() == 1)
    wake_();
}

// The concatenation of encoded messages is the encoding of their merger.
auto client_outbox::take() -> taken {
  taken out;
  std::lock_guard guard{mutex_};
  std::vector<item> rest;
  for (auto& one : items_) {
    if (out.frame.size() >= protocol::frame_bytes_full) {
      rest.push_back(std::move(one));
      continue;
    }
    out.frame += one.bytes;
    out.memory.push_back(std::move(one.memory));
    if (one.is_last)
      out.ended.push_back(one.id);
  }
  items_ = std::move(rest);
  bytes_ -= out.frame.size();
  return out;
}

std::size_t client_outbox::bytes() {
  std::lock_guard guard{mutex_};
  return bytes_;
}

void client_outbox::close() {
  std::lock_guard guard{mutex_};
  wake_ = nullptr;
  items_.clear();
  bytes_ = 0;
}

} // namespace troupe::http
