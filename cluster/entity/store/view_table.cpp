#include <troupe/cluster/entity/store/view_table.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/index_values.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace troupe::entities {

static constexpr std::string_view view_counts_key = "views";

static std::string meta_key_of(std::string_view id) {
  return std::string{"view/"}.append(id);
}

static void make_entry(std::string& to, const view& index, std::string_view key,
                       record_value state) {
  to.clear();
  if (!state)
    return;
  to += index.id;
  append_values(to, index.stored.definition(), *state);
  append_entity(to, key);
}

view_table::view_table(table_set& tables)
    : records(tables[table::views]), context_(tables) {
  records.on_change = [this](auto key, auto before, auto value) {
    bool has_text = !(value ? *value : before.value_or("")).empty();
    auto found =
        counts_
            .try_emplace(std::string{key.substr(0, view_id_bytes + has_text)})
            .first;
    TROUPE_ASSERT(!before || found->second > 0,
                  "[INV-VIEW-1] a record of an empty view is erased");
    found->second += value.has_value() - before.has_value();
    if (found->second == 0)
      counts_.erase(found);
  };
}

view& view_table::add(const proto::ViewDefinition& definition) {
  auto id = view_id_of(definition);
  auto& added = views_[id];
  added.id = id;
  *added.stored.mutable_definition() = definition;
  enter(added, proto::StoredView::PHASE_BUILDING);
  return added;
}

void view_table::enter(view& one, proto::StoredView::Phase phase) {
  one.stored.set_phase(phase);
  one.stored.clear_position();
  one.stored.clear_end();
  if (one.is_building())
    one.stored.clear_visited();
  if (one.stored.has_reload())
    one.stored.mutable_reload()->set_marked_at_ms(
        now.time_since_epoch().count());
  save(one);
  list_maintained();
}

void view_table::save(const view& one) {
  unsaved_.insert(one.id);
  context_.writes.touch();
}

void view_table::remove(const view& one) {
  save(one);
  views_.erase(views_.find(one.id));
  list_maintained();
}

// Whether or not the program declares them. [INV-VIEW-2]
void view_table::list_maintained() {
  maintained_.clear();
  for (auto& [id, one] : views_)
    if (!one.is_migration() && !one.is_dropping())
      maintained_.push_back(&one);
}

// -- entries and marks --------------------------------------------------------

void view_table::update(std::string_view key, record_value before,
                        record_value after) {
  for (auto* one : maintained_)
    if (one->is_mirror())
      mark_changed(*one, key);
    else if (one->is_complete() || one->is_outside_pass(key)) // [INV-VIEW-1]
      update_index(*one, key, before, after);
}

void view_table::update_index(const view& index, std::string_view key,
                              record_value before, record_value after) {
  make_entry(old_key_, index, key, before);
  make_entry(new_key_, index, key, after);
  if (old_key_ == new_key_)
    return;
  if (after)
    records.replace(new_key_, std::nullopt, "");
  if (before)
    records.replace(old_key_, "", std::nullopt);
}

void view_table::add_entry(const view& index, std::string_view key,
                           std::string_view state) {
  update_index(index, key, std::nullopt, state);
}

std::uint64_t next_version(const view& mirror, wall_time now) {
  return std::max<std::uint64_t>(mirror.stored.version() + 1,
                                 1000 * now.time_since_epoch().count());
}

// A key that has failed stays apart, so that it fails no batch of fresh
// changes. One that crashes the process must go on running alone. [INV-VIEW-8]
void view_table::mark_changed(view& mirror, std::string_view key) {
  auto forget = [&](auto& keys) {
    if (auto found = keys.find(key); found != keys.end())
      keys.erase(found);
  };
  forget(mirror.unchanged); // [INV-VIEW-4]
  forget(mirror.doubtful);
  if (count_of(mirror, partial_keys) > 0)
    set_mark(mirror, partial_keys, key, std::nullopt);
  auto refusal = count_of(mirror, refused_keys) > 0
                     ? find_mark(mirror, refused_keys, key)
                     : std::nullopt;
  if (has_crashed(refusal))
    return;
  if (refusal) {
    set_mark(mirror, refused_keys, key, std::nullopt);
    set_mark(mirror, failed_keys, key, "");
  } else if (!mirror.may_have_keys[failed_keys]
             || !find_mark(mirror, failed_keys, key)) {
    set_mark(mirror, changed_keys, key, "");
  }
}

