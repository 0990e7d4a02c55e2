#include <troupe/actors/partition/event_batch.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/map/unknown_field.hpp>
#include <troupe/cluster/varint.hpp>

namespace troupe::replication {

namespace {

// These three follow protobuf's encoding of a length-delimited field.
std::size_t field_bytes(std::size_t size) {
  return 1 + varint_bytes(size) + size;
}

void put_field_head(int number, std::size_t size, std::uint8_t*& to) {
  *to++ = static_cast<std::uint8_t>(number << 3 | 2);
  to += put_varint(size, to);
}

void put_field(int number, std::string_view text, std::uint8_t*& to) {
  put_field_head(number, text.size(), to);
  to += text.copy(reinterpret_cast<char*>(to), text.size());
}

/// Appends a field, and returns the place for its content.
std::uint8_t* add_field(int number, std::size_t size, std::string& to) {
  auto begin = to.size();
  to.resize(begin + field_bytes(size));
  auto* at = reinterpret_cast<std::uint8_t*>(to.data() + begin);
  put_field_head(number, size, at);
  return at;
}

// An entry must fit into a frame.
void check_size(std::size_t bytes) {
  if (bytes > events_bytes_max)
    throw refusal_thrown{errc::message_too_large,
                         "the events of one message, with an answer that is "
                         "kept, may have "
                             + std::to_string(events_bytes_max >> 20)
                             + " MiB at most: record them with several"};
}

} // namespace

// -- encoding -----------------------------------------------------------------

void event_batch::add(const std::string& key, const message& event) {
  const auto& type = event.GetDescriptor()->full_name();
  auto size = event.ByteSizeLong();
  auto before = bytes_.size();
  check_size(this->size() + key.size() + size);
  auto* at = add_field(
      1, field_bytes(key.size()) + field_bytes(type.size()) + field_bytes(size),
      bytes_);
  put_field(1, key, at);
  put_field(2, type, at);
  put_field_head(3, size, at);
  (void)event.SerializeWithCachedSizesToArray(at);
  try {
    if (is_too_deep({reinterpret_cast<char*>(at), size}, event))
      throw refusal_thrown{errc::message_too_large,
                           "no start could read the event: it may have "
                           "messages inside of messages "
                               + std::to_string(protobuf_depth_max) + " deep"};
  } catch (...) {
    bytes_.resize(before);
    throw;
  }
}

bool event_batch::has_room_for(const proto::KeptCommand& command) const {
  return size() + command.ByteSizeLong() <= events_bytes_max;
}

void event_batch::add(const proto::KeptCommand& command) {
  auto size = command.ByteSizeLong();
  check_size(this->size() + size);
  (void)command.SerializeWithCachedSizesToArray(add_field(2, size, bytes_));
}

void event_batch::add(const proto::StreamPlace& place) {
  (void)place.SerializeWithCachedSizesToArray(
      add_field(3, place.ByteSizeLong(), bytes_));
}

void event_batch::add_topics(std::string_view saved) {
  saved.copy(reinterpret_cast<char*>(add_field(4, saved.size(), bytes_)),
             saved.size());
}

void event_batch::add_note(const proto::KeptEvents& part) {
  check_size(size() + part.ByteSizeLong());
  if (!notes_)
    notes_ = std::make_unique<std::string>();
  (void)part.AppendToString(notes_.get());
}

void event_batch::append_notes() {
  if (auto notes = std::move(notes_))
    bytes_ += *notes;
}

void event_batch::clear() {
  notes_.reset();
  bytes_.clear();
  if (bytes_.capacity() > 64u << 10) // a node may have very many partitions
    bytes_.shrink_to_fit();
}

// -- applying -----------------------------------------------------------------

const event_handlers::entry*
event_batch::handler_for(const message& event) const {
  auto* type = event.GetDescriptor();
  auto* handler = handlers_.find(type);
  if (!handler && !handlers_.is_pending(type))
    throw std::logic_error{"no on_event takes "
                           + std::string{type->full_name()}};
  return handler;
}

void event_batch::run(const event_handlers::entry& handler,
                      const std::string& key, const message& event) {
  handlers_.run([&] {
    if (!self_.journal())
      return handler.f(key, event);
    bool was_torn = std::exchange(is_torn_, true);
    self_.without_quit("on_event", [&] { handler.f(key, event); });
    is_torn_ = was_torn;
  });
}

void event_batch::apply(const event_handlers::entry& handler,
                        const std::string& key, const message& event) {
  auto end = bytes_.size();
  run(handler, key, event);
  apply_from(end);
}

void event_batch::apply_only(const std::string& key, const message& event) {
  auto* handler = handler_for(event);
  if (handlers_.runs())
    return add(key, event);
  clear();
  apply(*handler, key, event);
}

void event_batch::apply_from(std::size_t offset) {
  while (offset < bytes_.size()) {
    proto::KeptEvents added;
    parse_protobuf(bytes().substr(offset), added);
    offset = bytes_.size();
    apply_all(added, false);
  }
}

void event_batch::apply_all(const proto::KeptEvents& entry, bool is_replay) {
  for (auto& event : entry.events()) {
    auto* handler = handlers_.find(event.type());
    if (!handler)
      throw std::runtime_error{"no on_event takes " + event.type()
                               + ", which this partition has kept"};
    // The reused message would keep the memory of a large event.
    std::unique_ptr<message> large;
    if (event.data().size() > 4096)
      large.reset(handler->scratch->New());
    auto& parsed = large ? *large : *handler->scratch;
    if (!parse_protobuf(event.data(), parsed))
      throw std::runtime_error{"an event of type " + event.type()
                               + " cannot be read"};
    if (!has_unknown_fields)
      check_fields(parsed);
    user_code running{[&](user_call& call) {
      if (!is_replay) // the message that has caused the event is to blame
        return;
      call.enter("the replay");
      call.key = event.key();
      call.type = event.type();
    }};
    try {
      run(*handler, event.key(), parsed);
    } catch (const std::exception& error) {
      if (!is_replay)
        throw;
      throw std::runtime_error{"on_event fails at a kept " + event.type() + ": "
                               + error.what()};
    }
  }
}

void event_batch::check_fields(const message& event) {
  auto unknown = unknown_field(event);
  has_unknown_fields = !unknown.empty();
  if (has_unknown_fields)
    self_.report_failure(
        "on_event",
        "this program does not know " + unknown
            + " in a persisted event, so later snapshots will omit it: run the "
              "program that wrote the event, or reserve the field number if "
              "the field was removed");
}

} // namespace troupe::replication
