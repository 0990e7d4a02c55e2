#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <troupe/actors/payload/format.hpp>
#include <troupe/cluster/varint.hpp>

/// The usual payload, which is one protobuf message; see payload.hpp.
namespace troupe {

struct single_protobuf {
  std::string_view type;
  std::string_view bytes;

  /// None if the payload has another form.
  static std::optional<single_protobuf> in(std::string_view payload) {
    single_protobuf out;
    if (!payload.starts_with("\1\1"))
      return std::nullopt;
    payload.remove_prefix(2);
    if (!take_text(payload, out.type) || !take_text(payload, out.bytes)
        || !payload.empty() || out.type.size() > payload_name_bytes_max)
      return std::nullopt;
    return out;
  }
};

/// Such a payload up to the message's bytes, with room for `Room` of them.
template <std::size_t Room = 0>
class protobuf_prefix {
public:
  protobuf_prefix(std::string_view type, std::size_t message_bytes) {
    type = type.substr(0, payload_name_bytes_max + 1); // no reader takes that
    auto* to = bytes_.data();
    *to++ = 1;
    *to++ = static_cast<std::uint8_t>(element_kind::protobuf);
    to += put_varint(type.size(), to);
    to = std::ranges::copy_n(reinterpret_cast<const std::uint8_t*>(type.data()),
                             std::ssize(type), to)
             .out;
    size_ = to + put_varint(message_bytes, to) - bytes_.data();
  }

  std::uint8_t* end() { return bytes_.data() + size_; }
  /// With so many bytes that were written at its end.
  std::string_view view(std::size_t added = 0) const {
    return {reinterpret_cast<const char*>(bytes_.data()), size_ + added};
  }

private:
  std::size_t size_;
  std::array<std::uint8_t,
             3 + 2 * varint_bytes_max + payload_name_bytes_max + Room>
      bytes_;
};

} // namespace troupe
