#include <troupe/actors/plane/message/wire_element.hpp>

#include <algorithm>
#include <string>

#include <caf/make_type_erased_value.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/scheduling/block_pool.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

TROUPE_IN_PLACE caf::mailbox_element_ptr
wire_element::make(caf::actor_system& sys, std::optional<std::string_view> key,
                   std::string_view payload, std::string_view more) {
  tail bytes{(key ? key->size() : 0) + payload.size() + more.size()};
  return caf::mailbox_element_ptr{new (bytes)
                                      wire_element{sys, key, payload, more}};
}

TROUPE_IN_PLACE wire_element::wire_element(caf::actor_system& sys,
                                           std::optional<std::string_view> key,
                                           std::string_view payload,
                                           std::string_view more)
    : sys_(sys),
      key_size_(key ? static_cast<std::uint32_t>(key->size()) : 0),
      payload_size_(static_cast<std::uint32_t>(payload.size() + more.size())),
      has_key_(key.has_value()) {
  auto* to = reinterpret_cast<char*>(this + 1);
  to = std::ranges::copy(key.value_or(""), to).out;
  to = std::ranges::copy(payload, to).out;
  std::ranges::copy(more, to);
}

wire_element::~wire_element() {
  if (blocks_are_pooled && read_ && payload_size_ <= block_pool_bytes_max)
    read_->all().give_back();
}

caf::mailbox_element_ptr wire_element::copy() const {
  return make(sys_, has_key_ ? std::optional{key()} : std::nullopt, payload());
}

void* wire_element::operator new(std::size_t size, tail more) {
  return take_block(size + static_cast<std::size_t>(more));
}

void wire_element::operator delete(void* x, tail) {
  give_block(x);
}

void wire_element::operator delete(void* x) {
  give_block(x);
}

wire_element::tuple& wire_element::values() const {
  return read_ ? *read_ : decode();
}

[[gnu::noinline]] wire_element::tuple& wire_element::decode() const {
  auto& found =
      has_key_ ? read_.emplace(key()) : read_.emplace(payload_values{});
  if (auto error = decode_payload(sys_, payload(), found.all())) [[unlikely]] {
    // Who asked and gets an answer knows then that its message was processed,
    // but not with what result.
    auto code = !has_key_ ? errc::outcome_unknown
                : error->kind == payload_error_kind::unknown_type
                    ? errc::unknown_type
                    : errc::malformed_message;
    if (!has_key_)
      error->text = "the response cannot be read: " + error->text;
    payload_values instead;
    instead.append(payload_value{caf::make_type_erased_value<caf::error>(
        make_error(code, std::move(error->text)))});
    wrong_ = true;
    return read_.emplace(std::move(instead));
  }
  return found;
}

TROUPE_IN_PLACE const caf::error* wire_element::read() const {
  auto& found = values();
  return wrong_ ? &found.get_as<caf::error>(0) : nullptr;
}

caf::type_erased_tuple& wire_element::content() {
  return values();
}

const caf::type_erased_tuple& wire_element::content() const {
  return values();
}

caf::message wire_element::move_content_to_message() {
  return values_to_message(std::move(values().all()));
}

caf::message wire_element::copy_content_to_message() const {
  return values_to_message(values().all().clone());
}

caf::mailbox_element_ptr take_element(caf::mailbox_element& x) {
  if (auto* extended = exactly<extended_element>(x))
    return caf::mailbox_element_ptr{
        new extended_element{extended->take(), std::move(extended->extra)}};
  auto* wire = exactly<wire_element>(x);
  if (!wire)
    return caf::make_mailbox_element(std::move(x.sender), x.mid,
                                     std::move(x.stages),
                                     x.move_content_to_message());
  auto out = wire->copy();
  out->sender = std::move(x.sender);
  out->mid = x.mid;
  out->stages = std::move(x.stages);
  static_cast<wire_element&>(*out).extra = std::move(wire->extra);
  return out;
}

} // namespace troupe
