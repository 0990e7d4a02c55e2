#include <troupe/cluster/entity/transactions/call_results.hpp>

namespace troupe::entities {

// After any other error nothing has happened, and a repetition may succeed.
static bool is_final(errc code) {
  return code == errc::none || code == errc::rejected
         || code == errc::outcome_unknown;
}

static outcome outcome_in(const recorded_reply& known) {
  if (known.code == errc::outcome_unknown && known.bytes.empty())
    return {known.code, {}, reply_is_erased};
  return {known.code, known.type, known.bytes};
}

std::optional<outcome> call_results::find(batch_item call) {
  auto look_up = [&] {
    auto known = data_.recorded().find(reply_id_of(call));
    if (!known || !is_final(known->code)
        || !known->is_valid(context_.now.wall, data_.running))
      return false;
    found_ = std::move(*known);
    return true;
  };
  std::string other;
  if (!look_up()) {
    call.idempotency_key = other = other_spelling(call.idempotency_key);
    if (other.empty() || !look_up())
      return std::nullopt;
  }
  if (!is_same_request(found_.fingerprint, call.fingerprint))
    return outcome{
        errc::conflict,
        {},
        "the idempotency key was already used for a different request"};
  return found_.type == deferred_type ? ticket_for(call) : outcome_in(found_);
}

// Reads leave half of the quota to other calls.
std::optional<outcome> call_results::check_quota(const batch_item& call) const {
  if (is_from_job(call)) {
    // Half of the limit remains for the transactions of callers.
    auto from = reply_address::from(call.idempotency_key);
    auto& window = data_.window();
    if (auto limit = data_.limits.hold_bytes / 2;
        window.memory() < limit
        || window.bytes_for(outbox_.destination_of(from.region, from.key))
               < limit)
      return std::nullopt;
    return outcome{errc::overloaded, {}, "too many replies are on their way"};
  }
  auto quota =
      data_.reply_quota() / (is_deferred_read(call.idempotency_key) ? 2 : 1);
  if (!data_.recorded().is_over_quota(call.key, quota))
    return std::nullopt;
  return outcome{errc::overloaded,
                 {},
                 "the entity's recorded replies have reached their quota: it "
                 "takes new idempotency keys when earlier ones have expired"};
}

// The refusal of a probe says nothing about its call. [INV-JOB-2]
void call_results::reply_to_job(const batch_item& call, const outcome& result,
                                std::string_view quoted) {
  if (call.type == probe_type && result.code != call_is_lost.code)
    return;
  auto to = reply_address::from(call.idempotency_key);
  outbox_.enqueue(
      {.to = outbox_.destination_of(to.region, to.key),
       .key = std::string{to.key},
       .type = std::string{job_reply_type},
       .payload = job_reply{call.idempotency_key, result, quoted}.text(),
       .since = context_.now.wall});
}

void call_results::record(const batch_item& call, const outcome& result,
                          std::string_view quoted) {
  if (is_from_job(call))
    return reply_to_job(call, result, quoted);
  auto key = call.idempotency_key;
  uptime lifetime =
      is_temporary_key(key) ? cursor_lifetime : idempotency_lifetime;
  auto held_until = is_procedure_key(key) ? data_.running + retry_window
                                          : uptime{};   // [INV-ENTITY-7]
  if (is_deferral_key(key) || !is_final(result.code)) { // only for the poll
    lifetime = is_deferred_read(key) ? uptime{read_result_lifetime}
                                     : uptime{result_lifetime};
    held_until = data_.running + lifetime / 2;
  }
  auto id = reply_id_of(call);
  if (!is_deferral_key(key) || is_deferred_read(key)) // others run only once
    data_.recorded().erase(id);
  data_.recorded().add(id, {context_.now.wall + lifetime, call.fingerprint,
                            result.code, std::string{result.type},
                            std::string{result.bytes}, std::string{call.key},
                            held_until, std::string{quoted}});
  if (awaited_.empty())
    return;
  for (auto next = awaited_.lower_bound({id, 0});
       next != awaited_.end() && next->first == id; ++next)
    unchecked_.insert(next->second);
}

outcome call_results::ticket_for(const batch_item& call) {
  found_.bytes = ticket{call.type, call.idempotency_key}.text();
  return {errc::none, deferred_type, found_.bytes};
}

outcome call_results::defer(const batch_item& call) {
  if (!is_deferral_key(call.idempotency_key))
    record(call, {errc::none, deferred_type}); // [INV-TX-6]
  return ticket_for(call);
}

// -- polls --------------------------------------------------------------------

void call_results::poll(std::uint64_t number, std::string_view ids) {
  auto& added = polls_[number] = {context_.now.steady + std::chrono::seconds{1},
                                  std::string{ids}};
  ids = added.request;
  for (std::string_view id; take_fields(ids, id);)
    if (id.size() == reply_id_bytes)
      awaited_.emplace(added.ids.emplace_back(id), number);
    else if (id.size() == reply_id_bytes + 1 && id.ends_with(confirmation_mark)
             && confirmed_.size() < value_bytes_max)
      confirmed_.append(id.substr(0, reply_id_bytes));
  unchecked_.insert(number);
}

void call_results::erase_confirmed() {
  auto count = std::min(confirmed_.size() / reply_id_bytes,
                        16 * data_.limits.page_records);
  for (; count > 0; --count) {
    auto rest = confirmed_.size() - reply_id_bytes;
    if (auto id = std::string_view{confirmed_}.substr(rest);
        context_.own().has_hash(entity_hash(table::recorded, id)))
      data_.recorded().erase(id);
    confirmed_.resize(rest);
  }
}

watch_table::answer call_results::answer_to(std::uint64_t number,
                                            key_range own) {
  watch_table::answer out{.ticket = number};
  for (auto& id : polls_.at(number).ids) {
    out.is_refused = !own.has_hash(entity_hash(table::recorded, id));
    if (out.is_refused || out.reply.size() >= batch_bytes_max)
      break;
    if (auto known = data_.recorded().find(id);
        known && known->type != deferred_type) {
      auto result = outcome_in(*known);
      put_fields(out.reply, id, result.code, result.type, result.bytes);
    }
  }
  return out;
}

void call_results::close(std::uint64_t number) {
  auto closed = polls_.extract(number);
  for (auto& id : closed.mapped().ids)
    awaited_.erase({id, number});
}

std::vector<watch_table::answer> call_results::take_answers(key_range own) {
  auto is_over = [&](const open_poll& one) {
    return own.modulus == 0 || one.ids.empty()
           || one.deadline <= context_.now.steady;
  };
  for (auto next = polls_.begin();
       next != polls_.end() && is_over(next->second); ++next)
    unchecked_.insert(next->first);
  std::vector<watch_table::answer> answers;
  for (auto number : std::exchange(unchecked_, {}))
    if (auto one = answer_to(number, own);
        one.is_refused || !one.reply.empty() || is_over(polls_.at(number))) {
      close(number);
      answers.push_back(std::move(one));
    }
  return answers;
}

} // namespace troupe::entities
