#include <troupe/cluster/entity/host/host.hpp>

#include <algorithm>

#include <boost/container/static_vector.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/client_session.hpp>
#include <troupe/cluster/entity/views/index_reader.hpp>

namespace troupe::entities {

namespace {

constexpr item_result disk_is_full{
    item_result::status::not_run,
    {errc::overloaded,
     {},
     "a disk of the entity's partition is full or failing"}};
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
  bool is_last() const { return next_ == group_.size() && rest_.empty(); }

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
      environment_(environment),
      data_(where.records) {
}

void host::start(epoch owner_epoch, const region_growth& growth) {
  context_.ownership = joined_fields(config_.partition, owner_epoch.value);
  context_.last_timer_seed = hash_of(context_.ownership);
  data_.retry_lead += std::chrono::minutes{1}; // it may run a corrected program
  outbox_.start(owner_epoch);
  limiter_.forget_marks();
  data_.queues().start();
  data_.holds().now = std::chrono::floor<uptime>(environment_.read_clock());
  data_.holds().start();
  splitter_.follow(growth);
}

void host::begin_step(moment now) {
  context_.now = now;
  context_.budget.begin(now.steady);
  writability_ = environment_.writability();
  if (!data_.pages_queues() && !splitter_.is_switching() && is_writable()
      && environment_.may_page_queues()) {
    data_.begin_paging();
    splitter_.restart_copy(); // it lacks the cursors
  }
  if (splitter_.is_settled())
    split_pacer_.idled(data_.insertions());
  data_.timers().set_time(now.wall);
  auto since = counted_until_.value_or(now.steady);
  auto elapsed = std::chrono::floor<std::chrono::seconds>(now.steady - since);
  data_.running += elapsed;
  counted_until_ = since + elapsed;
  context_.clock = data_.running + data_.retry_lead
                   + std::chrono::floor<uptime>(now.steady - *counted_until_);
  data_.holds().now = std::chrono::floor<uptime>(now.steady);
  data_.views().now = now.wall;
  if (takes_results())
    views_.adopt();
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
  if (data_.is_migrating())
    return {errc::overloaded, std::string{is_catching_up}, {}};
  split_pacer_.served(now_.steady);
  client_session session{data_, header, now_.wall};
  reply.reserve(batch.size() / 4 + 32);
  batch_reader items{batch, data_.states().cache()};
  auto& budget = context_.budget;
  bool releases = false;
  for (; items.has_next() && reply.size() < data_.limits.step_bytes
         && !budget.is_spent();
       budget.count()) {
    auto& item = items.next();
    releases = item.kind == item_kind::control && item.type == release_type;
    auto result = item.kind == item_kind::message
                      ? receive_message(item, !items.is_last())
                  : releases ? item_result{}
                             : receive_call(item, session);
    if (result.state == item_result::status::not_run && is_lagging())
      break;
    result.write(reply);
  }
  is_backlogged_ = items.has_next() && !is_lagging();
  switch_source({});
  session.close(); // in the same list as the calls' writes [INV-ENTITY-1]
  if (releases && is_writable())
    data_.clients().drop_replies(header.client);
  executor_.trim();
  std::string{}.swap(control_reply_);
  results_.trim();
  if (reply.empty() && is_lagging())
    return {errc::overloaded, std::string{is_catching_up}, {}};
  return {};
}

std::set<record_name> host::uncached_records(std::string_view batch) {
  constexpr std::size_t records_max = 128;
  std::set<record_name> missing;
  batch_header header;
  if (!header.read(batch) || header.modulus == 0)
    return missing;
  data_.clients().cursors.add_if_uncached(header.client, missing);
  for (batch_item item; missing.size() < records_max && item.read(batch);) {
    auto before = missing.size();
    data_.states().add_if_uncached(item.key, missing);
    // A handler that uses no timer leaves the names uncached for good.
    if (missing.size() > before && data_.timers().schedule.count > 0)
      data_.timers().names.add_if_uncached(item.key, missing);
    if (item.idempotency_key.empty())
      continue;
    auto id = reply_id_of(item);
    data_.recorded().replies.add_if_uncached(id, missing);
    data_.recorded().usage.add_if_uncached(id.substr(0, ordered_number_bytes),
                                           missing);
  }
  return missing;
}

failure host::run_query(std::string_view request, std::string& reply) {
  return read_index(data_, {config_.partition, splitter_.modulus()}, request,
                    reply);
}

void host::poll(std::uint64_t ticket, request_kind kind,
                std::string_view request) {
  if (kind == request_kind::watch)
    data_.watches.poll(now_.steady, ticket, request);
  else
    results_.poll(ticket, request);
}

std::vector<watch_table::answer> host::take_answers(bool is_moving) {
  auto modulus = is_moving ? 0 : splitter_.modulus();
  std::vector<watch_table::answer> answers;
  if (results_.has_polls())
    answers = results_.take_answers({config_.partition, modulus});
  if (!data_.watches.is_idle())
    for (auto& one :
         data_.watches.take_answers(now_.steady, modulus, data_.states()))
      answers.push_back(std::move(one));
  return answers;
}

void host::receive_transfers(std::string_view items, std::string& reply) {
  constexpr item_result is_not_ready{
      item_result::status::not_run,
      {errc::overloaded, {}, "the new partition cannot take its records yet"}};
  for (batch_item item; !context_.budget.is_spent() && item.read(items);
       context_.budget.count()) {
    if (!is_writable() || !splitter_.receive(item))
      return is_not_ready.write(reply);
    item_result{}.write(reply);
  }
}

void host::switch_source(std::string_view next) {
  if (source_cursor_ > data_.last_from(source_))
    data_.put_source(source_, source_cursor_);
  source_ = next;
  source_cursor_ = data_.last_from(next);
}

// Backlogs never refuse a message. [INV-ENTITY-8]
item_result host::receive_message(const batch_item& item, bool others_wait) {
  if (item.source != source_)
    switch_source(item.source);
  if (item.number > source_cursor_) {
    if (!is_writable())
      return disk_is_full;
    source_cursor_ = item.number;
    if (is_transaction_type(item.type))
      gate_.deliver(item);
    else
      inboxes_.deliver(item, others_wait);
  }
  reported_ = limiter_.of_message(item.key, item.type);
  return {.pressure = reported_.level,
          .is_wide = reported_.is_wide,
          .cause = data_.pages_queues() ? reported_.cause : std::string_view{}};
}

item_result host::receive_call(const batch_item& item,
                               client_session& session) {
  auto* to = executor_.handler_for(item.kind, item.type);
  bool is_gated = needs_gate(item);
  bool is_read = to && to->read_only && item.idempotency_key.empty();
  if (is_query(item) || (is_read && !is_gated))
    return {.result = run(item, to)};
  // A read that ran at once before has left no reply, and may run again.
  if (session.has_seen(item.number.counter))
    if (auto known = session.repeat(item.number.counter);
        !is_read || known.code != errc::outcome_unknown)
      return {.result = known};
  if (session.is_expired())
    return call_is_too_old;
  if (!is_writable())
    return disk_is_full;
  auto result = !item.idempotency_key.empty() ? run_once(item, to)
                : is_gated ? run_gated(item, session.client(), is_read)
                           : run(item, to);
  session.record(item.number.counter, result);
  return {.result = result};
}

bool host::needs_gate(const batch_item& item) {
  if (item.kind == item_kind::control && item.type != erase_type
      && item.type != import_type)
    return item.type == atomic_type;
  return gate_.must_wait(item.key); // [INV-TX-3]
}

outcome host::run_gated(batch_item item, std::string_view client,
                        bool is_read) {
  auto key = deferral_key(client, item.number.counter, is_read);
  item.idempotency_key = key;
  auto refusal = results_.check_quota(item);
  return refusal ? *refusal : gate_.admit(item);
}

outcome host::run_once(const batch_item& item, const method* to) {
  if (auto known = results_.find(item))
    return *known;
  if (auto refusal = results_.check_quota(item))
    return *refusal;
  auto result = needs_gate(item) ? gate_.admit(item) : run(item, to);
  // After any other error nothing has happened, and a repetition may succeed.
  if ((result.code == errc::none && result.type != deferred_type)
      || result.code == errc::rejected)
    results_.record(item, result);
  TROUPE_ASSERT(result.type != deferred_type
                    || data_.recorded().find(reply_id_of(item)),
                "[INV-TX-6] a deferred call is not recorded");
  return result;
}

outcome host::run(const batch_item& item, const method* to) {
  return item.kind == item_kind::control ? run_control(item)
                                         : executor_.call(item, to);
}

outcome host::run_single(std::string_view key, std::string_view type,
                         std::string_view payload, std::string_view trace) {
  split_pacer_.served(now_.steady);
  auto* to = executor_.handler_for(item_kind::call, type);
  if (!can_write() && to && !to->read_only)
    return writability_ != write_access::failed
               ? outcome{errc::overloaded, {}, is_catching_up}
               : disk_is_full.result;
  if (!data_.holds().reserve(key, gate_.must_wait(key)))
    return {errc::overloaded, {}, "a transaction holds the entity"};
  return executor_.call(
      {.key = key, .type = type, .payload = payload, .trace = trace}, to);
}

// -- time ---------------------------------------------------------------------

// Each kind of background work gets at least one page per step.
template <class F>
void host::work_in_pages(F page) {
  while (is_writable() && page()
         && data_.writes().size() < data_.limits.step_bytes
         && !environment_.is_out_of_time())
    continue;
}

void host::run_due() {
  if (data_.is_migrating())
    return work_in_pages([this] {
      data_.migrate_page(now_.wall);
      return data_.is_migrating();
    });
  if (splitter_.modulus() > 0) {
    if (is_writable())
      scheduler_.run();
    if (survey_.time_to_work() <= survey::time{})
      survey_.work();
  }
  run_maintenance();
}

std::chrono::nanoseconds host::time_to_split_page() const {
  if (!splitter_.has_work())
    return std::chrono::nanoseconds::max();
  return splitter_.may_rest()
             ? split_pacer_.next_page(data_.insertions()) - now_.steady
             : std::chrono::nanoseconds{};
}

void host::run_maintenance() {
  bool has_keys = splitter_.modulus() > 0;
  if (time_to_split_page().count() <= 0)
    work_in_pages([this] {
      auto began = environment_.read_clock();
      splitter_.work();
      split_pacer_.worked(began, environment_.read_clock(), data_.insertions());
      return time_to_split_page().count() <= 0;
    });
  if (auto& timers = data_.timers(); has_keys && timers.is_rewinding())
    work_in_pages([&] {
      timers.rewind_page(now_.wall, {config_.partition, splitter_.modulus()});
      return timers.is_rewinding();
    });
  if (has_keys && data_.needs_counting())
    data_.count_page();
  if (is_writable() && has_keys) {
    if (views_.time_to_work().count() <= 0)
      views_.work();
    mirrors_.work();
    gate_.sweep();
    work_in_pages([this] {
      return data_.recorded().expire(now_.wall, data_.running, context_.own());
    });
    work_in_pages([this] {
      return data_.clients().expire(data_.running, config_.idle_cursors,
                                    data_.limits.page_records);
    });
  }
  executor_.trim();
}

bool host::is_idle() {
  constexpr auto never = std::chrono::nanoseconds::max();
  auto queued = data_.queues().total_of();
  auto timer = data_.timers().schedule.earliest();
  return data_.window().empty() && data_.holds().keys().empty()
         && queued.items == queued.parked_items
         && (!timer || *timer > now_.wall) && views_.time_to_work() == never
         && mirrors_.time_to_work() == never;
}

// The wall clock may be set forward, so waits for it are limited.
std::optional<std::chrono::nanoseconds> host::time_to_wake() {
  using namespace std::chrono_literals;
  auto wait = std::chrono::nanoseconds::max();
  auto wake_in = [&](std::chrono::nanoseconds x) { wait = std::min(wait, x); };
  auto wake_at = [&](wall_time time, std::chrono::milliseconds wait_max) {
    wake_in(std::clamp(time, now_.wall, now_.wall + wait_max) - now_.wall);
  };
  bool has_keys = splitter_.modulus() > 0;
  wake_in(time_to_split_page());
  if (data_.is_migrating() || (has_keys && data_.timers().is_rewinding()))
    wake_in(0ms);
  else if (splitter_.is_ready())
    wake_in(splitter::report_interval);
  if (auto next = data_.timers().schedule.earliest(); next && has_keys)
    wake_at(*next, 1s);
  if (auto next = data_.recorded().expiries.earliest(); next && has_keys)
    wake_at(*next + 200ms, 1min); // late, to expire many records with one write
  if (auto next = data_.clients().next_expiry();
      next < uptime::max() && has_keys)
    wake_in(std::min<uptime>(next - data_.running, 1min));
  if (has_keys)
    wake_in(std::min({scheduler_.time_to_turn(), survey_.time_to_work(),
                      views_.time_to_work(), mirrors_.time_to_work(),
                      gate_.time_to_sweep()}));
  if (has_keys && data_.needs_counting())
    wake_in(20ms);
  if (results_.has_polls())
    wake_in(1s);
  if (limiter_.has_marks())
    wake_in(backpressure::probe_interval / 2);
  if (auto next = data_.watches.next_deadline())
    wake_in(*next - now_.steady);
  if (!data_.window().empty() || data_.writes().size() > 0)
    wake_in(100ms); // to collect acknowledgements and write the deletions
  if (wait == std::chrono::nanoseconds::max())
    return std::nullopt;
  return std::max<std::chrono::nanoseconds>(wait, is_writable()  ? 1ms
                                                  : is_lagging() ? 20ms
                                                                 : 1000ms);
}

// -- sending ------------------------------------------------------------------

void host::effect_returned(sequence number,
                           std::optional<std::string_view> error) {
  if (!mirrors_.has_batch(number))
    outbox_.put_back(number, error.has_value());
  else if (outbox_.withdraw(number) && error)
    mirrors_.finished(number, error);
}

void host::effect_finished(sequence number, std::string_view type,
                           std::string_view result) {
  if (mirrors_.has_batch(number) && outbox_.withdraw(number))
    return mirrors_.finished(number, std::nullopt);
  if (auto entry = outbox_.finish(number); entry && !type.empty())
    inboxes_.deliver({.key = entry->key,
                      .type = type,
                      .payload = result,
                      .trace = entry->trace.packed()},
                     true);
}

} // namespace troupe::entities
