#include <troupe/runtime/log/end_mark.hpp>

#include <utility>

#include <troupe/runtime/log/bytes.hpp>
#include <troupe/runtime/log/crc32c.hpp>

namespace troupe::disk {

end_mark::end_mark(file_system& fs, std::string path, const uuid& cluster,
                   node_id node)
    : fs_(fs), path_(std::move(path)), head_("troupeEM") {
  head_.append(cluster.begin(), cluster.end());
  put(head_, node.value);
}

std::string end_mark::encode(extent range) const {
  auto out = head_;
  put(out, range.oldest);
  put(out, range.next_batch);
  put(out, crc32c(0, out));
  return out;
}

auto end_mark::read() const -> std::optional<extent> {
  auto bytes = read_file(fs_, path_);
  if (!bytes || bytes->size() != encode({}).size())
    return std::nullopt;
  auto* at = bytes->data() + head_.size();
  extent out{get<std::uint64_t>(at), get<std::uint64_t>(at + 8)};
  return *bytes == encode(out) ? std::optional{out} : std::nullopt;
}

bool end_mark::write(extent range) {
  if (!out_)
    out_ = fs_.open(path_, open_mode::create).handle;
  return out_ && write_fully(*out_, path_, encode(range), 0);
}

void end_mark::write_durably(extent range) {
  if (write(range) && out_->fdatasync() == 0)
    return;
  out_.reset();
  fs_.unlink(path_);
  (void)fs_.sync_directory(parent_directory(path_));
}

} // namespace troupe::disk
