// Encodes and decodes the resident tables, and whole lists of writes.
#include <algorithm>
#include <utility>

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

// -- encoding -----------------------------------------------------------------

bool write_list::begin_write(table in, bool erases) {
  if (!enabled_)
    return false;
  bool may_wait = erases && in == table::outbox;
  urgent_ = urgent_ || !may_wait;
  if (bytes_.empty()) {
    bytes_.reserve(std::min(2 * last_size_, batch_bytes_max));
    bytes_ = list_header;
  }
  return true;
}

template <class... Ts>
void write_list::put(table in, std::string_view key, const Ts&... value) {
  if (begin_write(in, false))
    put_fields(bytes_, in, key, (fields::size_of(value) + ...), value...);
}

template <class... Ts>
void write_list::put_traced(table in, std::string_view key,
                            const trace_context& trace, const Ts&... value) {
  if (trace)
    put(in, key, value..., trace.packed());
  else
    put(in, key, value...);
}

void write_list::erase(table in, std::string_view key) {
  if (begin_write(in, true))
    put_fields(bytes_, static_cast<std::uint8_t>(in) | deletion_bit, key);
}

std::string write_list::take() {
  urgent_ = false;
  last_size_ = bytes_.size();
  return std::exchange(bytes_, {});
}

void write_list::put_record(table in, std::string_view key,
                            std::string_view value, bool is_new) {
  if (begin_write(in, false))
    put_fields(bytes_,
               static_cast<std::uint8_t>(in) & ~(is_new ? letter_bit : 0), key,
               value);
}

void write_list::put_outgoing(const outgoing& x) {
  auto key = joined_fields(x.number.epoch, x.number.counter);
  if (x.origin.empty())
    put_traced(table::outbox, key, x.trace, x.to.kind, x.to.name,
               x.to.partition, x.key, x.type, x.payload, x.sender, x.id);
  else
    put(table::outbox, key, x.to.kind, x.to.name, x.to.partition, x.key, x.type,
        x.payload, x.sender, x.id, x.trace.packed(), x.origin);
}

void write_list::put_source(std::string_view id, sequence last) {
  put(table::sources, id, last.epoch, last.counter);
}

void store::put_pauses(write_list& to) const {
  if (auto bytes = pauses_.stored.SerializeAsString(); !bytes.empty())
    to.put_record(table::meta, pauses_key, bytes);
}

std::string store::meta() const {
  return joined_fields(
      clients_.watermark, last_item_, tables_.stored_bytes,
      timers_.schedule.count, recorded_.expiries.count, split.modulus,
      split.child, split.attempt, split.mark.epoch, split.mark.counter,
      split.copy.table, split.copy.key, split.purge.table, split.purge.key,
      running, timers_.latest_time, retry_lead, queues_.encode_totals(),
      split.last_shared.epoch, split.last_shared.counter, census().count,
      !census().uncounted_from, census().uncounted_from.value_or(""), format());
}

void store::copy_cursors(write_list& to) {
  to.put_record(table::meta, {},
                joined_fields(clients_.watermark, last_item_, running,
                              timers_.latest_time, retry_lead));
  for (auto& [id, last] : sources_)
    to.put_source(id, last);
  put_pauses(to);
  views_.write_for_child(to); // [INV-VIEW-2]
}

std::string store::take_writes() {
  check_reads();
  if (auto current = meta(); current != logged_meta_) {
    writes().put_record(table::meta, {}, current);
    logged_meta_ = std::move(current);
  }
  views_.write_changes();
  return writes().take();
}

std::string store::snapshot() {
  write_list all{true};
  all.put_record(table::meta, {}, meta());
  for (auto& row : paged_tables)
    paged(row.letter).scan({}, {}, [&](auto key, auto value) {
      all.put_record(row.letter, key, value);
      return true;
    });
  for (auto& [key, value] : old_inboxes)
    all.put_record(table::old_inboxes, key, value);
  for (auto& [number, entry] : window_.entries())
    if (!entry->queued_at)
      all.put_outgoing(*entry);
  for (auto& [id, last] : sources_)
    all.put_source(id, last);
  put_pauses(all);
  views_.write_all(all);
  return all.take();
}

// -- decoding -----------------------------------------------------------------

