#include <troupe/runtime/log/location_reader.hpp>

#include <algorithm>
#include <utility>

#include <troupe/runtime/log/crc32c.hpp>
#include <troupe/runtime/log/segment.hpp>

namespace troupe::disk {

result<std::string_view>
location_reader::read(const replication::record_location& location) {
  auto bytes = try_to_read(location);
  if (bytes || bytes.error().for_descriptors)
    return bytes;
  if (file_)
    file_->drop_cache();
  file_.reset(); // disables read-ahead, as the fault may lie further on
  bytes = try_to_read(location);
  if (bytes || bytes.error().for_descriptors)
    return bytes;
  return refusal{errc::corrupt, bytes.error().cause()};
}

result<std::string_view>
location_reader::try_to_read(const replication::record_location& location) {
  bool is_first = !file_ || file_number_ != location.file;
  if (is_first) {
    path_ = directory_ + "/" + segment_name(location.file);
    auto opened = fs_.open(path_, open_mode::read);
    if (opened.error != 0)
      return failed_call("open", path_, opened.error);
    file_ = std::move(opened.handle);
    file_number_ = location.file;
  }
  if (is_first || location.offset < begin_
      || location.offset + location.bytes > begin_ + buffer_.size()) {
    // Many records of other partitions may lie between two entries.
    bool follows =
        !is_first && location.offset - begin_ < buffer_.size() + near_bytes;
    auto ahead = follows ? std::min(2 * buffer_.size() + near_bytes,
                                    replication::chunk_bytes)
                         : 0;
    auto part = read_fully(*file_, path_, location.offset,
                           std::max<std::size_t>(location.bytes, ahead));
    if (!part)
      return part.error();
    begin_ = location.offset;
    buffer_ = std::move(*part);
  }
  auto bytes = std::string_view{buffer_}.substr(location.offset - begin_,
                                                location.bytes);
  if (bytes.size() == location.bytes && crc32c(0, bytes) == location.checksum)
    return bytes;
  return refusal{errc::corrupt, path_ + ": damaged at byte "
                                    + std::to_string(location.offset)
                                    + ", where a partition's events were"};
}

} // namespace troupe::disk
