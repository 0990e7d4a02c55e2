#pragma once

#include <memory>
#include <mutex>
#include <string>

#include <troupe/actors/coordinator/row_port.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe {

/// Rows that an event log has. Who derives from it writes them.
class logged_rows : public keep::row_port {
public:
  void give_up_state(partition_key key) override;
  std::vector<partition_key> partitions() const override;
  keep::row_name last(partition_key key) const override;
  keep::outline names(partition_key key) const override;
  std::uint64_t bytes(partition_key key) const override;
  std::optional<std::vector<std::string>>
  behind(partition_key key, const std::vector<keep::row_name>& has,
         std::uint64_t upto) const override;
  state_on_disk read(partition_key key) const override;
  /// Why rows that another node lacks could not be read. Empty: they could, or
  /// a state has replaced them since.
  std::string damage() const;
  /// As `event_log::damage`.
  std::string damaged_file() const { return events_ ? events_->damage() : ""; }

protected:
  explicit logged_rows(std::unique_ptr<disk::event_log> log)
      : events_(std::move(log)) {}

  std::unique_ptr<disk::event_log> events_; // null: there is nothing yet

private:
  struct damaged {
    partition_key key;
    std::vector<keep::row_name> has; // that node
    std::uint64_t state = 0;         // its number then
    std::string why;
  };

  mutable std::mutex damage_mutex_;
  mutable damaged damaged_; // last
};

} // namespace troupe
