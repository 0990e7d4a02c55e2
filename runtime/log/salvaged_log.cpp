#include <troupe/runtime/log/salvaged_log.hpp>

#include <algorithm>
#include <cerrno>
#include <map>

namespace troupe::disk {

result<salvaged_log> salvaged_log::read(file_system& fs,
                                        const std::string& directory,
                                        const segment_log_settings& settings) {
  salvaged_log out{
      std::unique_ptr<event_log>{new event_log(fs, directory, settings)},
      settings};
  if (auto found = out.find_files(); !found)
    return found.error();
  if (auto indexed = out.build_index(); !indexed)
    return indexed.error();
  return out;
}

result<void> salvaged_log::find_files() {
  std::vector<std::string> names;
  if (auto rc = log_->fs_.list(log_->directory_, names);
      rc != 0 && rc != -ENOENT)
    return failed_call("list", log_->directory_, rc);
  for (auto& name : names)
    if (auto seq = segment_seq(name); seq != 0)
      files_.push_back(seq);
  return {};
}

// Unreadable pages are filled with zeros.
result<std::string> salvaged_log::read_file(std::uint64_t seq) const {
  constexpr std::uint64_t page_bytes = 4096;
  auto path = log_->directory_ + '/' + segment_name(seq);
  auto in = log_->fs_.open(path, open_mode::read);
  auto size = in.error != 0 ? in.error : in.handle->size();
  if (size == -EIO)
    return std::string{};
  if (size < 0)
    return failed_call("open", path, static_cast<int>(size));
  auto bytes = static_cast<std::uint64_t>(size);
  auto all = read_fully(*in.handle, path, 0, bytes);
  auto out = all ? std::move(*all) : std::string(bytes, '\0');
  for (std::uint64_t at = 0; !all && at < bytes; at += page_bytes)
    if (auto page =
            read_fully(*in.handle, path, at, std::min(page_bytes, bytes - at)))
      out.replace(at, page->size(), *page);
  auto [header, is_newer] = parse_segment_header(out);
  if (is_newer
      || (header
          && (header->cluster != settings_.cluster
              || header->node != settings_.node)))
    return refusal{
        errc::foreign,
        path + ": belongs to another node, or to a newer version of troupe"};
  return out;
}

// A record is valid only at its own file and offset, so recycling leaves none.
result<void> salvaged_log::each_record(const visitor& visit) const {
  for (auto seq : files_) {
    auto bytes = read_file(seq);
    if (!bytes)
      return bytes.error();
    for (auto at = sector_bytes; at < bytes->size();) {
      auto record = parse_record(*bytes, seq, at, std::nullopt);
      at += record ? record->bytes : 8;
      if (record)
        if (auto taken = visit(*record); !taken)
          return taken;
    }
  }
  return {};
}

// A batch is one data record and an end marker without further information. A
// last batch without its data record may have been torn by a crash.
result<void> salvaged_log::build_index() {
  auto marked = end_mark{log_->fs_, log_->directory_ + ".end",
                         settings_.cluster, settings_.node}
                    .read();
  std::uint64_t next = 0; // batch
  log_->index_.begin_recovery();
  auto read = each_record([&](const record_view& record) -> result<void> {
    auto oldest = marked ? marked->oldest : files_.front();
    if (next == 0 && record.segment <= oldest
        && record.payload_at == sector_bytes + record_header_bytes)
      next = record.batch;
    if (record.batch > next) {
      ends_.add_hole();
      next = record.batch;
    }
    if (record.type != record_type::rows || record.batch < next)
      return {};
    ++next;
    replication::for_each_record(
        record.payload,
        [this](const log_record& entry, auto) { ends_.add(entry); });
    return log_->index_records(record.payload,
                               {record.segment, record.payload_at});
  });
  if (!marked || marked->next_batch > next)
    ends_.add_hole();
  log_->index_.end_recovery();
  return read;
}

result<bool> salvaged_log::extend(event_log& to) const {
  constexpr std::size_t batch_bytes = 4U << 20U;
  bool out = false;
  std::map<partition_key, replication::log_summary> summaries;
  for (auto key : to.partitions())
    summaries[key] = to.summary_of(key);
  std::string records;
  auto take = [&](const log_record& entry, std::string_view bytes) {
    auto found = summaries.find(entry.key);
    if (found == summaries.end() || entry.type != log_record::kind::entry
        || entry.index == 1
        || found->second.match(entry) != replication::log_match::next)
      return;
    found->second.add(entry);
    records += bytes;
    out = true;
  };
  auto done = each_record([&](const record_view& record) -> result<void> {
    if (record.type == record_type::rows)
      replication::for_each_record(record.payload, take);
    return records.size() < batch_bytes ? result<void>{}
                                        : to.append(std::exchange(records, {}));
  });
  if (done && !records.empty())
    done = to.append(records);
  if (!done)
    return done.error();
  return out;
}

} // namespace troupe::disk
