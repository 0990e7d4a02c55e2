#include <troupe/cluster/entity/splits/splitter.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/key_range.hpp>

namespace troupe::entities {

namespace {

// The types of transfers, which are stored.
constexpr std::string_view begin_transfer = "begin";     // the format's digit
constexpr std::string_view records_transfer = "records"; // a list of writes
constexpr std::string_view window_transfer =
    "effect"; // any entry of the window
constexpr std::string_view topics_transfer = "topics"; // an offset and a piece
// The child's modulus, and the size of its topic table if there is one.
constexpr std::string_view seal_transfer = "seal";

bool is_finished(const table_cursor& at) {
  return at.table == split_state::finished;
}

constexpr int format_digit_offset = '2' - 16;

struct page_budget {
  std::size_t records;
  std::size_t bytes = 0;

  bool has_room() const { return records > 0 && bytes < batch_bytes_max; }
  bool spend(std::size_t record_bytes) {
    --records;
    bytes += record_bytes;
    return has_room();
  }
};

} // namespace

splitter::splitter(host_context& context, outbox& sender, limits sizes)
    : partition_(context.partition),
      data_(context.data),
      state_(data_.split),
      outbox_(sender),
      context_(context),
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
  return is_switching() && !is_sealed() ? 0 : state_.modulus;
}

bool splitter::owns(std::string_view key) const {
  return key_range{partition_, state_.modulus}.has(key);
}

bool splitter::is_settled() const {
  return !is_parent() && !is_child() && is_finished(state_.purge);
}

// No command reaches a child before its seal, which brings the parent's pauses.
// Those that a restore has added could therefore never end. [INV-SPLIT-10]
void splitter::start(const region_growth& growth) {
  follow(growth);
  if (auto pauses = data_.pauses();
      is_child() && growth.phase == split_phase::copying && !pauses.empty()) {
    pauses.resume({});
    data_.set_pauses(std::move(pauses));
  }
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
  sealed_ = {};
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
  return !has_entities(in) || moves(entity_hash(in, key));
}

