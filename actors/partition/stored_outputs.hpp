#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <caf/error.hpp>
#include <caf/type_erased_tuple.hpp>

#include <troupe/actors/partition/moving_records.hpp>

namespace troupe {

/// The one-way messages of a durable partition to outlets. Each commits with
/// its handler's events, and is stored until the outlet has delivered it. Every
/// owner sends it with the same ID.
///
/// Threads: the partition's.
class stored_outputs {
public:
  stored_outputs(partition_runtime& self, moving_records& records)
      : self_(self), records_(records) {}

  /// As `partition_endpoint::keep_output`.
  bool add(std::string_view outlet, const caf::type_erased_tuple& content);
  /// So much is stored that the partition accepts no more events.
  bool is_full() const;
  void resume();
  void end();

private:
  void send_more();
  bool send(const std::string& name, const std::string& value);
  void answered(const std::string& name, const caf::error& error);
  void retry_later();
  void account(std::size_t count, std::size_t bytes);

  partition_runtime& self_;
  moving_records& records_;
  std::shared_ptr<const void> round_; // null: nothing is sent at the moment
  std::shared_ptr<void> brake_;       // of the partition's feeds
  std::string last_sent_;
  std::uint64_t last_number_ = 0;
  std::size_t unanswered_ = 0;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

} // namespace troupe
