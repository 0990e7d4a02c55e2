#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/actors/plane/node/shared_limit.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// The memory of all `once_table`s of a node.
///
/// Threads: any.
struct once_memory {
  std::atomic<std::uint64_t> bytes{0};
  shared_limit keys;
};

/// The IDs of the messages that have run in one partition, with their replies.
/// A record leaves only when its period has passed, so a full table refuses new
/// IDs instead.
///
/// Invariants: [INV-TURN-8] in cluster/turn/README.md.
/// Threads:    none of its own.
class once_table {
public:
  struct name {
    std::string_view type;
    std::string_view key;
    std::string_view id;
  };
  /// Many replies have the same head, which is stored once.
  struct reply {
    std::string_view head;
    std::string_view body;
  };

  /// `region` keeps equal keys of different regions apart in `memory`.
  once_table(once_memory& memory, std::string_view region);
  ~once_table();
  once_table(const once_table&) = delete;
  once_table& operator=(const once_table&) = delete;

  /// Whether the key may add a record, if all tables may have `bytes_max`.
  bool has_room(std::string_view key, std::uint64_t bytes_max) const;
  /// Replaces an earlier record of that name.
  void put(const name& what, const reply& answer, boot_time expires);
  void erase(const name& what);
  std::optional<std::string> find(const name& what, boot_time now) const;

  /// Frees the expired records. It reads all others too.
  void expire(boot_time now);
  /// Visits the records that have not expired, in no particular order.
  void each(boot_time now,
            const std::function<void(const name&, const reply&,
                                     boot_time expires)>& visit) const;
  std::size_t size() const;

private:
  struct records;

  std::unique_ptr<records> records_;
};

} // namespace troupe
