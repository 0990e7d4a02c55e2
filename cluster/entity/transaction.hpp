#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/entity_type.hpp>
#include <troupe/cluster/entity/map_changes.hpp>
#include <troupe/cluster/load/load_probe.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

/// The services that a host needs from its node.
class host_environment {
public:
  virtual ~host_environment() = default;
  /// The `destination::partition` of a key. None: the
  /// node knows no such target.
  virtual std::optional<partition_id>
  locate(target_kind kind, std::string_view target, std::string_view key) = 0;
  /// False while the log takes no writes, because a disk is full or slow.
  virtual bool is_writable() = 0;
  /// The host should let other actors run.
  virtual bool is_out_of_time() = 0;
  /// The current `user_code` must not run, because it has crashed before.
  virtual bool is_blocked() { return false; }
  virtual void handler_failed(std::string_view key, std::string_view type,
                              std::string_view error) = 0;
  /// The partition's position in each stream, as a serialized StreamPlace.
  virtual text_map<std::string> feed_positions() { return {}; }
  /// Null if the load is not measured.
  load_probe* probe = nullptr;
  /// Null unless spans are exported.
  tracing::tracer* tracer = nullptr;
};

/// Runs one handler after another, and buffers the changes of each until
/// `commit`. Without a commit the store is unchanged.
class transaction final : public turn {
public:
  transaction(store& data, host_environment& environment, wall_time time);

  /// Discards the previous changes.
  void begin(std::string_view entity_key);
  /// Runs the handler and checks the limits. After a failure, `reply` has the
  /// text of the error.
  errc run(const method& to, std::string_view request);
  /// Numbers the outbox entries from `last` on.
  void commit(sequence& last);

  const std::vector<outgoing>& sends() const { return sends_; }
  /// The commit would make the partition larger.
  bool grows() const;

  void send(target_kind kind, std::string_view target, std::string_view to_key,
            std::string_view type, std::string payload) override;
  void set_timer(std::string_view name, wall_time due,
                 std::chrono::milliseconds period, std::string_view type,
                 std::string payload) override;
  void cancel_timer(std::string_view name) override;
  void erase() override;
  map_changes& maps() override;

private:
  void add_output(std::string_view name, std::string_view payload);
  void check_timer_count() const;
  std::size_t timer_count() const;

  store& data_;
  host_environment& environment_;
  bool erased_ = false;
  record_value stored_;                   // the state before the handler
  std::optional<map_changes> maps_;       // once the handler uses a map
  text_map<std::optional<timer>> timers_; // none: cancelled
  std::vector<outgoing> sends_;
  std::size_t output_bytes_ = 0;
};

} // namespace troupe::entities
