#include <troupe/cluster/entity/splitter.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/key_range.hpp>

namespace troupe::entities {

namespace {

// The types of transfers, which are stored.
constexpr std::string_view begin_transfer =
    "begin"; // not empty: with paged queues
constexpr std::string_view records_transfer = "records"; // a list of writes
constexpr std::string_view effect_transfer = "effect";
constexpr std::string_view seal_transfer = "seal"; // the child's modulus

bool is_finished(const table_cursor& at) {
  return at.table == split_state::finished;
}

} // namespace

splitter::splitter(host_context& context, outbox& sender, limits sizes)
    : region_(context.type.name),
      partition_(context.partition),
      data_(context.data),
      state_(data_.split),
      outbox_(sender),
      environment_(context.environment),
      limits_(sizes) {
}

// -- the map ------------------------------------------------------------------

bool splitter::is_parent() const {
  return growth_.is_splitting() && growth_.parent() == partition_;
}

bool splitter::is_child() const {
  return growth_.is_splitting() && growth_.child() == partition_;
}

bool splitter::is_sealed() const {
  return state_.modulus > growth_.old_modulus();
}

bool splitter::is_copying() const {
  return is_parent() && !is_sealed() && state_.child == growth_.child()
         && state_.attempt == growth_.attempt;
}

// A parent that has lost its state cannot know whether the child serves
// already.
std::uint32_t splitter::modulus() const {
  bool is_paused =
      growth_.phase == split_phase::switching && is_parent() && !is_sealed();
  return is_paused ? 0 : state_.modulus;
}

bool splitter::owns(std::string_view key) const {
  return key_range{partition_, state_.modulus}.has(key);
}

bool splitter::is_settled() const {
  return !is_parent() && !is_child() && is_finished(state_.purge);
}

// The stored modulus lags only in a new partition, or after a loss of data.
void splitter::follow(const region_growth& growth) {
  growth_ = growth;
  auto modulus =
      is_parent() ? growth.old_modulus() : growth.layout.modulus_of(partition_);
  if (!is_child() && state_.modulus < modulus)
    set_modulus(modulus);
  watch_changes();
}

void splitter::set_modulus(std::uint32_t modulus) {
  if (state_.modulus > 0)
    state_.purge = {};
  state_.modulus = modulus;
  state_.child = 0;
  state_.copy = {};
  if (auto pauses = data_.pauses(); !pauses.empty()) {
    pauses.erase_if(
        [this](auto& one) { return one.has_key() && !owns(one.key()); });
    data_.set_pauses(std::move(pauses));
  }
}

// -- the parent ---------------------------------------------------------------

bool splitter::moves(std::uint64_t hash) const {
  return key_range{growth_.child(), 2 * growth_.old_modulus()}.has_hash(hash);
}

// Both halves need all cursors. [INV-SPLIT-4]
bool splitter::is_copied(table in, std::string_view key) const {
  return in == table::clients ? data_.pages_queues()
                              : moves(entity_hash(in, key));
}

destination splitter::to_child() const {
  return {target_kind::child, growth_.child(), region_};
}

void splitter::watch_changes() {
  if (!is_copying())
    return data_.observe(nullptr);
  data_.observe([this](table in, std::string_view key, record_value value) {
    if (is_copied(in, key))
      add(in, key, value); // [INV-SPLIT-2]
  });
}

void splitter::add(table in, std::string_view key, record_value value) {
  if (value)
    collected_.put_record(in, key, *value);
  else
    collected_.erase(in, key);
  if (collected_.size() >= batch_bytes_max)
    send(records_transfer, collected_.take());
}

sequence splitter::send(std::string_view type, std::string payload) {
  return outbox_.enqueue({.to = to_child(),
                          .type = std::string{type},
                          .payload = std::move(payload)});
}

void splitter::flush() {
  if (collected_.size() == 0)
    return;
  send(records_transfer, collected_.take());
  if (backlog() > limits_.backlog_bytes)
    restart_copy();
}

void splitter::restart_copy() {
  if (!is_copying())
    return;
  state_.child = 0;
  watch_changes();
}

void splitter::begin_copy() {
  state_.child = growth_.child();
  state_.attempt = growth_.attempt;
  state_.copy = {};
  send(begin_transfer, data_.pages_queues() ? "1" : "");
  watch_changes();
}

template <class F>
void splitter::visit_page(table_cursor& at, F visit) {
  auto in = paged_tables.at(at.table);
  auto left = limits_.page_records;
  std::size_t bytes = 0;
  std::optional<std::string> next;
  data_.paged(in).scan(at.key, {}, [&](auto key, auto value) {
    if (left-- == 0 || bytes >= batch_bytes_max) {
      next = key;
      return false;
    }
    bytes += key.size() + value.size();
    visit(in, key, value);
    return true;
  });
  at.key = next.value_or("");
  if (!next
      && ++at.table
             == (data_.pages_queues() ? paged_tables.size()
                                      : first_paged_tables))
    at.table = split_state::finished;
}

bool splitter::has_copy_work() const {
  if (!is_parent() || is_sealed())
    return false;
  if (is_copying() && is_finished(state_.copy))
    return growth_.phase == split_phase::switching;
  return backlog() < limits_.window_bytes;
}

bool splitter::has_work() const {
  return has_copy_work() || !is_finished(state_.purge);
}

void splitter::work() {
  if (!has_copy_work())
    return purge_page();
  if (!is_copying())
    return begin_copy();
  if (is_finished(state_.copy))
    return seal();
  visit_page(state_.copy, [this](table in, auto key, auto value) {
    if (is_copied(in, key))
      add(in, key, value);
  });
  if (is_finished(state_.copy))
    state_.mark = send(records_transfer, collected_.take());
}

// Effects promise no order, and one may fail forever. Before the switch, a
// stuck message delays only the split; after it, the child's outbox.
bool splitter::is_ready() const {
  bool is_complete = growth_.phase == split_phase::copying && is_copying()
                     && is_finished(state_.copy)
                     && backlog() < limits_.window_bytes;
  if (!is_parent() || !(is_complete || is_sealed()))
    return false;
  auto& entries = data_.window().entries();
  return std::all_of(entries.begin(), entries.upper_bound(state_.mark),
                     [](auto& one) { // [INV-SPLIT-5]
                       return one.second->to.kind == target_kind::effect;
                     });
}

// Paged inboxes are part of the copy instead.
void splitter::move_parked() {
  data_.each_resident([this](queue& inbox, const queue_item& item) {
    if (!moves(hash_of(inbox.id.key)))
      return;
    write_list one{true};
    one.put_parked(inbox.id.key, item);
    each_write(one.take(), [this](auto... write) { add(write...); });
    data_.queues().remove(inbox, item);
    data_.queues().save(inbox);
  });
}

// An effect follows its entity, which gets the result. It keeps its id.
void splitter::move_effects() {
  std::vector<outgoing_ptr> moved;
  for (auto& [number, entry] : data_.window().entries())
    if (entry->to.kind == target_kind::effect && moves(hash_of(entry->key)))
      moved.push_back(entry);
  for (auto& entry : moved) {
    if (!entry->queued_at) // otherwise the copy has it
      send(effect_transfer,
           joined_fields(entry->to.name, entry->key, entry->type,
                         entry->payload, entry->sender,
                         id_of(source_name(region_, partition_), *entry),
                         entry->trace.packed()));
    outbox_.withdraw(entry->number);
  }
}

// All of this is one log entry. [INV-SPLIT-3]
void splitter::seal() {
  TROUPE_ASSERT(growth_.phase == split_phase::switching,
                "[INV-SPLIT-3] keys are given up before the map has switched");
  move_parked();
  move_effects();
  write_list cursors{true};
  data_.copy_cursors(cursors); // [INV-SPLIT-4]
  for (auto& [stream, position] : environment_.feed_positions())
    cursors.put_record(table::places, stream, position);
  each_write(cursors.take(), [this](auto... write) { add(write...); });
  send(records_transfer, collected_.take());
  auto modulus = 2 * growth_.old_modulus();
  state_.mark = send(seal_transfer, joined_fields(modulus));
  set_modulus(modulus);
  watch_changes();
}

void splitter::purge_page() {
  struct record {
    table in;
    std::string key, value;
  };
  std::vector<record> foreign;
  const key_range own{partition_, state_.modulus};
  visit_page(state_.purge, [&](table in, auto key, auto value) {
    if (in == table::clients ? own.modulus == 0
                             : !own.has_hash(entity_hash(in, key)))
      foreign.push_back({in, std::string{key}, std::string{value}});
  });
  for (auto& [in, key, value] : foreign)
    data_.replace_record(in, key, value, std::nullopt);
  data_.writes().touch();
}

// -- the child ----------------------------------------------------------------

bool splitter::receive(const batch_item& transfer) {
  if (state_.modulus > 0 || transfer.number <= state_.mark)
    return true;
  auto payload = transfer.payload;
  if (transfer.type == begin_transfer) {
    data_.writes().touch();
    state_.child = 0;
    if (!payload.empty())
      data_.begin_paging();
    bool has_cursors = data_.pages_queues() && !data_.clients().empty();
    // An earlier copy may have records that the parent has erased since.
    if ((data_.bytes() > 0 || has_cursors) && is_finished(state_.purge))
      state_.purge = {};
    if (!is_finished(state_.purge))
      return false; // [INV-SPLIT-6]
    state_.child = partition_;
  } else if (transfer.type == seal_transfer) {
    std::uint32_t modulus = 0;
    read_fields(payload, modulus);
    set_modulus(modulus);
  } else if (state_.child != partition_ || payload.empty()) {
    // Without the beginning, which it has lost, the records are incomplete.
  } else if (transfer.type == effect_transfer) {
    outgoing effect{.to = {target_kind::effect}};
    read_fields(payload, effect.to.name, effect.key, effect.type,
                effect.payload, effect.sender, effect.id);
    effect.trace = read_trace(payload);
    outbox_.enqueue(std::move(effect));
  } else {
    data_.inherit(payload);
  }
  state_.mark = transfer.number;
  data_.writes().touch();
  return true;
}

} // namespace troupe::entities
