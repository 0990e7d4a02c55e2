#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <troupe/cluster/entity/execution/executor.hpp>

namespace troupe::entities {

/// Adds the views that the program declares, obeys the operator's commands, and
/// runs the passes that build or drop a view or migrate the entities.
///
/// A pass rests after each page, so that all partitions of a region together
/// use about one core for it.
///
/// Invariants: [INV-VIEW-1..2], [INV-VIEW-7] in ../README.md.
class view_builder {
public:
  using time = std::chrono::nanoseconds;

  view_builder(host_context& context, executor& runner);

  void declare_mirror(std::string_view name);

  // The partition must serve its keys and be able to write.

  /// Stores the declared views that are missing, and notices a loss of data.
  void adopt();
  failure obey(const proto::ViewCommand& command);
  /// The maximum: there is no work.
  time time_to_work();
  /// Does a page of the pass that has waited longest.
  void work();

private:
  using state_page = std::vector<std::pair<std::string, std::string>>;

  void add_declared();
  void begin_reload(view& mirror, bool takes_over);
  bool renews(const proto::ViewDefinition& migration) const;
  failure begin_migration(const proto::ViewCommand& command);
  view* next_pass();
  state_page read_states(view& one, std::size_t count_max);
  void build_page(view& one);
  time migrate_page(view& one);
  void drop_page(view& one);

  host_context& context_;
  store& data_;
  view_table& views_;
  executor& executor_;
  std::vector<proto::ViewDefinition> declared_;
  bool has_adopted_ = declared_.empty();
  std::optional<std::uint64_t> seen_loss_; // none: the mirrors need a look
  text_map<time> rests_until_;             // by id
};

} // namespace troupe::entities