void store::apply(std::string_view list) {
  auto pending = std::exchange(writes(), write_list{false});
  each_write(list, [this](table in, std::string_view key, record_value value) {
    if (is_paged(in))
      paged(in).replay(key, value);
    else if (value)
      apply_put(in, key, *value);
    else
      apply_erase(in, key);
  });
  writes() = std::move(pending);
}

void store::inherit(std::string_view list) {
  each_write(list, [this](table in, std::string_view key, record_value value) {
    if (is_paged(in))
      return paged(in).write(key, value);
    auto rest = value.value_or("");
    if (in == table::meta && key.empty()) {
      clients_.expire_soon();
      read_fields(rest, clients_.watermark, last_item_);
      read_added_fields(rest, running, timers_.latest_time);
      return read_added_fields(rest, retry_lead);
    }
    if (in == table::meta && key == pauses_key)
      return inherit_pauses(rest);
    if (in == table::places || in == table::meta || in == table::old_inboxes)
      writes().put_record(in, key, rest);
    apply_put(in, key, rest);
  });
}

// After a restore during the switch, the seal lacks the pauses that it added.
void store::inherit_pauses(std::string_view bytes) {
  auto own = pauses_.stored;
  apply_put(table::meta, pauses_key, bytes);
  for (auto& filter : own.filters())
    pauses_.add(filter);
  put_pauses(writes());
}

void store::apply_put(table in, std::string_view key, std::string_view value) {
  if (in == table::old_inboxes) {
    old_inboxes[std::string{key}] = value;
  } else if (in == table::outbox) {
    outgoing x;
    read_fields(key, x.number.epoch, x.number.counter);
    read_fields(value, x.to.kind, x.to.name, x.to.partition, x.key, x.type,
                x.payload, x.sender, x.id);
    if (x.to.kind > target_kind::child)
      throw malformed_data{};
    x.trace = read_trace(value);
    read_added_fields(value, x.origin);
    window_.put(std::move(x));
  } else if (in == table::sources) {
    sequence last;
    read_fields(value, last.epoch, last.counter);
    put_source(key, last);
  } else if (in == table::meta && key == pauses_key) {
    if (!pauses_.stored.ParseFromString(std::string{value}))
      throw malformed_data{};
  } else if (in == table::meta && view_table::has_key(key)) {
    views_.apply(key, value);
  } else if (in == table::meta) {
    read_fields(value, clients_.watermark, last_item_, tables_.stored_bytes,
                timers_.schedule.count, recorded_.expiries.count, split.modulus,
                split.child, split.attempt, split.mark.epoch,
                split.mark.counter, split.copy.table, split.copy.key,
                split.purge.table, split.purge.key);
    read_added_fields(value, running, timers_.latest_time);
    // The copy of a split in format 14 has ended before the later tables.
    if (value.empty() && split.child != 0
        && split.copy.table == split_state::finished)
      split.copy = {index_of_table(table::queues), {}};
    tables_.format = partition_format::oldest;
    std::string_view totals;
    read_added_fields(value, retry_lead, totals, split.last_shared.epoch,
                      split.last_shared.counter);
    queues_.decode_totals(totals);
    bool is_counted = false;
    auto& from = tables_.census.uncounted_from.emplace();
    read_added_fields(value, tables_.census.count, is_counted, from);
    if (is_counted)
      tables_.census.uncounted_from.reset();
    if (!value.empty())
      read_fields(value, tables_.format);
    if (format() > partition_format::newest)
      throw malformed_data{"the entity data was written by a newer release"};
  } else if (in == table::places) {
    feed_positions_.emplace_back(value);
  } else if (in == table::base && tables_.source) {
    replication::entry_id base;
    read_fields(value, base.epoch.value, base.index);
    tables_.source->require(tables_.required.emplace(base));
    for (auto& one : tables_.all)
      one.set_partial();
  } else {
    throw malformed_data{};
  }
}

void store::apply_erase(table in, std::string_view key) {
  sequence number;
  if (in == table::old_inboxes) {
    old_inboxes.erase(std::string{key});
  } else if (in == table::outbox) {
    read_fields(key, number.epoch, number.counter);
    window_.take(number);
  } else if (in == table::meta && view_table::has_key(key)) {
    views_.apply(key, std::nullopt);
  } else {
    throw malformed_data{};
  }
}

} // namespace troupe::entities
