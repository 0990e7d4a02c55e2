#include <troupe/cluster/entity/host.hpp>

#include <algorithm>

#include <boost/container/static_vector.hpp>

#include <troupe/cluster/entity/client_session.hpp>

namespace troupe::entities {

namespace {

constexpr std::size_t step_bytes_max = 1u << 20;
constexpr std::size_t step_items_max = 4096;

constexpr item_result disk_is_full{
    item_result::status::not_run,
    {errc::overloaded,
     {},
     "a disk of the entity's partition is full or too slow"}};
constexpr item_result call_is_too_old{item_result::status::not_run,
                                      {errc::expired,
                                       {},
                                       "the call is too old to deduplicate: it "
                                       "was stalled, or the time has jumped"}};

/// Reads items in groups, and prefetches their states.
class batch_reader {
public:
  batch_reader(std::string_view items, const state_table& states)
      : rest_(items), states_(states) {}

  bool has_next() {
    if (next_ == group_.size())
      read_group();
    return !group_.empty();
  }
  const batch_item& next() { return group_[next_++]; }

private:
  static constexpr std::size_t group_max = 16;

  void read_group() {
    boost::container::static_vector<std::size_t, group_max> hashes;
    group_.clear();
    next_ = 0;
    while (!rest_.empty() && group_.size() < group_max) {
      if (group_.emplace_back().read(rest_)) {
        hashes.push_back(states_.prefetch_slot(group_.back().key));
      } else {
        group_.pop_back();
        rest_ = {};
      }
    }
    for (auto hash : hashes)
      states_.prefetch_record(hash);
  }

