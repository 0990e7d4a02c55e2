#include <troupe/cluster/keep/row.hpp>

#include <troupe/cluster/varint.hpp>

namespace troupe::keep {

void write(const row& what, std::string& to) {
  std::uint8_t head[1 + 7 * varint_bytes_max];
  std::size_t size = 0;
  auto put = [&](std::uint64_t x) { size += put_varint(x, head + size); };
  head[size++] = static_cast<std::uint8_t>(what.what);
  put(what.key.region.value);
  put(what.key.partition);
  put(what.epoch.value);
  if (what.what != row::kind::gone)
    put(what.number);
  if (what.what == row::kind::events) {
    // Most rows follow one of the same actor: that takes a byte.
    put(what.epoch.value - what.before.value);
    put(what.number - what.kept);
  } else if (what.is_state()) {
    put(what.offset);
    put(what.total);
  }
  bool has_body = what.what == row::kind::events || what.is_state();
  if (has_body)
    put(what.body.size());
  to.append(reinterpret_cast<const char*>(head), size);
  if (has_body)
    to += what.body;
}

bool take_row(std::string_view& from, row& out) {
  if (from.empty())
    return false;
  out.number = out.kept = out.offset = out.total = 0;
  out.before = {};
  out.body = {};
  auto kind = static_cast<std::uint8_t>(from.front());
  if (kind < static_cast<std::uint8_t>(row::kind::events)
      || kind > static_cast<std::uint8_t>(row::kind::kept))
    return false;
  out.what = static_cast<row::kind>(kind);
  auto rest = from.substr(1);
  std::uint64_t region = 0;
  std::uint64_t partition = 0;
  if (!take_varint(rest, region) || region == 0 || region > ~std::uint32_t{0}
      || !take_varint(rest, partition) || partition >= partitions_max
      || !take_varint(rest, out.epoch.value))
    return false;
  // Earlier releases gave up half a state so.
  if (!out.epoch && out.what != row::kind::gone)
    return false;
  out.key = {region_id{static_cast<std::uint32_t>(region)},
             static_cast<partition_id>(partition)};
  if (out.what == row::kind::gone) {
    from = rest;
    return true;
  }
  if (!take_varint(rest, out.number) || out.number == 0)
    return false;
  if (out.is_name()) {
    from = rest;
    return true;
  }
  if (out.what == row::kind::events) {
    std::uint64_t since = 0;
    std::uint64_t open = 0;
    if (!take_varint(rest, since) || since > out.epoch.value
        || !take_varint(rest, open) || open > out.number || open == 0)
      return false;
    out.kept = out.number - open;
    out.before = troupe::epoch{out.epoch.value - since};
    if ((out.number == 1) != !out.before)
      return false;
  } else if (!take_varint(rest, out.offset) || !take_varint(rest, out.total)) {
    return false;
  }
  if (!take_text(rest, out.body))
    return false;
  if (out.is_state()
      && (out.offset > out.total || out.body.size() > out.total - out.offset))
    return false;
  from = rest;
  return true;
}

} // namespace troupe::keep
