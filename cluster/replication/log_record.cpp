#include <troupe/cluster/replication/log_record.hpp>

#include <troupe/cluster/varint.hpp>

namespace troupe::replication {

void write(const log_record& record, std::string& to) {
  std::uint8_t head[1 + 7 * varint_bytes_max];
  std::size_t size = 0;
  auto put = [&](std::uint64_t x) { size += put_varint(x, head + size); };
  head[size++] = static_cast<std::uint8_t>(record.type);
  put(record.key.region.value);
  put(record.key.partition);
  put(record.epoch.value);
  if (record.type != log_record::kind::erase)
    put(record.index);
  if (record.type == log_record::kind::entry) {
    // Most entries follow one of the same epoch, so the delta takes one byte.
    put(record.epoch.value - record.previous_epoch.value);
    put(record.index - record.committed);
  } else if (record.is_snapshot()) {
    put(record.offset);
    put(record.total);
  }
  bool has_body =
      record.type == log_record::kind::entry || record.is_snapshot();
  if (has_body)
    put(record.body.size());
  to.append(reinterpret_cast<const char*>(head), size);
  if (has_body)
    to += record.body;
}

bool take_record(std::string_view& from, log_record& out) {
  if (from.empty())
    return false;
  out.index = out.committed = out.offset = out.total = 0;
  out.previous_epoch = {};
  out.body = {};
  auto kind = static_cast<std::uint8_t>(from.front());
  if (kind < static_cast<std::uint8_t>(log_record::kind::entry)
      || kind > static_cast<std::uint8_t>(log_record::kind::commit))
    return false;
  out.type = static_cast<log_record::kind>(kind);
  auto rest = from.substr(1);
  std::uint64_t region = 0;
  std::uint64_t partition = 0;
  if (!take_varint(rest, region) || region == 0 || region > ~std::uint32_t{0}
      || !take_varint(rest, partition) || partition >= partitions_max
      || !take_varint(rest, out.epoch.value))
    return false;
  // Earlier releases discarded a partial snapshot by an `erase` without epoch.
  if (!out.epoch && out.type != log_record::kind::erase)
    return false;
  out.key = {region_id{static_cast<std::uint32_t>(region)},
             static_cast<partition_id>(partition)};
  if (out.type == log_record::kind::erase) {
    from = rest;
    return true;
  }
  if (!take_varint(rest, out.index) || out.index == 0)
    return false;
  if (out.has_only_id()) {
    from = rest;
    return true;
  }
  if (out.type == log_record::kind::entry) {
    std::uint64_t epoch_delta = 0;
    std::uint64_t uncommitted = 0;
    if (!take_varint(rest, epoch_delta) || epoch_delta > out.epoch.value
        || !take_varint(rest, uncommitted) || uncommitted > out.index
        || uncommitted == 0)
      return false;
    out.committed = out.index - uncommitted;
    out.previous_epoch = troupe::epoch{out.epoch.value - epoch_delta};
    if ((out.index == 1) != !out.previous_epoch)
      return false;
  } else if (!take_varint(rest, out.offset) || !take_varint(rest, out.total)) {
    return false;
  }
  if (!take_text(rest, out.body))
    return false;
  if (out.is_snapshot()
      && (out.offset > out.total || out.body.size() > out.total - out.offset))
    return false;
  from = rest;
  return true;
}

} // namespace troupe::replication
