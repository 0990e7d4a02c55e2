#pragma once

#include <array>
#include <chrono>
#include <string>

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/format/object_report.hpp>
#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// What has gone wrong with the objects of one partition, for the operator. It
/// also spaces the retries. It remembers a limited number of keys.
class object_troubles {
public:
  using time = std::chrono::nanoseconds;
  enum kind : std::uint8_t { unreadable, unsaved, oversized, rebuilt };

  void add(kind what, std::string_view key, std::string cause, time now);
  void remove(kind what, std::string_view key) {
    if (auto& all = all_[what]; !all.empty())
      all.erase(std::string{key});
  }
  /// The object is erased or replaced.
  void forget(std::string_view key);
  void keep_only(key_range own);

  /// The cause, unless it is time for another attempt.
  const std::string* recent(kind what, std::string_view key, time now) const;
  object_report report(time now) const;
  bool empty() const;
  /// Forgets the rebuilds of earlier minutes.
  void expire(time now);

private:
  struct trouble {
    std::string cause;
    time at{};
    unsigned count = 0; // without a pause of a minute
  };

  std::array<text_map<trouble>, 4> all_;
};

} // namespace troupe::entities
