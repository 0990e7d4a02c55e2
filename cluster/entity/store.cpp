#include <troupe/cluster/entity/store.hpp>

#include <algorithm>
#include <utility>

namespace troupe::entities {

namespace {

template <class T>
const T* find_value(const text_map<T>& map, std::string_view key) {
  auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

template <class T>
auto& find_or_add(text_map<T>& map, std::string_view key) {
  auto found = map.lower_bound(key);
  if (found == map.end() || found->first != key)
    found = map.emplace_hint(found, key, T{});
  return *found;
}

std::size_t weight_of(std::string_view name, std::string_view value) {
  return name.size() + value.size() + item_overhead_bytes;
}

} // namespace

std::size_t store::bytes() const {
  return context_.source ? context_.stored_bytes : cache_bytes();
}

std::size_t store::bytes_max() const {
  return context_.source ? durable_bytes_max : memory_bytes_max;
}

// -- the cache ----------------------------------------------------------------

// Only an entry of this owner proves that the source has this owner's history.
void store::begin_entry(replication::entry_id next) {
  context_.next_entry = next.index;
  auto applied = context_.source->applied();
  if (applied.epoch != next.epoch || applied.index <= context_.applied_entry)
    return;
  context_.source->require(applied);
  context_.applied_entry = applied.index;
  unevictable_bytes_ = 0;
  for (auto* one : paged_)
    one->drop_absent();
}

std::size_t store::cache_bytes() const {
  std::size_t sum = 0;
  for (auto* one : paged_)
    sum += one->cache_bytes();
  return sum;
}

bool store::evict(std::size_t bytes) {
  auto before = cache_bytes();
  if (before <= unevictable_bytes_ + unevictable_bytes_ / 4)
    return false; // another pass would cost more than it frees
  auto fraction = static_cast<double>(bytes) / static_cast<double>(before);
  for (auto* one : paged_)
    one->evict(static_cast<std::size_t>(
        fraction * static_cast<double>(one->cache_bytes())));
  if (before - cache_bytes() >= bytes / 2)
    return true;
  unevictable_bytes_ = cache_bytes();
  return false;
}

// -- splits -------------------------------------------------------------------

paged_table& store::paged(table in) {
  return *paged_.at(std::ranges::find(paged_tables, in) - paged_tables.begin());
}

void store::replace_record(table in, std::string_view key, record_value before,
                           record_value value) {
  if (in == table::timers)
    timers_.schedule.replace(key, before, value);
  else if (in == table::expiries)
    recorded_.expiries.replace(key, before, value);
  else
    paged(in).replace(key, before, value);
}

// -- parked messages ----------------------------------------------------------

const inbox* store::inbox_of(std::string_view key) const {
  return find_value(inboxes_, key);
}

void store::park(std::string_view key, parked_message message) {
  put_parked(key, ++last_parked_, std::move(message));
}

void store::put_parked(std::string_view key, std::uint64_t number,
                       parked_message message) {
  writes().put_parked(key, number, message);
  auto& waiting = find_or_add(inboxes_, key).second;
  waiting.bytes += weight_of(message.type, message.payload);
  if (!message.timer_name.empty())
    waiting.by_timer[message.timer_name] = number;
  parked_count_ += waiting.messages.emplace(number, std::move(message)).second;
}

bool store::erase_parked(std::string_view key, std::uint64_t number) {
  auto entity = inboxes_.find(key);
  if (entity == inboxes_.end())
    return false;
  auto& waiting = entity->second;
  auto erased = waiting.messages.extract(number);
  if (!erased)
    return false;
  --parked_count_;
  writes().erase(table::parked, joined_fields(key, number));
  waiting.bytes -= weight_of(erased.mapped().type, erased.mapped().payload);
  waiting.by_timer.erase(erased.mapped().timer_name);
  if (waiting.messages.empty())
    inboxes_.erase(entity);
  return true;
}

// -- channels -----------------------------------------------------------------

std::size_t store::outbox_bytes(const destination& to) const {
  auto found = outbox_bytes_.find(to);
  return found == outbox_bytes_.end() ? 0 : found->second;
}

void store::put_outgoing(outgoing entry) {
  writes().put_outgoing(entry);
  outbox_bytes_[entry.to] += entry.bytes();
  auto shared = std::make_shared<const outgoing>(std::move(entry));
  outbox_.emplace_hint(outbox_.end(), shared->number, shared);
}

void store::erase_outgoing(sequence number) {
  auto erased = outbox_.extract(number);
  if (!erased)
    return;
  writes().erase(table::outbox, joined_fields(number.epoch, number.counter));
  auto total = outbox_bytes_.find(erased.mapped()->to);
  total->second -= erased.mapped()->bytes();
  if (total->second == 0)
    outbox_bytes_.erase(total);
}

sequence store::last_from(std::string_view source) const {
  auto* found = find_value(sources_, source);
  return found ? *found : sequence{};
}

void store::put_source(std::string_view source, sequence last) {
  writes().put_source(source, last);
  find_or_add(sources_, source).second = last;
}

const client_cursor* store::client(std::string_view id) const {
  return find_value(clients_, id);
}

void store::put_client(std::string_view id, client_cursor cursor) {
  writes().put_client(id, cursor);
  clients_expire_ = std::min<uptime>(
      clients_expire_, std::min(cursor.active_at, running) + cursor_lifetime);
  std::swap(find_or_add(clients_, id).second, cursor);
}

void store::drop_replies(std::string_view id, client_cursor& cursor) {
  if (!std::exchange(cursor.replies, {}).empty())
    writes().put_client(id, cursor);
}

// The time may have gone back, and a move may have lost some of the uptime.
void store::scrub_clients(wall_time now) {
  for (auto& [id, cursor] : clients_)
    if (cursor.used < now - scrub_age || cursor.active_at < running - scrub_age)
      drop_replies(id, cursor);
}

// -- expiry -------------------------------------------------------------------

void store::expire_clients(std::size_t count_max) {
  if (running < clients_expire_)
    return;
  std::vector<text_map<client_cursor>::iterator> idle;
  for (auto next = clients_.begin(); next != clients_.end(); ++next) {
    auto& active_at = next->second.active_at;
    active_at = std::min(active_at, running); // an earlier release resets that
    if (active_at <= running - cursor_lifetime)
      idle.push_back(next);
  }
  clients_expire_ =
      idle.size() < clients_.size() ? running + cursor_lifetime : uptime::max();
  std::ranges::stable_sort(idle, std::greater{},
                           [](auto one) { return one->second.active_at; });
  for (; idle.size() > count_max; idle.pop_back()) {
    auto& [id, cursor] = *idle.back();
    watermark_ = std::max(watermark_, cursor.used); // [INV-ENTITY-7]
    writes().erase(table::clients, id);
    clients_.erase(idle.back());
  }
  for (auto one : idle)
    drop_replies(one->first, one->second);
}

} // namespace troupe::entities
