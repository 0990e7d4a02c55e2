#include <troupe/cluster/link/pieces.hpp>

#include <algorithm>
#include <cstring>

#include <troupe/cluster/in_place.hpp>

namespace troupe::link {

std::size_t wire_size(std::size_t payload) {
  if (payload <= piece_payload_max)
    return payload + header_bytes;
  return payload
         + (payload + piece_payload_max - 1) / piece_payload_max * header_bytes;
}

piece_writer::piece_writer(const outgoing_frame& x)
    : parts_(x.payload),
      left_(x.size),
      header_{.type = x.how == frame_class::control ? piece_type::control
                      : x.how == frame_class::relay ? piece_type::relay
                                                    : piece_type::data,
              .kind = x.kind,
              .flags = flag_first} {
  cut();
}

void piece_writer::cut() {
  header_.length =
      static_cast<std::uint16_t>(std::min(left_, piece_payload_max));
  left_ -= header_.length;
  if (left_ > 0)
    header_.flags |= flag_more;
}

TROUPE_IN_PLACE bool piece_writer::write(chunk& to, std::uint64_t number) {
  header_.number = number;
  char* at = to.bytes.get() + to.size;
  write_header(header_, at);
  copy(at + header_bytes, header_.length);
  to.size += size();
  if (!header_.more())
    return false;
  header_.flags = 0;
  cut();
  return true;
}

// The parts are as one string.
TROUPE_IN_PLACE void piece_writer::copy(char* to, std::size_t count) {
  if (header_.first() && !header_.more()) { // nearly all frames
    for (auto part : parts_)
      to = std::ranges::copy(part, to).out;
    return;
  }
  while (count > 0) {
    auto& part = parts_.front();
    auto n = std::min(count, part.size() - offset_);
    if (n > 0)
      std::memcpy(to, part.data() + offset_, n);
    to += n;
    count -= n;
    offset_ += n;
    if (offset_ == part.size()) {
      parts_ = parts_.subspan(1);
      offset_ = 0;
    }
  }
}

} // namespace troupe::link