record_value view_table::find_mark(const view& mirror, mark_lane lane,
                                   std::string_view key) {
  new_key_.assign(mirror.id).push_back(lane);
  append_entity(new_key_, key);
  return records.find(new_key_);
}

bool view_table::set_mark(view& mirror, mark_lane lane, std::string_view key,
                          record_value value) {
  TROUPE_ASSERT(!value || value->empty() == (lane < refused_keys),
                "a mark would be counted in the wrong lane");
  auto before = find_mark(mirror, lane, key);
  if (before == value)
    return before.has_value();
  if (value && lane < refused_keys && count_of(mirror) == 0) {
    mirror.stored.set_behind_since_ms(now.time_since_epoch().count());
    save(mirror);
  }
  if (value && lane < refused_keys)
    mirror.may_have_keys.at(lane) = true;
  records.replace(new_key_, before, value);
  return before.has_value();
}

void view_table::each_mark(const view& mirror, mark_lane lane,
                           std::string_view from, const record_visitor& visit) {
  auto prefix = mirror.id + static_cast<char>(lane);
  records.scan(std::max<std::string_view>(prefix, from), prefix_end(prefix),
               visit);
}

std::uint64_t view_table::count_at(std::string_view prefix) const {
  auto found = counts_.find(prefix);
  return found == counts_.end() ? 0 : found->second;
}

void view_table::forget_restore() {
  if (std::exchange(restored_, std::nullopt))
    context_.writes.erase(table::meta, restored_key);
}

void view_table::mark_stale(view& mirror) {
  mirror.stored.set_is_stale(true);
  mirror.stored.clear_reload();
  mirror.stored.clear_erasure();
  save(mirror);
}

// -- the records in `table::meta` ---------------------------------------------

std::string view_table::encode_counts() const {
  std::string bytes;
  for (auto& [id, count] : counts_)
    put_fields(bytes, id, count);
  return bytes;
}

void view_table::apply(std::string_view key, record_value value) {
  if (auto rest = value.value_or(""); key == view_counts_key) {
    logged_counts_ = rest;
    counts_.clear();
    for (std::string id; take_fields(rest, id);)
      read_fields(rest, counts_[id]);
    return;
  }
  if (key == restored_key) {
    restored_ = value;
    return;
  }
  std::string id{key.substr(meta_key_of({}).size())};
  auto& one = views_[id];
  one.id = id;
  if (!value)
    views_.erase(id);
  else if (!one.stored.ParseFromString(std::string{*value}))
    throw malformed_data{};
  list_maintained();
}

void view_table::write_changes() {
  TROUPE_ASSERT(
      std::ssize(maintained_)
          == std::ranges::count_if(views_,
                                   [](auto& one) {
                                     return !one.second.is_migration()
                                            && !one.second.is_dropping();
                                   }),
      "[INV-VIEW-2] a stored view is not maintained");
  auto& to = context_.writes;
  for (auto& id : unsaved_)
    if (auto found = views_.find(id); found == views_.end())
      to.erase(table::meta, meta_key_of(id));
    else
      to.put_record(table::meta, meta_key_of(id),
                    found->second.stored.SerializeAsString());
  unsaved_.clear();
  if (auto counts = encode_counts(); counts != logged_counts_)
    to.put_record(table::meta, view_counts_key, logged_counts_ = counts);
}

void view_table::write_all(write_list& to) const {
  for (auto& [id, one] : views_)
    to.put_record(table::meta, meta_key_of(id), one.stored.SerializeAsString());
  if (restored_)
    to.put_record(table::meta, restored_key, *restored_);
  if (!counts_.empty())
    to.put_record(table::meta, view_counts_key, encode_counts());
}

void view_table::write_for_child(write_list& to) const {
  for (auto& [id, one] : views_) {
    auto copy = one.stored;
    copy.clear_visited();
    copy.clear_rejected();
    copy.clear_erasure();
    to.put_record(table::meta, meta_key_of(id), copy.SerializeAsString());
  }
}

} // namespace troupe::entities