destination splitter::to_child() const {
  return {target_kind::child, growth_.child(), std::string{context_.type.name}};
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

bool splitter::add_to_seal(std::string_view entity, table in,
                           std::string_view key, std::string_view value) {
  if (!is_switching() || !is_copying() || !moves(hash_of(entity)))
    return false;
  add(in, key, value);
  return true;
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
  if (backlog() > limits_.backlog_bytes && !is_switching())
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
  sealed_ = {};
  send(begin_transfer,
       std::string(1, static_cast<char>(std::to_underlying(data_.format())
                                        + format_digit_offset)));
  watch_changes();
}

template <class F>
void splitter::visit_page(table_cursor& at, F visit) {
  auto in = paged_tables.at(at.table).letter;
  page_budget page{limits_.page_records};
  std::optional<std::string> next;
  data_.paged(in).scan(at.key, {}, [&](auto key, auto value) {
    if (!page.has_room()) {
      next = key;
      return false;
    }
    page.spend(key.size() + value.size());
    visit(in, key, value);
    return true;
  });
  at.key = next.value_or("");
  if (!next
      && (++at.table == paged_tables.size()
          || !data_.has(paged_tables[at.table].since)))
    at.table = split_state::finished;
}

bool splitter::has_copy_work() const {
  if (!is_parent() || is_sealed())
    return false;
  if (is_copying() && is_finished(state_.copy))
    return is_switching() && backlog() < limits_.backlog_bytes;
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

// The child would overtake a message that the seal has left behind. Only a seal
// of format 14 leaves any. Effects promise no order. [INV-SPLIT-5]
bool splitter::must_arrive_first(const outgoing& entry) const {
  if (entry.to.kind == target_kind::child)
    return true;
  return is_sealed() && entry.to.kind != target_kind::effect
         && (context_.is_numbered(entry) ? entry.number > state_.last_shared
                                         : moves(hash_of(entry.sender)));
}

bool splitter::is_ready() const {
  bool is_complete = growth_.phase == split_phase::copying && is_copying()
                     && is_finished(state_.copy)
                     && backlog() < limits_.window_bytes;
  if (!is_parent() || !(is_complete || is_sealed()))
    return false;
  auto& entries = data_.window().entries();
  return std::none_of(
      entries.begin(), entries.upper_bound(state_.mark),
      [this](auto& one) { return must_arrive_first(*one.second); });
}

// -- the seal: these two return whether they have finished --------------------

// Effects and outlet messages follow their entities, and keep their ids. Both
// halves send all other messages, under their first numbers, so the child's
// later ones overtake none. [INV-SPLIT-5]
bool splitter::pass_on_window() {
  page_budget page{limits_.page_records};
  auto& source = context_.source;
  auto& entries = data_.window().entries();
  for (auto next = entries.upper_bound(sealed_.window);
       next != entries.end() && page.has_room();) {
    auto entry = (next++)->second;
    sealed_.window = entry->number;
    auto kind = entry->to.kind;
    bool is_shared = context_.is_numbered(*entry);
    if (kind == target_kind::child
        || (!is_shared && !moves(hash_of(entry->sender))))
      continue;
    if (!entry->queued_at) // otherwise the copy has it
      send(window_transfer,
           joined_fields(
               entry->to.name, entry->key, entry->type, entry->payload,
               entry->sender, entry->is_external() ? id_of(source, *entry) : "",
               entry->trace.packed(), kind,
               kind == target_kind::effect ? 0 : entry->to.partition,
               is_shared ? message_origin::of(source, *entry).text() : ""));
    if (is_shared)
      state_.last_shared = entry->number;
    else
      outbox_.withdraw(entry->number);
    page.spend(entry->bytes());
  }
  return page.has_room();
}

// The table refuses all requests meanwhile. [INV-TOPIC-1]
bool splitter::copy_topics() {
  auto* table = context_.environment.topic_table;
  if (!sealed_.topics)
    sealed_.topics =
        table ? table->save([this](auto key) { return moves(hash_of(key)); })
              : "";
  auto piece = std::string_view{*sealed_.topics}.substr(sealed_.topic_bytes,
                                                        batch_bytes_max);
  if (piece.empty())
    return true;
  send(topics_transfer, joined_fields(sealed_.topic_bytes, piece));
  sealed_.topic_bytes += piece.size();
  return piece.size() < batch_bytes_max;
}

// Nothing runs between its pages. The last gives up the keys. [INV-SPLIT-9]
void splitter::seal() {
  TROUPE_ASSERT(growth_.phase == split_phase::switching,
                "[INV-SPLIT-3] keys are given up before the map has switched");
  if (!pass_on_window() || !copy_topics())
    return;
  write_list cursors{true};
  data_.copy_cursors(cursors); // [INV-SPLIT-4]
  for (auto& [stream, position] : context_.environment.feed_positions())
    cursors.put_record(table::places, stream, position);
  each_write(cursors.take(), [this](auto... write) { add(write...); });
  send(records_transfer, collected_.take());
  auto modulus = 2 * growth_.old_modulus();
  auto last = joined_fields(modulus);
  if (sealed_.topic_bytes > 0) {
    put_fields(last, sealed_.topic_bytes);
    context_.environment.topic_table->erase(
        [this](auto key) { return moves(hash_of(key)); });
  }
  state_.mark = send(seal_transfer, std::move(last));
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
    if (has_entities(in) ? !own.has_hash(entity_hash(in, key))
                         : own.modulus == 0)
      foreign.push_back({in, std::string{key}, std::string{value}});
  });
  for (auto& [in, key, value] : foreign)
    data_.paged(in).replace(key, value, std::nullopt);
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
      data_.upgrade_to(newest_format_at(payload[0] - format_digit_offset));
    // An earlier copy may have records that the parent has erased since.
    if ((data_.bytes() > 0 || !data_.clients().empty())
        && is_finished(state_.purge))
      state_.purge = {};
    if (!is_finished(state_.purge))
      return false; // [INV-SPLIT-6]
    state_.child = partition_;
  } else if (transfer.type == seal_transfer) {
    std::uint32_t modulus = 0;
    std::size_t topic_bytes = 0;
    read_fields(payload, modulus);
    read_added_fields(payload, topic_bytes);
    set_modulus(modulus);
    if (auto* table = context_.environment.topic_table)
      table->load_pieces(topic_bytes);
    data_.retry_lead += retry_delay_max; // as any new owner [INV-JOB-5]
  } else if (state_.child != partition_ || payload.empty()) {
    // Without the beginning, which it has lost, the records are incomplete.
  } else if (transfer.type == topics_transfer) {
    std::size_t offset = 0;
    std::string_view piece;
    read_fields(payload, offset, piece);
    if (auto* table = context_.environment.topic_table)
      table->receive_piece(offset, piece);
  } else if (transfer.type == window_transfer) {
    outgoing entry{.to = {target_kind::effect}};
    read_fields(payload, entry.to.name, entry.key, entry.type, entry.payload,
                entry.sender, entry.id);
    entry.trace = read_trace(payload);
    if (!payload.empty())
      read_fields(payload, entry.to.kind, entry.to.partition, entry.origin);
    state_.last_shared = outbox_.enqueue(std::move(entry));
  } else {
    data_.inherit(payload);
  }
  state_.mark = transfer.number;
  data_.writes().touch();
  return true;
}

} // namespace troupe::entities
