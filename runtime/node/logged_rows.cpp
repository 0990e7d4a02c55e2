#include <troupe/runtime/node/logged_rows.hpp>

#include <troupe/cluster/keep/checkpoint.hpp>
#include <utility>

namespace troupe {

std::vector<partition_key> logged_rows::partitions() const {
  return events_ ? events_->partitions() : std::vector<partition_key>{};
}

keep::row_name logged_rows::last(partition_key key) const {
  return events_ ? events_->last(key) : keep::row_name{};
}

keep::outline logged_rows::outline_of(partition_key key) const {
  return events_ ? events_->names(key) : keep::outline{};
}

std::uint64_t logged_rows::bytes(partition_key key) const {
  return events_ ? events_->bytes(key) : 0;
}

std::optional<std::vector<std::string>>
logged_rows::read_missing(partition_key key,
                          const std::vector<keep::row_name>& has,
                          std::uint64_t upto) const {
  if (!events_)
    return std::vector<std::string>{};
  try {
    return storage::missing_records(*events_, key, has, upto, [&] {
      if (applier())
        applier()->retain(key);
      return image_of(key);
    });
  } catch (const storage::storage_error&) {
    return std::nullopt;
  }
}

void logged_rows::discard_partial_snapshot(partition_key key) {
  if (events_)
    events_->give_up_state(key);
}

// -- the entity store ---------------------------------------------------------

void logged_rows::attach(std::shared_ptr<storage::record_store> records,
                         storage::log_applier::surroundings in) {
  applier_owner_ = std::make_unique<storage::log_applier>(
      *events_, std::move(records), std::move(in));
  applier_ = applier_owner_.get();
}

void logged_rows::detach() {
  applier_ = nullptr;
  applier_owner_.reset();
}

void logged_rows::tick_store() {
  applier()->tick(is_full());
  if (events_->mend_bytes() > 0)
    clean_soon();
}

storage::partition_image logged_rows::image_of(partition_key key) const {
  if (!applier())
    return {*events_, nullptr, key};
  auto& records = applier()->records();
  if (auto names = outline_of(key);
      names.state_number() > 0 && !continues(names, records.applied(key)))
    applier()->catch_up(key);
  return {*events_,
          records.applied(key).number > 0 ? &records.store() : nullptr, key};
}

// -- loading ------------------------------------------------------------------

template <class F>
static state_on_disk read_state(keep::row_name last, F read) try {
  if (last.number == 0)
    return {};
  return {partition_state{true, std::make_shared<const std::string>(read())},
          {}};
} catch (const storage::storage_error& error) {
  return {{}, error.what()};
}

state_on_disk logged_rows::load(partition_key key) const {
  return read_state(last(key), [&] { return image_of(key).state(); });
}

// A program may host its entities, and so attach the store, after the start.
state_on_disk logged_rows::reference(partition_key key) const {
  return read_state(last(key), [&] {
    auto image = image_of(key);
    return image.is_in_store() || (!applier() && events_->has_checkpoint(key))
               ? checkpoint_at(image.names().last())
               : image.state();
  });
}

state_on_disk logged_rows::resolve(partition_key key) const {
  return read_state(last(key), [&] { return image_of(key).resident_state(); });
}

// -- repair -------------------------------------------------------------------

bool logged_rows::seems_whole(partition_key key) const {
  return events_ && events_->seems_whole(key) && !store_has_lost(key);
}

bool logged_rows::has_lost(partition_key key) const {
  return is_damaged() && !(seems_whole(key) && events_->state(key));
}

bool logged_rows::is_damaged() const {
  return events_ && (events_->is_damaged() || store_has_lost_any());
}

bool logged_rows::has_unreadable() const {
  return events_ && (events_->has_unreadable() || store_has_lost_any());
}

std::vector<keep::lack> logged_rows::unreadable() const {
  auto all = events_ ? events_->unreadable() : std::vector<keep::lack>{};
  if (applier())
    for (auto key : applier()->lost())
      if (auto names = outline_of(key); events_->has_checkpoint(key))
        all.push_back({key, {names.epoch_of(names.kept()), names.kept()}});
  return all;
}

// The store cannot go back, so the snapshot may be newer than requested.
std::optional<std::string>
logged_rows::export_snapshot(const keep::lack& what) const try {
  if (!events_ || !what.upto.epoch)
    return std::nullopt;
  auto image = image_of(what.key);
  if (!image.is_in_store()) {
    auto state = events_->state_for(what);
    return state && keep::checkpoint_base(*state) == 0 ? std::move(state)
                                                       : std::nullopt;
  }
  auto first = image.names().state_number();
  if (what.upto.number >= first && !continues(image.names(), what.upto))
    return std::nullopt;
  return image.state(std::max(first, what.upto.number));
} catch (const storage::storage_error&) {
  return std::nullopt;
}

void logged_rows::import_snapshot(keep::state_in_pieces with) {
  if (store_has_lost(with.key()))
    events_->replace(std::move(with));
  else
    events_->mend(std::move(with));
  clean_soon();
}

std::size_t logged_rows::queued_import_bytes() const {
  return events_ ? events_->mend_bytes() : 0;
}

disk::damage_report logged_rows::damage() const {
  return events_ ? events_->damage() : disk::damage_report{};
}

std::uint64_t logged_rows::check(std::uint64_t from) const {
  return events_ ? events_->check(from) : 0;
}

void logged_rows::look_at_files() {
  if (events_ && events_->look_at_files())
    clean_soon();
}

} // namespace troupe
