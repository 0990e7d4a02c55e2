#include <troupe/cluster/replication/frames.hpp>

#include <troupe/cluster/little_endian.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::replication {

std::string encode(const replica_report& report) {
  auto with_key = [](auto* to, partition_key key) {
    to->set_region(key.region.value);
    to->set_partition(key.partition);
    return to;
  };
  proto::Kept out;
  out.set_shipment(report.sequence);
  out.set_wrote_us(
      static_cast<std::uint64_t>(report.write_time.count() / 1000));
  out.set_damaged(report.damaged);
  for (auto key : report.spare)
    with_key(out.add_spare(), key);
  for (auto& one : report.rejections) {
    auto* to = with_key(out.add_misfits(), one.key);
    to->set_late(one.is_stale);
    for (auto& id : one.epoch_ends) {
      auto& end = *to->add_has();
      end.set_epoch(id.epoch.value);
      end.set_number(id.index);
    }
  }
  return out.SerializeAsString();
}

std::optional<replica_report> decode_report(std::string_view frame) {
  proto::Kept in;
  if (!in.ParseFromArray(frame.data(), static_cast<int>(frame.size())))
    return std::nullopt;
  replica_report out{.sequence = in.shipment(),
                     .write_time = boot_time{in.wrote_us() * 1000},
                     .damaged = in.damaged()};
  for (auto& one : in.spare())
    out.spare.push_back({region_id{one.region()}, one.partition()});
  for (auto& one : in.misfits()) {
    out.rejections.push_back(
        {{region_id{one.region()}, one.partition()}, {}, one.late()});
    for (auto& end : one.has())
      out.rejections.back().epoch_ends.push_back(
          {epoch{end.epoch()}, end.number()});
  }
  return out;
}

std::array<char, 8> append_header(std::uint64_t sequence) {
  std::array<char, 8> header{};
  little_endian::put(header.data(), sequence);
  return header;
}

std::optional<std::uint64_t> take_append_header(std::string_view& frame) {
  if (frame.size() < sizeof(std::uint64_t))
    return std::nullopt;
  auto sequence = little_endian::get<std::uint64_t>(frame.data());
  frame.remove_prefix(sizeof sequence);
  return sequence;
}

} // namespace troupe::replication
