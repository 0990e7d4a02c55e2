#include <troupe/cluster/entity/host/host.hpp>

#include <algorithm>

#include <boost/container/static_vector.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/client_session.hpp>
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/views/index_reader.hpp>

namespace troupe::entities {

namespace {

constexpr std::size_t reads_max = 128; // that one batch starts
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
    : parts_(type, where, environment, [this](const batch_item& item) {
        return run(item, parts_.handlers.handler_for(item.kind, item.type));
      }) {
}

void host::start(epoch owner_epoch, const region_growth& growth) {
  context_.ownership =
      joined_fields(parts_.config.partition, owner_epoch.value);
  context_.last_timer_seed = hash_of(context_.ownership);
  data_.retry_lead += retry_delay_max; // it may run a corrected program
  parts_.sender.start(owner_epoch);
  parts_.limiter.forget_marks();
  data_.queues().start();
  data_.recorded().start();
  for (auto* steps : data_.holds_and_receipts()) {
    steps->now = std::chrono::floor<uptime>(context_.environment.read_clock());
    steps->start();
  }
  if (context_.objects) {
    context_.objects->start();
    parts_.transfers->start(hash_of(context_.ownership));
  }
  context_.object_records.start();
  parts_.splits.start(growth);
}

void host::begin_step(moment now) {
  context_.now = now;
  context_.budget.begin(now.steady);
  writability_ = context_.environment.writability();
  if (auto newest = context_.environment.newest_format();
      !data_.has(newest) && !parts_.splits.is_switching() && is_writable()) {
    data_.upgrade_to(newest);
    parts_.splits.restart_copy(); // it lacks the tables of this format
  }
  if (parts_.splits.is_settled())
    parts_.split_pace.idled(data_.insertions());
  data_.timers().set_time(now.wall);
  auto since = counted_until_.value_or(now.steady);
  auto elapsed = std::chrono::floor<std::chrono::seconds>(now.steady - since);
  data_.running += elapsed;
  counted_until_ = since + elapsed;
  context_.clock = data_.running + data_.retry_lead
                   + std::chrono::floor<uptime>(now.steady - *counted_until_);
  data_.holds().now = data_.receipts().now =
      std::chrono::floor<uptime>(now.steady);
  data_.contention().now = now.steady;
  data_.views().now = now.wall;
  data_.jobs().clock = context_.clock;
  context_.release = context_.environment.cluster_release();
  if (takes_results())
    parts_.views.adopt();
}

void host::end_step() {
  TROUPE_ASSERT(
      source_.empty(),
      "[INV-ENTITY-1] a step ends without the cursor of its messages");
  // A job's next call shares a log entry with the cause, and saves a commit.
  while (!data_.jobs().woken.empty() && takes_results()
         && !context_.budget.is_spent())
    parts_.jobs.run_woken();
  if (data_.writes().is_urgent() && takes_results()) // saves a log entry
    parts_.results.erase_confirmed();
  if (context_.objects) {
    context_.objects->flush(); // [INV-ENTITY-1]
    context_.objects->keep_only(context_.own());
  }
  parts_.splits.flush();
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
  if (header.modulus != parts_.splits.modulus()) // [INV-SPLIT-1]
    return {is_being_split.code, std::string{is_being_split.bytes}, {}};
  if (data_.is_upgrading())
    return {errc::overloaded, std::string{is_catching_up}, {}};
  parts_.split_pace.served(now_.steady);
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
  parts_.handlers.trim();
  std::string{}.swap(control_reply_);
  parts_.results.trim();
  if (reply.empty() && is_lagging())
    return {errc::overloaded, std::string{is_catching_up}, {}};
  return {};
}

std::set<record_name> host::uncached_records(std::string_view batch) {
  std::set<record_name> missing;
  batch_header header;
  if (!header.read(batch) || header.modulus == 0)
    return missing;
  data_.clients().cursors.add_if_uncached(header.client, missing);
  for (batch_item item; missing.size() < reads_max && item.read(batch);)
    add_uncached(item, missing);
  return missing;
}

void host::add_uncached(const batch_item& item,
                        std::set<record_name>& missing) {
  if (item.is_read_ahead)
    return;
  auto before = missing.size();
  data_.states().add_if_uncached(item.key, missing);
  // A handler that uses no timer leaves the names uncached for good.
  if (missing.size() > before && data_.timers().schedule.count > 0)
    data_.timers().names.add_if_uncached(item.key, missing);
  if (item.idempotency_key.empty())
    return;
  auto id = reply_id_of(item);
  data_.recorded().replies.add_if_uncached(id, missing);
  data_.recorded().usage.add_if_uncached(id.substr(0, ordered_number_bytes),
                                         missing);
}

failure host::run_cached(std::string_view batch, std::string& reply) {
  auto rest = batch;
  batch_header header;
  if (!header.read(rest) || parts_.splits.modulus() != header.modulus)
    return run_batch(batch, reply); // it refuses
  auto header_bytes = batch.size() - rest.size(), cached_bytes = header_bytes;
  std::set<std::string_view> unread;
  for (batch_item item; unread.size() < reads_max && item.read(rest);) {
    std::set<record_name> missing;
    add_uncached(item, missing);
    if (!missing.empty())
      unread.insert(item.key);
    if (unread.empty())
      cached_bytes = batch.size() - rest.size();
  }
  std::string results;
  if (cached_bytes > header_bytes)
    if (auto why = run_batch(batch.substr(0, cached_bytes), results))
      return why;
  for (auto key : unread)
    unread_key{key}.write(reply);
  reply += results;
  return {};
}

std::set<record_name> host::uncached_states(std::string_view request) {
  return entities::uncached_states(data_, request, reads_max);
}

failure host::run_query(std::string_view request, std::string& reply) {
  return read_index(data_, {parts_.config.partition, parts_.splits.modulus()},
                    request, reply);
}

void host::poll(std::uint64_t ticket, request_kind kind,
                std::string_view request) {
  if (kind == request_kind::watch)
    data_.watches.poll(now_.steady, ticket, request);
  else
    parts_.results.poll(ticket, request);
}

std::vector<watch_table::answer> host::take_answers(bool is_moving) {
  auto modulus = is_moving ? 0 : parts_.splits.modulus();
  std::vector<watch_table::answer> answers;
  if (parts_.results.has_polls())
    answers = parts_.results.take_answers({parts_.config.partition, modulus});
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
    if (!is_writable() || !parts_.splits.receive(item))
      return is_not_ready.write(reply);
    item_result{}.write(reply);
  }
}

void host::switch_source(std::string_view next) {
  if (source_cursor_ > data_.last_from(source_)) {
    data_.put_source(source_, source_cursor_);
    TROUPE_ASSERT(
        data_.writes().delays_replies(),
        "[INV-ENTITY-3] an acknowledgement would leave before its commit");
  }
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
    if (item.type == job_reply_type)
      parts_.jobs.receive(item.payload);
    else if (item.type == resolve_type)
      parts_.decisions.receive(item);
    else if (bypasses_inbox(item.type))
      parts_.gate.deliver(item, others_wait);
    else
      parts_.inboxes.deliver(item, others_wait);
  }
  reported_ = parts_.limiter.of_message(item.key, item.type);
  return {.pressure = reported_.level,
          .is_wide = reported_.is_wide,
          .cause = reported_.cause};
}

