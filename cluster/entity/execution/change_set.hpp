#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/execution/host_context.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/objects/object_changes.hpp>
#include <troupe/cluster/entity/store/map_changes.hpp>

namespace troupe::entities {

/// Runs one handler after another, and buffers the changes of each until
/// `commit`. Without a commit the store is unchanged.
class change_set final : public turn {
public:
  explicit change_set(host_context& context);

  /// Discards the previous changes.
  void begin(std::string_view entity_key);
  /// Runs the handler and checks the limits. After a failure, `reply` has the
  /// text of the error.
  errc run(const method& to, std::string_view request);
  /// The next handler sees the changes so far, and commits with them.
  void carry_on();
  /// All changes, which `load` restores after `begin`. The format is stored.
  std::string save() const;
  void load(std::string_view saved);
  /// Stores all changes but the `sends`.
  void commit(std::uint64_t timer_seed);

  std::vector<outgoing>& sends() { return sends_; }
  /// A timer that is set for an earlier time fires at this one, so that it
  /// overtakes no timer that waits. [INV-ENTITY-14]
  wall_time earliest_firing{};
  /// The commit would make the partition larger.
  bool grows() const;
  /// After `begin`: a full partition refuses the events of an object.
  void refuse_growth() {
    if (object_)
      object_->refuses_events = data_.bytes() > data_.bytes_max();
  }
  bool is_costly_to_discard() const { return object_ && object_->are_costly(); }

  void send(target_kind kind, std::string_view target, std::string_view to_key,
            std::string_view type, std::string payload) override;
  void set_timer(std::string_view name, wall_time due,
                 std::chrono::milliseconds period, std::string_view type,
                 std::string payload) override;
  void cancel_timer(std::string_view name) override;
  void erase() override;
  map_changes& maps() override;
  object_access& own_object() override { return object_.value(); }
  void note_map(std::string_view name, unsigned line) override;
  void publish(std::string to, std::string_view type,
               std::string payload) override;
  std::size_t subscriber_count() override;
  void each_subscriber(std::string_view type,
                       const topics::subscriber_visitor& visit) override;

private:
  void add_output(std::string_view name, std::string_view payload);
  void commit_timers(std::uint64_t seed);
  void commit_state();
  void commit_maps();
  void commit_publications();
  void check_timer_count() const;
  std::size_t timer_count() const;

  store& data_;
  host_environment& environment_;
  object_table& object_records_;
  bool erased_ = false;
  record_value stored_;                   // the state before the handler
  std::optional<map_changes> maps_;       // once the handler uses a map
  text_map<std::optional<timer>> timers_; // none: cancelled
  std::vector<outgoing> sends_;
  std::vector<outgoing> publications_; // `key` is the address, if there is one
  std::size_t output_bytes_ = 0;
  std::optional<object_changes> object_; // if the entity type has objects
  std::string carried_state_;
  std::string held_events_; // between `load` and `commit`, without `object_`
  text_map<unsigned> map_lines_; // where the program declares each map
};

} // namespace troupe::entities
