#pragma once

#include <map>
#include <ranges>
#include <string>
#include <string_view>

#include <troupe/proto/keep.pb.h>

namespace troupe {

class partition_runtime;

/// Named values that move with a partition. In a durable region, each change
/// commits with the current message.
///
/// Threads: the partition's.
class moving_records {
public:
  /// The first byte of a name. These are stored.
  enum class kind : char {
    period = 'e',       // the next time of an `every`, in decimal milliseconds
    hub = 'h',          // a SavedHub, between a stop and the next start
    monitor = 'm',      // no value; the name has the Address
    output = 'o',       // a KeptOutput
    subscription = 's', // a SavedSubscription
    watch = 'w',        // likewise
  };
  static std::string name_of(kind what, std::string_view rest = {}) {
    return static_cast<char>(what) + std::string{rest};
  }

  explicit moving_records(partition_runtime& self) : self_(self) {}

  /// Null if there is none.
  const std::string* find(std::string_view name) const;
  /// The names and values of one kind that follow `after`, in order.
  auto all(kind what, std::string_view after = {}) const {
    return std::ranges::subrange{
        after.empty() ? all_.lower_bound(name_of(what))
                      : all_.upper_bound(after),
        all_.lower_bound(
            std::string(1, static_cast<char>(static_cast<char>(what) + 1)))};
  }
  void put(const std::string& name, std::string value);
  void erase(const std::string& name);
  /// Logs the records that were put before the map level allowed that.
  void catch_up();

  void load(const proto::KeptRecord& row);
  /// Appends a KeptState.
  void save(std::string& to) const;

private:
  bool is_stored() const;
  void log(const std::string& name, const std::string* value);

  partition_runtime& self_;
  std::map<std::string, std::string, std::less<>> all_;
  bool has_unlogged_ = false;
};

} // namespace troupe
