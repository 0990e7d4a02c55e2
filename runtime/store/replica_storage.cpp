#include <troupe/runtime/store/replica_storage.hpp>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/store/gap_reader.hpp>
#include <utility>

namespace troupe {

std::vector<partition_key> replica_storage::partitions() const {
  return events_ ? events_->partitions() : std::vector<partition_key>{};
}

replication::entry_id replica_storage::last(partition_key key) const {
  return events_ ? events_->last(key) : replication::entry_id{};
}

replication::log_summary replica_storage::summary_of(partition_key key) const {
  return events_ ? events_->summary_of(key) : replication::log_summary{};
}

std::uint64_t replica_storage::bytes(partition_key key) const {
  return events_ ? events_->bytes(key) : 0;
}

std::optional<std::vector<std::string>>
replica_storage::read_missing(replication::gap& missing) const try {
  if (!events_)
    return std::vector<std::string>{};
  // An actor's next snapshot would overtake a copy in pieces.
  bool is_stored =
      applier() && applier()->records().applied(missing.key).index > 0;
  auto bytes =
      is_stored ? 2 * applier()->piece_bytes() : replication::whole_state;
  auto parts = storage::read_gap(*events_, missing, bytes, [&] {
    if (applier())
      applier()->retain(missing.key);
    return image_of(missing.key);
  });
  if (missing.rest && applier())
    applier()->retain(missing.key);
  return parts;
} catch (const storage::storage_error&) {
  return std::nullopt;
}

void replica_storage::discard_partial_snapshot(partition_key key) {
  if (events_)
    events_->discard_partial_snapshot(key);
}

// -- the entity store ---------------------------------------------------------

void replica_storage::attach(std::shared_ptr<storage::record_store> records,
                             storage::log_applier::dependencies deps) {
  applier_owner_ = std::make_unique<storage::log_applier>(
      *events_, std::move(records), std::move(deps));
  applier_ = applier_owner_.get();
}

void replica_storage::detach() {
  applier_ = nullptr;
  applier_owner_.reset();
}

void replica_storage::tick_store() {
  applier()->tick(is_full());
  if (events_->queued_snapshot_bytes() > 0)
    request_compaction();
}

storage::partition_image replica_storage::image_of(partition_key key) const {
  if (!applier())
    return {*events_, nullptr, key};
  auto& records = applier()->records();
  if (!continues(summary_of(key), records.applied(key))
      && applier()->has_entities(key) && events_->has_checkpoint(key))
    applier()->catch_up(key);
  return {*events_, records.applied(key).index > 0 ? &records.store() : nullptr,
          key};
}

storage::partition_image
replica_storage::loaded_image_of(partition_key key) const {
  if (auto summary = summary_of(key);
      applier() && summary.snapshot_index() > 0
      && !continues(summary, applier()->records().applied(key)))
    applier()->catch_up(key);
  return image_of(key);
}

std::vector<partition_key> replica_storage::loading() const {
  std::vector<partition_key> keys;
  if (applier())
    for (auto [key, is_complete] : events_->large_snapshots())
      if (!is_complete
          || !continues(summary_of(key), applier()->records().applied(key)))
        keys.push_back(key);
  return keys;
}

// -- loading ------------------------------------------------------------------

template <class F>
static state_on_disk read_state(replication::entry_id last, F read) try {
  if (last.index == 0)
    return {};
  return {partition_state{true, std::make_shared<const std::string>(read())},
          {}};
} catch (const storage::storage_error& error) {
  return {{}, error.what()};
}

static constexpr std::uint64_t handed_over_bytes_max = 1u << 30;

state_on_disk replica_storage::load(partition_key key) const {
  return read_state(last(key), [&] {
    auto image = image_of(key);
    if (applier() && applier()->has_entities(key))
      each_piece(image.stream(), [](auto& piece) {
        if (piece.total() > handed_over_bytes_max)
          throw storage::storage_error{
              "the partition has over 1 GiB, so it can start only on a node "
              "that has a replica"};
      });
    return image.state();
  });
}

// A program may host its entities, and so attach the store, after the start.
state_on_disk replica_storage::reference(partition_key key) const {
  return read_state(last(key), [&] {
    auto image = loaded_image_of(key);
    return image.is_in_store() || (!applier() && events_->has_checkpoint(key))
               ? checkpoint_at(image.summary().last())
               : image.state();
  });
}

state_on_disk replica_storage::resolve(partition_key key) const {
  return read_state(last(key),
                    [&] { return loaded_image_of(key).resident_state(); });
}

// -- repair -------------------------------------------------------------------

bool replica_storage::seems_intact(partition_key key) const {
  return events_ && events_->seems_intact(key) && !store_has_lost(key);
}

bool replica_storage::has_lost(partition_key key) const {
  return is_damaged() && !(seems_intact(key) && events_->read_state(key));
}

bool replica_storage::is_damaged() const {
  return events_ && (events_->is_damaged() || store_has_lost_any());
}

bool replica_storage::has_unreadable() const {
  return events_ && (events_->has_unreadable() || store_has_lost_any());
}

std::vector<replication::repair_need> replica_storage::unreadable() const {
  auto all =
      events_ ? events_->unreadable() : std::vector<replication::repair_need>{};
  if (applier())
    for (auto key : applier()->lost())
      if (auto summary = summary_of(key); events_->has_checkpoint(key))
        all.push_back(
            {key,
             {summary.epoch_of(summary.committed()), summary.committed()}});
  return all;
}

replication::state_stream
replica_storage::export_snapshot(const replication::repair_need& need) const
    try {
  return events_ ? image_of(need.key).repair_stream(need.last) : nullptr;
} catch (const storage::storage_error&) {
  return nullptr;
}

void replica_storage::import_snapshot(replication::chunked_snapshot snapshot) {
  if (store_has_lost(snapshot.key()))
    events_->replace(std::move(snapshot));
  else
    events_->repair(std::move(snapshot));
  request_compaction();
}

std::size_t replica_storage::queued_import_bytes() const {
  return events_ ? events_->queued_snapshot_bytes() : 0;
}

disk::damage_report replica_storage::damage() const {
  return events_ ? events_->damage() : disk::damage_report{};
}

std::uint64_t replica_storage::check(std::uint64_t from) const {
  return events_ ? events_->check(from) : 0;
}

void replica_storage::check_files() {
  if (events_ && events_->check_files())
    request_compaction();
}

} // namespace troupe
