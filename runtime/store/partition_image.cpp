#include <troupe/runtime/store/partition_image.hpp>

#include <troupe/cluster/replication/checkpoint.hpp>

namespace troupe::storage {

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
      applied_ = applied;
      return;
    }
    if (std::exchange(before, applied) == applied)
      return;
  }
}

image_stream partition_image::stream(std::uint64_t last_index,
                                     bool replaces_all) const {
  image_stream out{key_, replaces_all};
  if (is_in_store())
    out.add_records(view_).add_log(log_, tail_of(stored_, applied_),
                                   last_index);
  else if (value_or_throw(log_.checkpoint_base(key_, stored_)) == 0)
    out.add_log(log_, stored_, last_index);
  else
    throw storage_error{not_in_store_text};
  return out;
}

std::optional<image_stream>
partition_image::stream_after(entry_id earlier) const {
  if (!continues(summary(), earlier))
    return std::nullopt;
  return image_stream{key_}.add_log(log_, tail_of(stored_, earlier),
                                    summary().last().index);
}

replication::state_stream partition_image::repair_stream(entry_id last) const {
  if (!last.epoch
      || !(continues(summary(), last) || last.index < applied_.index))
    return nullptr;
  return
      [files = files_, pieces = stream(std::max(snapshot_index(), last.index))](
          std::size_t bytes) mutable { return pieces(bytes); };
}

std::string partition_image::resident_state() const {
  if (!is_in_store())
    return state();
  return image_stream{key_}
      .add_records(view_, false)
      .add_log(log_, tail_of(stored_, applied_), summary().last().index)
      .read_all();
}

} // namespace troupe::storage
