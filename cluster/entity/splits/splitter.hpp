#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/execution/outbox.hpp>

namespace troupe::entities {

/// Decides which keys a partition has, and moves half of them in a split.
///
/// The parent sends the child's records, and each later change to them, through
/// its outbox. These transfers are therefore committed with the changes, and
/// arrive once and in order, whichever node crashes. When the map switches, the
/// parent gives up the keys and sends its window and cursors, page by page. The
/// child serves once it has that last transfer.
///
/// Invariants: [INV-SPLIT-1..10] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class splitter {
public:
  /// A parent that `is_ready` says so this often.
  static constexpr std::chrono::milliseconds report_interval{250};

  struct limits {
    std::size_t page_records = 256;
    /// The copy waits while more than this is unacknowledged.
    std::size_t window_bytes = 1u << 20;
    /// Above this the child is presumed absent, and the copy starts again.
    std::size_t backlog_bytes = 32u << 20;
  };

  splitter(host_context& context, outbox& sender, limits sizes);

  /// Takes the region's state from the map, at least as new as the assignment
  /// of this owner.
  void start(const region_growth& growth);
  /// Takes a state that is not older.
  void follow(const region_growth& growth);

  /// A parent that is copying begins again.
  void restart_copy();

  /// 0 while it must not serve.
  std::uint32_t modulus() const;
  bool is_serving() const { return modulus() > 0; }
  bool owns(std::string_view key) const;
  /// The parent must not change its format, because the seal depends on it.
  bool is_switching() const {
    return is_parent() && growth_.phase == split_phase::switching;
  }
  /// The parent may still have earlier messages of the same entities.
  bool holds_outbox() const { return is_child(); }
  /// The partition stores only its own records.
  bool is_settled() const;

  bool has_work() const;
  /// Does a page of the work. It must be able to write.
  void work();
  /// Sends a record of this entity to the child, if the entity is being given
  /// up. Returns whether it is.
  bool add_to_seal(std::string_view entity, table in, std::string_view key,
                   std::string_view value);
  /// Ends a step: puts the collected changes into the outbox.
  void flush();
  /// The parent waits for acknowledgements.
  bool is_waiting() const { return is_parent() && !has_work() && !is_ready(); }
  /// The map may take the split into its next phase.
  bool is_ready() const;

  /// False: the transfer has to be sent again later.
  bool receive(const batch_item& transfer);

private:
  bool is_parent() const;
  bool is_child() const;
  bool is_sealed() const;
  bool is_copying() const;
  bool moves(std::uint64_t hash) const;
  bool is_copied(table in, std::string_view key) const;
  destination to_child() const;
  std::size_t backlog() const { return data_.window().bytes_for(to_child()); }
  bool has_copy_work() const;
  bool must_arrive_first(const outgoing& entry) const;

  void set_modulus(std::uint32_t modulus);
  void watch_changes();
  void begin_copy();
  void add(table in, std::string_view key, record_value value);
  sequence send(std::string_view type, std::string payload);
  void seal();
  bool pass_on_window();
  bool copy_topics();
  void purge_page();
  template <class F>
  void visit_page(table_cursor& at, F visit);

  partition_id partition_;
  store& data_;
  split_state& state_;
  outbox& outbox_;
  host_context& context_;
  limits limits_;
  region_growth growth_;
  write_list collected_{true};
  /// The next owner begins these passes again.
  struct seal_progress {
    sequence window{};
    std::optional<std::string> topics{};
    std::size_t topic_bytes = 0; // that are sent
  } sealed_;
};

} // namespace troupe::entities
