#include <troupe/runtime/log/place_reader.hpp>

#include <algorithm>
#include <utility>

#include <troupe/runtime/log/crc32c.hpp>
#include <troupe/runtime/log/segment.hpp>

namespace troupe::disk {

result<std::string_view> place_reader::read(const keep::place& what) {
  auto bytes = try_to_read(what);
  if (bytes || bytes.error().for_descriptors)
    return bytes;
  if (file_)
    file_->drop_cache();
  file_.reset(); // so it reads no more than this: the fault may lie behind it
  bytes = try_to_read(what);
  if (bytes || bytes.error().for_descriptors)
    return bytes;
  return refusal{errc::corrupt, bytes.error().cause()};
}

result<std::string_view> place_reader::try_to_read(const keep::place& what) {
  bool is_first = !file_ || number_ != what.file;
  if (is_first) {
    path_ = directory_ + "/" + segment_name(what.file);
    auto opened = fs_.open(path_, open_mode::read);
    if (opened.error != 0)
      return failed_call("open", path_, opened.error);
    file_ = std::move(opened.handle);
    number_ = what.file;
  }
  if (is_first || what.offset < begin_
      || what.offset + what.bytes > begin_ + part_.size()) {
    // Between two rows of a partition there may be many of others.
    bool follows =
        !is_first && what.offset - begin_ < part_.size() + near_bytes;
    auto ahead =
        follows ? std::min(2 * part_.size() + near_bytes, keep::piece_bytes)
                : 0;
    auto part = read_fully(*file_, path_, what.offset,
                           std::max<std::size_t>(what.bytes, ahead));
    if (!part)
      return part.error();
    begin_ = what.offset;
    part_ = std::move(*part);
  }
  auto bytes = std::string_view{part_}.substr(what.offset - begin_, what.bytes);
  if (bytes.size() == what.bytes && crc32c(0, bytes) == what.checksum)
    return bytes;
  return refusal{errc::corrupt, path_ + ": damaged at byte "
                                    + std::to_string(what.offset)
                                    + ", where a partition's events were"};
}

} // namespace troupe::disk