  std::string_view rest_;
  const state_table& states_;
  boost::container::static_vector<batch_item, group_max> group_;
  std::size_t next_ = 0;
};

} // namespace

host::host(const entity_type& type, config where, host_environment& environment)
    : type_(type),
      config_(where),
      source_(source_name(type.name, where.partition)),
      environment_(environment),
      data_(where.records),
      executor_(type, data_, environment),
      splitter_(type.name, where.partition, data_, executor_, environment,
                where.split_limits) {
}

void host::start(epoch owner_epoch, const region_growth& growth) {
  executor_.start(owner_epoch, {config_.partition, data_.split.modulus});
  splitter_.follow(growth);
  released_ = {};
}

void host::begin_step(moment now) {
  now_ = now;
  writable_ = environment_.is_writable();
  handled_ = 0;
  executor_.set_time(now);
  data_.timers().set_time(now.wall);
  auto since = counted_until_.value_or(now.steady);
  auto elapsed = std::chrono::floor<std::chrono::seconds>(now.steady - since);
  data_.running += elapsed;
  counted_until_ = since + elapsed;
}

// The clock is read after 1, 4, 16, 32, 48, ... items.
bool host::is_step_full() {
  auto count = handled_++;
  return count > 0
         && (count >= step_items_max || data_.writes().size() >= step_bytes_max
             || ((count == 1 || count == 4 || count % 16 == 0)
                 && environment_.is_out_of_time()));
}

bool host::should_end_step() {
  return !writable_ || is_step_full();
}

// -- receiving ----------------------------------------------------------------

failure host::run_batch(std::string_view batch, std::string& reply) {
  batch_header header;
  if (!header.read(batch))
    return {errc::malformed_message, "the batch is malformed", {}};
  if (header.modulus == 0) {
    receive_transfers(batch, reply);
    return {};
  }
  if (header.modulus != splitter_.modulus()) // [INV-SPLIT-1]
    return {is_being_split.code, std::string{is_being_split.bytes}, {}};
  client_session session{data_, header, now_.wall};
  reply.reserve(batch.size() / 4 + 32);
  batch_reader items{batch, data_.states().cache()};
  while (items.has_next() && reply.size() < step_bytes_max && !is_step_full()) {
    auto& item = items.next();
    auto result = item.kind == item_kind::message ? receive_message(item)
                                                  : receive_call(item, session);
    result.write(reply);
  }
  is_backlogged_ = items.has_next();
  session.close(); // in the same list as the calls' writes [INV-ENTITY-1]
  executor_.trim();
  std::string{}.swap(control_reply_);
  std::string{}.swap(repeated_.bytes);
  return {};
}

void host::receive_transfers(std::string_view items, std::string& reply) {
  constexpr item_result is_not_ready{
      item_result::status::not_run,
      {errc::overloaded, {}, "the new partition cannot take its records yet"}};
  for (batch_item item; !is_step_full() && item.read(items);) {
    if (!writable_ || !splitter_.receive(item))
      return is_not_ready.write(reply);
    item_result{}.write(reply);
  }
}

item_result host::receive_message(const batch_item& item) {
  if (item.number <= data_.last_from(item.source))
    return {};
  if (!writable_)
    return disk_is_full;
  data_.put_source(item.source, item.number);
  return {.pressure =
              executor_.deliver(item.key, item.type, item.payload, item.trace)};
}

item_result host::receive_call(const batch_item& item,
                               client_session& session) {
  auto* to = executor_.handler_for(item.kind, item.type);
  if (is_query(item) || (to && to->read_only && item.idempotency_key.empty()))
    return {.result = run(item, to)};
  if (session.has_seen(item.number.counter))
    return {.result = session.repeat(item.number.counter)};
  if (session.is_expired())
    return call_is_too_old;
  if (!writable_)
    return disk_is_full;
  auto result =
      item.idempotency_key.empty() ? run(item, to) : run_once(item, to);
  session.record(item.number.counter, result);
  return {.result = result};
}

std::optional<recorded_reply> host::find_recorded(batch_item call) {
  auto find = [&] {
    auto known = data_.recorded().find(reply_table::id_of(call));
    if (known && !known->is_valid(now_.wall, data_.running))
      known.reset();
    return known;
  };
  if (auto known = find())
    return known;
  auto other = other_spelling(call.idempotency_key);
  call.idempotency_key = other;
  return other.empty() ? std::nullopt : find();
}

outcome host::run_once(const batch_item& item, const method* to) {
  if (auto known = find_recorded(item)) {
    if (!is_same_request(known->fingerprint, item.fingerprint))
      return {errc::conflict,
              {},
              "the idempotency key was already used for a different request"};
    if (known->code == errc::outcome_unknown)
      return {known->code,
              {},
              "the call took effect, but its reply was erased with its entity"};
    repeated_ = std::move(*known);
    return {repeated_.code, repeated_.type, repeated_.bytes};
  }
  auto result = run(item, to);
  auto lifetime = is_temporary_key(item.idempotency_key) ? cursor_lifetime
                                                         : idempotency_lifetime;
  auto held_until = is_procedure_key(item.idempotency_key)
                        ? data_.running + retry_window
                        : uptime{}; // [INV-ENTITY-7]
  // After any other error nothing has happened, and a repetition may succeed.
  if (result.code == errc::none || result.code == errc::rejected)
    data_.recorded().put(reply_table::id_of(item),
                         {now_.wall + lifetime, item.fingerprint, result.code,
                          std::string{result.type}, std::string{result.bytes},
                          std::string{item.key}, held_until});
  return result;
}

outcome host::run(const batch_item& item, const method* to) {
  return item.kind == item_kind::control ? run_control(item)
                                         : executor_.call(item, to);
}

outcome host::run_single(std::string_view key, std::string_view type,
                         std::string_view payload) {
  auto* to = executor_.handler_for(item_kind::call, type);
  if (!writable_ && to && !to->read_only)
    return disk_is_full.result;
  return executor_.call({.key = key, .type = type, .payload = payload}, to);
}

// -- time ---------------------------------------------------------------------

// Each kind of background work gets at least one page per step.
template <class F>
void host::work_in_pages(F page) {
  while (writable_ && page() && data_.writes().size() < step_bytes_max
         && !environment_.is_out_of_time())
    continue;
}

void host::run_due() {
  bool has_keys = splitter_.modulus() > 0;
  for (bool more = has_keys; more && !should_end_step();) {
    more = executor_.retry_next_parked();
    more = executor_.fire_next_timer() || more;
  }
  if (splitter_.has_work())
    work_in_pages([this] {
      splitter_.work();
      return splitter_.has_work();
    });
  if (auto& timers = data_.timers(); has_keys && timers.is_rewinding())
    work_in_pages([&] {
      timers.rewind_page(now_.wall, {config_.partition, splitter_.modulus()});
      return timers.is_rewinding();
    });
  if (writable_ && has_keys) {
    work_in_pages(
        [this] { return data_.recorded().expire(now_.wall, data_.running); });
    data_.expire_clients(config_.idle_cursors);
  }
  executor_.trim();
}

// The wall clock may be set forward, so waits for it are limited.
std::optional<std::chrono::nanoseconds> host::time_to_wake() const {
  using namespace std::chrono_literals;
  auto wait = std::chrono::nanoseconds::max();
  auto wake_in = [&](std::chrono::nanoseconds x) { wait = std::min(wait, x); };
  auto wake_at = [&](wall_time time, std::chrono::milliseconds wait_max) {
    wake_in(std::clamp(time, now_.wall, now_.wall + wait_max) - now_.wall);
  };
  bool has_keys = splitter_.modulus() > 0;
  if (splitter_.has_work() || (has_keys && data_.timers().is_rewinding()))
    wake_in(0ms);
  else if (splitter_.is_ready())
    wake_in(splitter::report_interval);
  if (auto next = data_.timers().schedule.earliest(); next && has_keys)
    wake_at(*next, 1s);
  if (auto next = data_.recorded().expiries.earliest(); next && has_keys)
    wake_at(*next + 1s, 1min); // late, to expire many records with one write
  if (auto next = data_.clients_expire(); next < uptime::max() && has_keys)
    wake_in(std::min<uptime>(next - data_.running, 1min));
  if (auto* next = executor_.retries().next(); next && has_keys)
    wake_in(next->first - now_.steady);
  if (auto next = data_.watches.next_deadline())
    wake_in(*next - now_.steady);
  if (!data_.outbox().empty() || data_.writes().size() > 0)
    wake_in(100ms); // to collect acknowledgements and write the deletions
  if (wait == std::chrono::nanoseconds::max())
    return std::nullopt;
  return std::max<std::chrono::nanoseconds>(wait, writable_ ? 1ms : 1000ms);
}

// -- sending ------------------------------------------------------------------

std::vector<outgoing_ptr> host::release(sequence committed) {
  std::vector<outgoing_ptr> entries;
  auto& outbox = data_.outbox();
  for (auto i = outbox.upper_bound(released_);
       i != outbox.end() && i->first <= committed; ++i) {
    entries.push_back(i->second);
    released_ = i->first;
  }
  return entries;
}

void host::acknowledged(sequence number, std::uint8_t pressure) {
  if (pressure > 0)
    if (auto found = data_.outbox().find(number); found != data_.outbox().end())
      executor_.slow_down(found->second->to, pressure);
  data_.erase_outgoing(number);
}

void host::effect_finished(sequence number, std::string_view type,
                           std::string_view result) {
  auto found = data_.outbox().find(number);
  if (found == data_.outbox().end())
    return;
  auto entry = found->second;
  acknowledged(number, type.empty()
                           ? 0
                           : executor_.deliver(entry->key, type, result,
                                               entry->trace.packed()));
}

} // namespace troupe::entities