item_result host::receive_call(const batch_item& item,
                               client_session& session) {
  auto* to = parts_.handlers.handler_for(item.kind, item.type);
  bool is_gated = needs_gate(item);
  bool is_read = to && to->read_only && item.idempotency_key.empty();
  auto* control = control_call::of(item);
  if (control && control->access == control_access::reads)
    return {.result = run(item, to)};
  if (is_read && !is_gated)
    return deadlines_.admit(
        item, [&] { return item_result{.result = run(item, to)}; });
  // A read that ran at once before has left no reply, and may run again.
  if (session.has_seen(item.number.counter))
    if (auto known = session.repeat(item.number.counter);
        !is_read || known.code != errc::outcome_unknown)
      return {.result = known};
  if (session.is_expired())
    return call_is_too_old;
  if (!is_writable())
    return disk_is_full;
  return deadlines_.admit(item, [&] {
    auto result = !item.idempotency_key.empty() ? run_once(item, to)
                  : is_gated ? run_gated(item, session.client(), is_read)
                             : run(item, to);
    session.record(item.number.counter, result);
    return item_result{.result = result};
  });
}

bool host::needs_gate(const batch_item& item) {
  if (item.kind == item_kind::control) {
    auto* control = control_call::of(item);
    if (!control || control->access != control_access::changes_entity)
      return starts_transaction(item.type);
  }
  return parts_.gate.must_wait(item.key); // [INV-TX-3]
}

outcome host::run_gated(batch_item item, std::string_view client,
                        bool is_read) {
  auto key = deferral_key(client, item.number.counter, is_read);
  item.idempotency_key = key;
  auto refusal = parts_.results.check_quota(item);
  return refusal ? *refusal : parts_.gate.admit(item);
}

outcome host::run_once(const batch_item& item, const method* to) {
  if (auto known = parts_.results.find(item))
    return *known;
  if (auto refusal = parts_.results.check_quota(item))
    return *refusal;
  auto result = needs_gate(item) ? parts_.gate.admit(item) : run(item, to);
  // After any other error nothing has happened, and a repetition may succeed.
  if ((result.code == errc::none && result.type != deferred_type)
      || result.code == errc::rejected)
    parts_.results.record(item, result);
  TROUPE_ASSERT(result.type != deferred_type
                    || data_.recorded().find(reply_id_of(item)),
                "[INV-TX-6] a deferred call is not recorded");
  return result;
}

outcome host::run(const batch_item& item, const method* to) {
  if (item.kind != item_kind::control)
    return parts_.handlers.call(item, to);
  if (context_.objects)
    context_.objects->flush();
  auto* control = control_call::of(item);
  auto reply = control ? control->run(parts_, item) : unknown_command;
  return {reply.code, control_type_ = std::move(reply.type),
          control_reply_ = std::move(reply.bytes)};
}

