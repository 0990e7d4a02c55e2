#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include <troupe/runtime/log/location_reader.hpp>

namespace troupe::disk {

/// Record bodies of many partitions, read in the order of the log's files. One
/// partition at a time would need a system call for each record.
///
/// Errors:  it lacks the records from the first unreadable one on.
class gathered_records {
public:
  using location = replication::record_location;

  gathered_records() = default;
  gathered_records(location_reader in, std::vector<location> all) {
    std::ranges::sort(all, {}, position_of);
    records_.reserve(all.size());
    for (auto& one : all) {
      auto body = in.read(one);
      if (!body)
        break;
      records_.push_back({one, bytes_.size()});
      bytes_ += *body;
    }
  }

  std::optional<std::string_view> find(const location& wanted) const {
    auto found = std::ranges::lower_bound(
        records_, position_of(wanted), {},
        [](const record& one) { return position_of(one.at); });
    if (found == records_.end() || found->at != wanted)
      return std::nullopt;
    return std::string_view{bytes_}.substr(found->begin, wanted.bytes);
  }

private:
  struct record {
    location at;
    std::size_t begin; // in `bytes_`
  };

  static std::uint64_t position_of(const location& one) {
    return std::uint64_t{one.file} << 32 | one.offset;
  }

  std::vector<record> records_;
  std::string bytes_;
};

} // namespace troupe::disk
