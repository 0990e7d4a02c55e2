// Encodes and decodes the resident tables, and whole lists of writes.
#include <algorithm>
#include <utility>

#include <troupe/cluster/entity/store.hpp>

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
                            std::string_view value) {
  if (begin_write(in, false))
    put_fields(bytes_, in, key, value);
}

void write_list::put_parked(std::string_view key, std::uint64_t number,
                            const parked_message& x) {
  put_traced(table::parked, joined_fields(key, number), x.trace, x.type,
             x.payload, x.timer_name);
}

void write_list::put_outgoing(const outgoing& x) {
  put_traced(table::outbox, joined_fields(x.number.epoch, x.number.counter),
             x.trace, x.to.kind, x.to.name, x.to.partition, x.key, x.type,
             x.payload, x.sender, x.id);
}

void write_list::put_source(std::string_view id, sequence last) {
  put(table::sources, id, last.epoch, last.counter);
}

void write_list::put_client(std::string_view id, const client_cursor& x) {
  put(table::clients, id, x.last, x.used, x.replies, x.active_at);
}

std::string store::meta() const {
  return joined_fields(
      watermark_, last_parked_, context_.stored_bytes, timers_.schedule.count,
      recorded_.expiries.count, split.modulus, split.child, split.attempt,
      split.mark.epoch, split.mark.counter, split.copy.table, split.copy.key,
      split.purge.table, split.purge.key, running, timers_.latest_time);
}

void store::copy_cursors(write_list& to) const {
  to.put_record(
      table::meta, {},
      joined_fields(watermark_, last_parked_, running, timers_.latest_time));
  for (auto& [id, last] : sources_)
    to.put_source(id, last);
  for (auto& [id, cursor] : clients_)
    to.put_client(id, cursor);
}

std::string store::take_writes() {
  check_reads();
  if (auto current = meta(); current != logged_meta_) {
    writes().put_record(table::meta, {}, current);
    logged_meta_ = std::move(current);
  }
  return writes().take();
}

std::string store::snapshot() {
  write_list all{true};
  all.put_record(table::meta, {}, meta());
  for (std::size_t i = 0; i < paged_.size(); ++i)
    paged_[i]->scan({}, {}, [&](auto key, auto value) {
      all.put_record(paged_tables[i], key, value);
      return true;
    });
  for (auto& [key, waiting] : inboxes_)
    for (auto& [number, message] : waiting.messages)
      all.put_parked(key, number, message);
  for (auto& [number, entry] : outbox_)
    all.put_outgoing(*entry);
  for (auto& [id, last] : sources_)
    all.put_source(id, last);
  for (auto& [id, cursor] : clients_)
    all.put_client(id, cursor);
  return all.take();
}

// -- decoding -----------------------------------------------------------------

void store::apply(std::string_view list) {
  auto pending = std::exchange(writes(), write_list{false});
  each_write(list, [this](table in, std::string_view key, record_value value) {
    if (auto found = std::ranges::find(paged_tables, in);
        found != paged_tables.end())
      paged_[found - paged_tables.begin()]->replay(key, value);
    else if (value)
      apply_put(in, key, *value);
    else
      apply_erase(in, key);
  });
  writes() = std::move(pending);
}

void store::inherit(std::string_view list) {
  each_write(list, [this](table in, std::string_view key, record_value value) {
    if (std::ranges::count(paged_tables, in) > 0)
      return replace_record(in, key, paged(in).find(key), value);
    auto rest = value.value_or("");
    if (in == table::meta) {
      read_fields(rest, watermark_, last_parked_);
      return read_added_fields(rest, running, timers_.latest_time);
    }
    if (in == table::places)
      writes().put_record(in, key, rest);
    apply_put(in, key, rest);
  });
}

void store::apply_put(table in, std::string_view key, std::string_view value) {
  if (in == table::parked) {
    std::string_view entity;
    std::uint64_t number = 0;
    parked_message x;
    read_fields(key, entity, number);
    read_fields(value, x.type, x.payload, x.timer_name);
    x.trace = read_trace(value);
    put_parked(entity, number, std::move(x));
  } else if (in == table::outbox) {
    outgoing x;
    read_fields(key, x.number.epoch, x.number.counter);
    read_fields(value, x.to.kind, x.to.name, x.to.partition, x.key, x.type,
                x.payload, x.sender, x.id);
    if (x.to.kind > target_kind::child)
      throw malformed_data{};
    x.trace = read_trace(value);
    put_outgoing(std::move(x));
  } else if (in == table::sources) {
    sequence last;
    read_fields(value, last.epoch, last.counter);
    put_source(key, last);
  } else if (in == table::clients) {
    client_cursor x;
    read_fields(value, x.last, x.used, x.replies);
    read_added_fields(value, x.active_at);
    put_client(key, std::move(x));
  } else if (in == table::meta) {
    read_fields(value, watermark_, last_parked_, context_.stored_bytes,
                timers_.schedule.count, recorded_.expiries.count, split.modulus,
                split.child, split.attempt, split.mark.epoch,
                split.mark.counter, split.copy.table, split.copy.key,
                split.purge.table, split.purge.key);
    read_added_fields(value, running, timers_.latest_time);
  } else if (in == table::places) {
    feed_positions_.emplace_back(value);
  } else if (in == table::base && context_.source) {
    replication::entry_id base;
    read_fields(value, base.epoch.value, base.index);
    context_.source->require(base);
    for (auto* one : paged_)
      one->set_partial();
  } else {
    throw malformed_data{};
  }
}

void store::apply_erase(table in, std::string_view key) {
  sequence number;
  if (in == table::parked) {
    std::string_view entity;
    read_fields(key, entity, number.counter);
    erase_parked(entity, number.counter);
  } else if (in == table::outbox) {
    read_fields(key, number.epoch, number.counter);
    erase_outgoing(number);
  } else if (in == table::clients) {
    clients_.erase(std::string{key});
  } else {
    throw malformed_data{};
  }
}

} // namespace troupe::entities
