#include <troupe/cluster/link/wire.hpp>

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/link/sums.hpp>
#include <troupe/cluster/little_endian.hpp>

namespace troupe::link {

using little_endian::get;
using little_endian::put;

namespace {

/// Who speaks in place of a peer. Nothing: a few bytes more will tell.
std::optional<malformed_reason> name_stranger(std::string_view bytes) {
  using m = malformed_reason;
  constexpr std::pair<std::string_view, m> beginnings[] = {
      {"GET ", m::http},     {"HEAD ", m::http},    {"POST ", m::http},
      {"PUT ", m::http},     {"PATCH ", m::http},   {"DELETE ", m::http},
      {"OPTIONS ", m::http}, {"CONNECT ", m::http}, {"PRI * HTTP/", m::http},
      {"HTTP/", m::http},    {"SSH-", m::ssh},      {"\x16\x03", m::tls},
      {"\x15\x03", m::tls}};
  bool may_be = false;
  for (auto& [beginning, what] : beginnings) {
    if (bytes.starts_with(beginning))
      return what;
    may_be = may_be || beginning.starts_with(bytes);
  }
  return may_be ? std::nullopt : std::optional{m::magic};
}

/// What is wrong with a header on its own.
std::optional<malformed_reason> check(const piece_header& x, char zero) {
  constexpr std::uint8_t whole = flag_first;
  if (x.length > piece_payload_max)
    return malformed_reason::length;
  if (x.behind != 0 && !(x.type == piece_type::data && x.first() && x.more()))
    return malformed_reason::flags;
  if (zero != 0)
    return malformed_reason::flags;
  switch (x.type) {
  case piece_type::data:
  case piece_type::control:
    if ((x.flags & ~(flag_first | flag_more)) != 0)
      return malformed_reason::flags;
    if ((x.type == piece_type::data) != (x.number != 0))
      return malformed_reason::sequence;
    return std::nullopt;
  case piece_type::introduce:
  case piece_type::introduced:
    if ((x.flags & ~(flag_first | flag_more)) != 0 || x.kind != 0)
      return malformed_reason::flags;
    return x.number == 0 ? std::nullopt
                         : std::optional{malformed_reason::sequence};
  case piece_type::hello:
  case piece_type::welcome:
  case piece_type::refused:
  case piece_type::relay:
    if (x.flags != whole || x.kind != 0 || x.number != 0)
      return malformed_reason::flags;
    return std::nullopt;
  case piece_type::ping:
  case piece_type::ack:
  case piece_type::goodbye:
    if (x.flags != whole || x.kind != 0)
      return malformed_reason::flags;
    if (x.length != 0)
      return malformed_reason::length;
    if (x.type == piece_type::ping && x.number != 0)
      return malformed_reason::sequence;
    return std::nullopt;
  }
  return malformed_reason::type;
}

} // namespace

void write_header(const piece_header& from, char* to) {
  put<std::uint16_t>(to, from.length);
  put<std::uint16_t>(to + 2, from.behind);
  to[4] = static_cast<char>(from.type);
  to[5] = static_cast<char>(from.kind);
  to[6] = static_cast<char>(from.flags);
  to[7] = 0;
  put<std::uint64_t>(to + 8, from.number);
}

piece_header read_header(const char* from) {
  return {.length = get<std::uint16_t>(from),
          .behind = get<std::uint16_t>(from + 2),
          .type = static_cast<piece_type>(from[4]),
          .kind = static_cast<std::uint8_t>(from[5]),
          .flags = static_cast<std::uint8_t>(from[6]),
          .number = get<std::uint64_t>(from + 8)};
}

void append_frame(std::string& to, piece_type type, std::string_view payload) {
  std::uint8_t flags = flag_first;
  do {
    auto part = payload.substr(0, piece_payload_max);
    payload.remove_prefix(part.size());
    if (!payload.empty())
      flags |= flag_more;
    char header[header_bytes];
    write_header({.length = static_cast<std::uint16_t>(part.size()),
                  .type = type,
                  .flags = flags},
                 header);
    to.append(header, header_bytes).append(part);
    flags = 0;
  } while (!payload.empty());
}

frame_reader::frame_reader(std::size_t capacity)
    : capacity_(capacity),
      bytes_(std::make_unique_for_overwrite<char[]>(capacity)) {
  TROUPE_ASSERT(capacity >= 2 * piece_bytes_max, "a read buffer of {} bytes",
                capacity);
}

std::span<char> frame_reader::space() {
  if (begin_ == end_) {
    begin_ = end_ = 0;
  } else if (begin_ > 0 && capacity_ - end_ < capacity_ / 2) {
    std::memmove(bytes_.get(), bytes_.get() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  return {bytes_.get() + end_, capacity_ - end_};
}

void frame_reader::commit(std::size_t count) {
  TROUPE_ASSERT(count <= capacity_ - end_, "{} bytes into {}", count,
                capacity_ - end_);
  end_ += count;
}

frame_reader::status frame_reader::next(piece& out) {
  if (!greeted_) {
    // A stranger is found out by its first wrong byte.
    auto seen = std::min(preamble.size(), end_ - begin_);
    if (preamble.substr(0, seen)
        != std::string_view{bytes_.get() + begin_, seen}) {
      auto why = name_stranger({bytes_.get() + begin_, end_ - begin_});
      return why ? fail(*why) : status::more;
    }
    if (seen < preamble.size())
      return status::more;
    begin_ += seen;
    greeted_ = true;
  }
  if (block_left_ == 0)
    if (auto begun = begin_block(); begun != status::piece)
      return begun;
  const char* at = bytes_.get() + begin_;
  auto there = block_left_.value_or(end_ - begin_);
  auto too_few = [this] {
    return block_left_ ? fail(malformed_reason::length) : status::more;
  };
  if (there < header_bytes)
    return too_few();
  out.header = read_header(at);
  if (auto why = check(out.header, at[7]))
    return fail(*why);
  auto size = header_bytes + out.header.length;
  if (there < size)
    return too_few();
  out.payload = {at + header_bytes, out.header.length};
  begin_ += size;
  if (block_left_)
    *block_left_ -= size;
  return status::piece;
}

// Nothing of a block is looked at before all of it is found sound.
frame_reader::status frame_reader::begin_block() {
  std::string_view there{bytes_.get() + begin_, end_ - begin_};
  block_head head{};
  if (there.size() < head.size())
    return status::more;
  there.remove_prefix(there.copy(head.data(), head.size()));
  auto length = length_in(head);
  if (length && there.size() < *length)
    return status::more;
  if (!length || block_head_of(there.substr(0, *length)) != head)
    return fail(malformed_reason::sum);
  begin_ += head.size();
  block_left_ = length;
  return status::piece;
}

frame_reader::status frame_reader::fail(malformed_reason why) {
  reason_ = why;
  return status::malformed;
}

} // namespace troupe::link
