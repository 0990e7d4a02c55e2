#include <troupe/cluster/link/types.hpp>

namespace troupe::link {

std::string outgoing_frame::bytes() const {
  std::string out;
  out.reserve(size);
  for (auto part : payload)
    out += part;
  return out;
}

std::string_view to_string(malformed_reason x) {
  switch (x) {
  case malformed_reason::magic:
    return "magic";
  case malformed_reason::length:
    return "length";
  case malformed_reason::type:
    return "type";
  case malformed_reason::flags:
    return "flags";
  case malformed_reason::handshake:
    return "handshake";
  case malformed_reason::order:
    return "order";
  case malformed_reason::sequence:
    return "sequence";
  case malformed_reason::fragment:
    return "fragment";
  case malformed_reason::oversized:
    return "oversized";
  case malformed_reason::ack:
    return "ack";
  case malformed_reason::http:
    return "http";
  case malformed_reason::tls:
    return "tls";
  case malformed_reason::ssh:
    return "ssh";
  case malformed_reason::sum:
    return "sum";
  }
  return "?";
}

std::string words_for_damage(std::string_view from) {
  return "bytes from " + std::string{from}
         + " were corrupted in transit and discarded; check the network "
           "between the two nodes, and their memory";
}

std::string what_is_at(const std::string& address, malformed_reason why) {
  switch (why) {
  case malformed_reason::http:
    return address + " is an HTTP port";
  case malformed_reason::tls:
    return address + " is a TLS port";
  case malformed_reason::ssh:
    return address + " is an SSH port";
  case malformed_reason::sum:
    return words_for_damage(address);
  default:
    return address + " does not respond like a troupe node (malformed "
           + std::string{to_string(why)} + ")";
  }
}

std::string_view to_string(close_reason x) {
  switch (x) {
  case close_reason::lost:
    return "lost";
  case close_reason::silent:
    return "silent";
  case close_reason::malformed:
    return "malformed";
  case close_reason::replaced:
    return "replaced";
  case close_reason::goodbye:
    return "goodbye";
  case close_reason::ended:
    return "ended";
  case close_reason::stopped:
    return "stopped";
  }
  return "?";
}

} // namespace troupe::link
