#pragma once

#include <memory>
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
  bool seems_whole(partition_key key) const override;
  bool has_lost(partition_key key) const override;
  bool is_damaged() const override;
  bool has_unreadable() const override;
  std::vector<keep::lack> unreadable() const override;
  std::optional<std::string> state_for(const keep::lack& what) const override;
  void mend(keep::state_in_pieces with) override;
  std::size_t mend_bytes() const override;

  /// These three as in `event_log`.
  disk::damage_report damage() const;
  std::uint64_t check(std::uint64_t from) const;
  void look_at_files();

protected:
  explicit logged_rows(std::unique_ptr<disk::event_log> log)
      : events_(std::move(log)) {}

  /// Though nothing is written.
  virtual void clean_soon() = 0;

  std::unique_ptr<disk::event_log> events_; // null: there is nothing yet
};

} // namespace troupe
