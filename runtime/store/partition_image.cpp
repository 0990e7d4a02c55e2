#include <troupe/runtime/store/partition_image.hpp>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::storage {

template <class T>
static T value_or_throw(disk::result<T> read) {
  if (!read)
    throw storage_error{read.error().what};
  return std::move(*read);
}

partition_image::partition_image(const disk::event_log& log,
                                 const ordered_store* store, partition_key key)
    : log_(log), key_(key), files_(log.pin_files()) {
  // A checkpoint may overtake the snapshot, but the position has changed then.
  for (entry_id before;;) {
    auto view = store ? store->snapshot() : nullptr;
    auto applied = view ? record_store::applied_in(*view, key) : entry_id{};
    stored_ = log.locate(key);
    if (continues(summary(), applied)) {
      view_ = std::move(view);
      stored_ = tail_of(stored_, applied);
      return;
    }
    if (std::exchange(before, applied) == applied)
      return;
  }
}

std::string partition_image::read(std::uint64_t last_index,
                                  bool with_paged) const {
  auto from_log = value_or_throw(log_.state_of(key_, stored_, last_index));
  if (is_in_store())
    return stored_snapshot(*view_, key_, with_paged) + from_log;
  if (replication::checkpoint_base(from_log) > 0)
    throw storage_error{not_in_store_text};
  return from_log;
}

std::string stored_snapshot(const ordered_view& view, partition_key partition,
                            bool with_paged) {
  auto applied = record_store::applied_in(view, partition);
  using entities::table;
  std::string state{entities::list_header};
  auto add = [&](table in) {
    record_store::scan(view, partition, in, {}, {}, [&](auto key, auto value) {
      entities::put_fields(state, in, key, value);
      return true;
    });
  };
  std::ranges::for_each(entities::resident_tables, add);
  if (with_paged)
    std::ranges::for_each(entities::paged_tables, add);
  else
    entities::put_fields(
        state, table::base, std::string_view{},
        entities::joined_fields(applied.epoch.value, applied.index));
  std::string header;
  replication::begin_bytes_field(header, proto::KeptState::kSavedFieldNumber,
                                 state.size());
  state.insert(0, header);
  record_store::scan(
      view, partition, table::places, {}, {}, [&](auto, auto offset) {
        replication::begin_bytes_field(
            state, proto::KeptState::kPlacesFieldNumber, offset.size());
        state += offset;
        return true;
      });
  replication::put_number_field(state, proto::KeptState::kNumberFieldNumber,
                                applied.index);
  replication::put_number_field(state, proto::KeptState::kEpochFieldNumber,
                                applied.epoch.value);
  return state;
}

std::vector<std::string>
partition_image::records(std::uint64_t last_index) const {
  if (!is_in_store()) {
    if (value_or_throw(log_.checkpoint_base(key_, stored_)) > 0)
      throw storage_error{not_in_store_text};
    return value_or_throw(log_.read_missing(key_, stored_, {}, last_index));
  }
  std::vector<std::string> parts;
  replication::chunked_snapshot chunks{
      key_, first(), std::make_shared<const std::string>(state(first().index)),
      true};
  while (!chunks.done())
    replication::write(chunks.take(), parts.emplace_back());
  for (auto& part :
       value_or_throw(log_.read_missing(key_, stored_, {first()}, last_index)))
    if (!part.empty())
      parts.push_back(std::move(part));
  return parts;
}

std::vector<std::string>
missing_records(const disk::event_log& log, partition_key key,
                const std::vector<entry_id>& ends, std::uint64_t last_index,
                const std::function<partition_image()>& image) {
  auto files = log.pin_files();
  auto stored = log.locate(key);
  if (stored.summary.snapshot_index() > 0
      && stored.summary.common_index(ends) == 0)
    return image().records(last_index);
  return value_or_throw(log.read_missing(key, stored, ends, last_index));
}

} // namespace troupe::storage