outcome host::run_single(std::string_view key, std::string_view type,
                         std::string_view payload, std::string_view trace) {
  parts_.split_pace.served(now_.steady);
  auto* to = parts_.handlers.handler_for(item_kind::call, type);
  if (!can_write() && to && !to->read_only)
    return writability_ != write_access::failed
               ? outcome{errc::overloaded, {}, is_catching_up}
               : disk_is_full.result;
  if (!data_.holds().reserve(key, parts_.gate.must_wait(key)))
    return {errc::overloaded,
            {},
            "a transaction holds the entity, or its object is being loaded"};
  return parts_.handlers.call(
      {.key = key, .type = type, .payload = payload, .trace = trace}, to);
}

// -- subscriptions ------------------------------------------------------------

std::pair<errc, std::string> host::join(const proto::TopicJoin& join,
                                        std::string_view key,
                                        topics::encoded_message request) {
  auto& all = context_.type.subscriptions;
  if (std::ranges::count(all, request.type,
                         &calls::region_api::method::request_type)
      == 0)
    return {errc::unknown_type, "entity '" + std::string{context_.type.name}
                                    + "' has no subscription for "
                                    + std::string{request.type}};
  auto& table = *context_.environment.topic_table;
  if (auto refusal = table.check_join(join, key))
    return {errc::none, std::move(*refusal)};
  auto* to =
      parts_.handlers.handler_for(item_kind::internal_call, request.type);
  if ((!can_write() && !to->read_only)
      || !data_.holds().reserve(key, parts_.gate.must_wait(key)))
    return {errc::none, table.retry_answer()};
  auto result = parts_.handlers.call(
      {.key = key, .type = request.type, .payload = request.bytes}, to);
  if (result.code != errc::none)
    return {result.code, std::string{result.bytes}};
  if (auto limit = context_.environment.publication_bytes_max;
      result.bytes.size() > limit)
    return {errc::message_too_large,
            limit_exceeded(errc::message_too_large, "the welcome",
                           result.bytes.size(), limit)
                .detail};
  return {errc::none,
          table.add(join, key, request, {result.type, result.bytes})};
}

// It is a message, so it waits behind a hold, and is parked if it fails.
void host::tell_presence() {
  if (!takes_results())
    return;
  auto change = context_.environment.topic_table->subscribers().take_change();
  if (auto type = presence_type(change.type()); context_.type.find_method(type))
    parts_.inboxes.deliver({.key = change.key(),
                            .type = type,
                            .payload = change.SerializeAsString()},
                           false);
}

// -- time ---------------------------------------------------------------------

void host::run_due() {
  duties_.run(is_writable());
  parts_.handlers.trim();
}

bool host::is_idle() {
  return data_.window().empty() && duties_.is_idle();
}

// For the work that the owner does at the end of any step.
std::chrono::nanoseconds host::time_to_next_step() {
  using namespace std::chrono_literals;
  auto wait = duty::never;
  auto wake_in = [&](duty::time x) { wait = std::min(wait, x); };
  if (parts_.splits.is_ready())
    wake_in(splitter::report_interval);
  if (parts_.results.has_polls())
    wake_in(1s);
  if (parts_.limiter.has_marks())
    wake_in(backpressure::probe_interval / 2);
  if (auto next = data_.watches.next_deadline())
    wake_in(*next - now_.steady);
  if (!data_.window().empty() || data_.writes().size() > 0)
    wake_in(100ms); // to collect acknowledgements and write the deletions
  return wait;
}

std::optional<std::chrono::nanoseconds> host::time_to_wake() {
  using namespace std::chrono_literals;
  auto wait = std::min(duties_.time_to_work(), time_to_next_step());
  if (wait == duty::never)
    return std::nullopt;
  return std::max<duty::time>(wait, is_writable()  ? 1ms
                                    : is_lagging() ? 20ms
                                                   : 1000ms);
}

// -- sending ------------------------------------------------------------------

sequence host::last_sent() const {
  TROUPE_ASSERT(
      !data_.writes().is_urgent(),
      "[INV-ENTITY-2] the outbox is released before its writes are logged");
  return parts_.splits.holds_outbox() ? sequence{} : parts_.sender.last_sent();
}

void host::effect_returned(sequence number,
                           std::optional<std::string_view> error) {
  if (!parts_.mirrors.has_batch(number))
    parts_.sender.put_back(number, error.has_value());
  else if (parts_.sender.withdraw(number) && error)
    parts_.mirrors.failed(number, *error);
}

void host::effect_finished(sequence number, std::string_view type,
                           std::string_view result) {
  if (parts_.mirrors.has_batch(number) && parts_.sender.withdraw(number))
    return parts_.mirrors.finished(number, result);
  if (auto entry = parts_.sender.finish(number); entry && !type.empty())
    parts_.inboxes.deliver({.key = entry->key,
                            .type = type,
                            .payload = result,
                            .trace = entry->trace.packed()},
                           true);
}

} // namespace troupe::entities
