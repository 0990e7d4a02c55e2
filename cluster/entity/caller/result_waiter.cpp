#include <troupe/cluster/entity/caller/result_waiter.hpp>

#include <troupe/cluster/entity/format/key_range.hpp>

namespace troupe::entities {

void result_waiter::add(std::string_view region, std::string_view key,
                        std::string_view ticket_text, time deadline,
                        completion done, asker from) {
  ticket named;
  std::ignore = named.read(ticket_text);
  auto id = reply_id_of({.key = key,
                         .type = named.type,
                         .idempotency_key = named.idempotency_key});
  calls_.emplace_hint(
      calls_.end(), ++last_number_,
      waiting_call{region, std::move(id), deadline, std::move(done),
                   from == asker::node
                       && is_deferral_key(named.idempotency_key)});
  unsent_.push_back(last_number_);
}

auto result_waiter::target_of(const waiting_call& call) -> target {
  return {call.region,
          node_.layout_of(call.region)
              .partition_for_hash(entity_hash(table::recorded, call.id))};
}

void result_waiter::flush() {
  constexpr std::size_t poll_calls_max = 256;
  if (calls_.empty())
    return;
  std::map<target, numbers> polls;
  for (auto number : std::exchange(unsent_, {}))
    if (auto found = calls_.find(number);
        found != calls_.end() && !node_.has_stopped()) {
      auto to = target_of(found->second);
      auto& group = polls[to];
      if (group.size() == poll_calls_max)
        poll(to, std::exchange(group, {}));
      group.push_back(number);
    }
  for (auto& [to, group] : polls)
    poll(to, std::move(group));
  if (!std::exchange(is_ticking_, true))
    node_.after(std::chrono::milliseconds{20}, [this] { tick(); });
}

void result_waiter::poll(const target& to, numbers calls) {
  auto confirmed = confirmations_.extract(to);
  auto ids = confirmed ? std::move(confirmed.mapped()) : std::string{};
  for (auto number : calls)
    put_fields(ids, calls_.at(number).id);
  node_.ask(to.first, to.second, request_kind::results, std::move(ids),
            std::bind_front(&result_waiter::answered, this, std::move(calls)));
}

void result_waiter::confirm(const waiting_call& call) {
  auto to = target_of(call);
  auto& ids = confirmations_[to];
  put_fields(ids, call.id + confirmation_mark);
  if (ids.size() >= batch_bytes_max && !node_.has_stopped())
    poll(to, {});
  else if (!std::exchange(has_confirmation_timer_, true))
    node_.after(std::chrono::seconds{1}, [this] { send_confirmations(); });
}

void result_waiter::send_confirmations() {
  has_confirmation_timer_ = false;
  while (!confirmations_.empty() && !node_.has_stopped())
    poll(target{confirmations_.begin()->first}, {});
}

void result_waiter::answered(const numbers& calls, const outcome& answer) {
  if (answer.code != errc::none)
    return void(failed_.insert(failed_.end(), calls.begin(), calls.end()));
  std::vector<std::pair<std::string_view, outcome>> results;
  results.reserve(calls.size());
  std::string_view rest = answer.bytes, id;
  for (outcome one; take_fields(rest, id, one.code, one.type, one.bytes);)
    results.emplace_back(id, one);
  auto next = results.begin(); // they have the order of the poll
  for (auto number : calls) {
    auto waiting = calls_.find(number);
    if (waiting == calls_.end())
      continue;
    auto found = std::find_if(next, results.end(), [&](auto& one) {
      return one.first == waiting->second.id;
    });
    if (found == results.end()) {
      unsent_.push_back(number);
      continue;
    }
    next = found;
    if (waiting->second.is_confirmed)
      confirm(waiting->second);
    calls_.extract(waiting).mapped().done(found->second);
  }
  flush();
}

void result_waiter::tick() {
  auto now = node_.has_stopped() ? time::max() : node_.steady_now();
  for (auto next = calls_.begin(); next != calls_.end();)
    if (auto one = next++; one->second.deadline <= now)
      calls_.extract(one).mapped().done(
          {errc::outcome_unknown, {}, no_result_yet});
  for (auto number : std::exchange(failed_, {}))
    unsent_.push_back(number);
  is_ticking_ = false;
  flush();
}

void result_waiter::complete_reply(std::string_view region,
                                   std::string_view batch,
                                   std::string_view reply, time deadline,
                                   completion done) {
  struct results {
    completion done;
    std::vector<std::string> parts{};
    std::size_t open = 1;
    std::size_t bytes = 0;
    bool is_late = false;

    void arrive() {
      if (--open > 0)
        return;
      std::string whole;
      for (auto& part : parts)
        whole += part;
      done(is_late ? outcome{errc::outcome_unknown, {}, no_result_yet}
                   : outcome{errc::none, {}, whole});
    }
  };
  auto all = std::make_shared<results>(results{std::move(done)});
  std::ignore = batch_header{}.read(batch);
  batch_item item;
  for (item_result one; item.read(batch) && one.read(reply);) {
    auto& part = all->parts.emplace_back();
    if (one.result.type != deferred_type) {
      one.write(part);
      continue;
    }
    ++all->open;
    add(
        region, item.key, one.result.bytes, deadline,
        [all, i = all->parts.size() - 1](const outcome& result) {
          all->is_late = all->is_late || result.bytes == no_result_yet;
          // A prefix is no option: the client would take the rest for not run.
          constexpr std::size_t bytes_max = 4u << 20;
          constexpr outcome dropped{
              errc::outcome_unknown,
              {},
              "the reply was dropped, because the calls of this batch that "
              "waited for a transaction have over 4 MiB of replies"};
          bool fits = all->bytes + result.bytes.size() <= bytes_max;
          all->bytes += fits ? result.bytes.size() : 0;
          item_result{.result = fits ? result : dropped}.write(all->parts[i]);
          all->arrive();
        },
        asker::client);
  }
  all->arrive();
  flush();
}

} // namespace troupe::entities
