#pragma once

#include <string>

#include <caf/atom.hpp>

#include <troupe/actors/plane/message/exactly.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/little_endian.hpp>

/// A hub's request to a topic table is the message `("", topic_atom, bytes)`,
/// which neither HTTP nor a feed can produce. It passes other messages and
/// their limits, because the publications of a long backlog would otherwise
/// overflow the table. A session awaits at most two.
namespace troupe {

using topic_atom = caf::atom_constant<caf::atom("trp_topics")>;

inline caf::mailbox_element_ptr make_session_request(std::string bytes) {
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                   std::string{}, topic_atom::value,
                                   std::move(bytes));
}

/// Recognizes one from another node, without decoding it: two elements, of
/// which the first is a builtin type with the atom's eight bytes.
inline bool is_session_request(const caf::mailbox_element& x) {
  constexpr std::size_t atom_at = 4, atom_bytes = 8;
  auto* wire = exactly<wire_element>(x);
  if (!wire || !wire->key().empty()) [[likely]]
    return false;
  auto payload = wire->payload();
  return payload.size() > atom_at + atom_bytes && payload.starts_with("\2\2")
         && little_endian::get<std::uint64_t>(payload.data() + atom_at)
                == topic_atom::uint_value();
}

} // namespace troupe
