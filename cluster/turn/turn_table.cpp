#include <troupe/cluster/turn/turn_table.hpp>

#include <algorithm>
#include <ranges>

#include <troupe/cluster/assert.hpp>

namespace troupe {

static boot_time refusal_time(const time_limit& limit) {
  return limit.deadline - limit.margin();
}

template <class State>
auto& turn_table::lane_for(State& key, const turn_request& request) {
  if (request.interleaves)
    return key.interleaving;
  for (auto& one : key.holders | std::views::reverse)
    if (request.chain.contains(one.turn))
      return one.callbacks;
  return key.queue;
}

// -- messages -----------------------------------------------------------------

bool turn_table::may_start(const turn_request& request) const {
  auto found = keys_.find(request.key);
  bool is_held = stop_ && request.can_wait && !has_begun(request.chain);
  if (found == keys_.end())
    return !is_held;
  auto& key = found->second;
  auto& own = lane_for(key, request);
  if (key.holders.empty())
    return !is_held && key.queue.empty() && key.interleaving.empty();
  return own.empty()
         && (request.interleaves ? !is_held
                                 : &own == &key.holders.back().callbacks);
}

bool turn_table::is_callback(const turn_request& request) const {
  auto found = keys_.find(request.key);
  return found != keys_.end() && !request.interleaves
         && &lane_for(found->second, request) != &found->second.queue;
}

bool turn_table::must_precede_stop(const turn_request& request) const {
  return has_begun(request.chain) || is_callback(request) || request.is_direct;
}

void turn_table::add(turn_request request) {
  auto key = keys_.try_emplace(request.key).first;
  auto number = ++last_;
  auto& own = lane_for(key->second, request);
  own.insert(own.end(), number);
  bool is_needed = stop_ && must_precede_stop(request);
  if (request.limit)
    late_.emplace(refusal_time(request.limit), number);
  charge(key, request.router, request.bytes);
  queued_.emplace_hint(
      queued_.end(), number,
      queued_message{std::move(request), key, key->second.starts});
  if (is_needed)
    admit(number);
  update(key);
}

bool turn_table::is_held(const queued_message& one) const {
  return stop_ && one.request.can_wait && !one.is_admitted;
}

// [INV-TURN-1]
auto turn_table::next_of(const key_state& key) const
    -> std::optional<sequence> {
  auto& in_turn =
      key.holders.empty() ? key.queue : key.holders.back().callbacks;
  std::optional<sequence> out;
  for (auto* one : {&in_turn, &key.interleaving})
    if (!one->empty() && !is_held(queued_.at(*one->begin())))
      out = std::min(out.value_or(last_), *one->begin());
  return out;
}

bool turn_table::follows_other_keys(sequence number) const {
  return std::ranges::any_of(ready_, [&](key_entry key) {
    return next_of(key->second).value_or(number) < number;
  });
}

std::optional<turn_request> turn_table::take_next() {
  while (!ready_.empty()) {
    auto key = ready_.front();
    ready_.pop_front();
    key->second.is_ready = false;
    auto next = next_of(key->second);
    // `ask_all` has the empty key, and should see the earlier messages of all.
    if (next && !(key->first.empty() && follows_other_keys(*next))) {
      ++key->second.starts;
      return take(*next);
    }
    update(key);
  }
  return std::nullopt;
}

std::vector<turn_request> turn_table::take_all() {
  auto out = take_if([](auto&) { return true; });
  take_next(); // forgets the ready keys
  return out;
}

std::vector<turn_request>
turn_table::take_if(const std::function<bool(const turn_request&)>& matches) {
  std::vector<turn_request> out;
  for (auto next = queued_.begin(); next != queued_.end();)
    if (auto& [number, one] = *next++; matches(one.request))
      out.push_back(take(number));
  return out;
}

// A queue that has not moved is no overload: its handler hangs, or it is held.
auto turn_table::take_late(boot_time now) -> std::optional<refusal> {
  if (next_late() > now)
    return std::nullopt;
  auto number = late_.begin()->second;
  auto& one = queued_.at(number);
  auto& key = one.key->second;
  bool has_stood = !key.is_ready && key.starts == one.starts_before;
  auto code = has_stood || now >= one.request.limit.deadline ? errc::expired
                                                             : errc::overloaded;
  return refusal{take(number), code};
}

turn_request turn_table::take(sequence number) {
  auto one = std::move(queued_.extract(number).mapped());
  auto erased = lane_for(one.key->second, one.request).erase(number);
  TROUPE_ASSERT(erased == 1, "message {} is not in its lane", number);
  late_.erase({refusal_time(one.request.limit), number});
  admitted_ -= one.is_admitted;
  release(one.key, one.request.router, one.request.bytes);
  update(one.key);
  return std::move(one.request);
}

void turn_table::charge(key_entry key, node_id router, std::uint64_t bytes) {
  key->second.load.add(bytes);
  loads_[router].add(bytes);
}

void turn_table::release(key_entry key, node_id router, std::uint64_t bytes) {
  key->second.load.remove(bytes);
  auto load = loads_.find(router);
  load->second.remove(bytes);
  if (load->second.messages == 0)
    loads_.erase(load);
}

void turn_table::update(key_entry key) {
  auto& state = key->second;
  if (state.is_ready)
    return;
  if (state.load.messages == 0) {
    keys_.erase(key);
  } else if (next_of(state)) {
    state.is_ready = true;
    ready_.push_back(key);
  }
}

// -- handlers -----------------------------------------------------------------

void turn_table::begin_wait(turn_id turn, const turn_request& request,
                            boot_time now) {
  auto key = keys_.try_emplace(request.key).first;
  auto& holders = key->second.holders;
  if (!request.interleaves) {
    TROUPE_ASSERT(holders.empty()
                      || request.chain.contains(holders.back().turn),
                  "[INV-TURN-1] a handler has started out of turn");
    lent_ += holders.empty() ? 0 : 1;
    holders.push_back({turn});
  }
  key->second.waits.insert(now);
  charge(key, request.router, request.bytes);
  waiting_.emplace(turn,
                   waiting_handler{key, now, request.router, request.bytes});
  update(key);
}

void turn_table::end_wait(turn_id turn) {
  auto ended = waiting_.extract(turn).mapped();
  auto& key = ended.key->second;
  if (auto found = std::ranges::find(key.holders, turn, &holder::turn);
      found != key.holders.end()) {
    auto callbacks = std::move(found->callbacks);
    key.holders.erase(found);
    lent_ -= key.holders.empty() ? 0 : 1;
    for (auto number : callbacks)
      lane_for(key, queued_.at(number).request).insert(number);
  }
  key.waits.erase(key.waits.find(ended.since));
  release(ended.key, ended.router, ended.bytes);
  update(ended.key);
}

bool turn_table::has_lent_turn(turn_id turn) const {
  if (lent_ == 0 || !is_waiting(turn))
    return false;
  auto& holders = waiting_.at(turn).key->second.holders;
  return std::ranges::contains(holders, turn, &holder::turn)
         && holders.back().turn != turn;
}

bool turn_table::has_queued_callbacks(turn_id turn) const {
  return std::ranges::any_of(
      waiting_.at(turn).key->second.holders,
      [&](auto& one) { return one.turn == turn && !one.callbacks.empty(); });
}

// -- a stop -------------------------------------------------------------------

void turn_table::prepare_stop(log_index begun_up_to, boot_time now,
                              bool is_restart) {
  stop_ = stop_state{begun_up_to, now};
  for (auto& [number, one] : queued_) {
    if (must_precede_stop(one.request)
        || (is_restart && one.request.is_local_one_way))
      admit(number);
  }
}

// The messages before it must run too, to keep the key's order.
void turn_table::admit(sequence number) {
  auto key = queued_.at(number).key;
  auto& own = lane_for(key->second, queued_.at(number).request);
  for (auto at = std::make_reverse_iterator(own.upper_bound(number));
       at != own.rend() && !std::exchange(queued_.at(*at).is_admitted, true);
       ++at)
    ++admitted_;
  update(key);
}

void turn_table::cancel_stop() {
  stop_.reset();
  admitted_ = 0;
  for (auto& [number, one] : queued_) {
    one.is_admitted = false;
    update(one.key);
  }
}

bool turn_table::has_older_handler() const {
  return std::ranges::any_of(
      waiting_, [&](auto& one) { return one.second.since <= stop_->since; });
}

void turn_table::admit_impatient(boot_time now) {
  for (auto& [number, one] : queued_)
    if (auto& limit = one.request.limit;
        limit && now >= limit.began + limit.span() / 2
        && (one.request.interleaves || one.key->second.holders.empty()))
      admit(number);
}

// -- who waits for whom -------------------------------------------------------

std::vector<turn_id> turn_table::blocking_since(boot_time then) const {
  std::vector<turn_id> out;
  for (auto& [name, key] : keys_)
    if (key.load.messages > key.waits.size())
      for (auto& one : key.holders)
        if (waiting_.at(one.turn).since <= then)
          out.push_back(one.turn);
  return out;
}

std::string_view turn_table::key_of(turn_id turn) const {
  return waiting_.at(turn).key->first;
}

auto turn_table::behind(turn_id turn) const -> std::vector<sequence> {
  auto& key = waiting_.at(turn).key->second;
  std::vector<sequence> out{key.queue.begin(), key.queue.end()};
  for (auto& one : key.holders) {
    if (one.turn == turn)
      return out;
    out.insert(out.end(), one.callbacks.begin(), one.callbacks.end());
  }
  return {}; // it interleaves
}

void turn_table::each_behind(turn_id holder, const chain_visitor& visit) const {
  for (auto number : behind(holder))
    visit(queued_.at(number).request.chain);
}

std::vector<turn_request> turn_table::take_behind(turn_id holder,
                                                  turn_id waiter) {
  std::vector<turn_request> out;
  for (auto number : behind(holder))
    if (queued_.at(number).request.chain.contains(waiter))
      out.push_back(take(number));
  return out;
}

void turn_table::each_held(const chain_visitor& visit) const {
  if (stop_)
    for (auto& [number, one] : queued_)
      if (!one.is_admitted)
        visit(one.request.chain);
}

void turn_table::admit_held(turn_id waiter) {
  if (stop_)
    for (auto& [number, one] : queued_)
      if (one.request.chain.contains(waiter))
        admit(number);
}

// -- load ---------------------------------------------------------------------

void turn_table::each_key(
    const std::function<void(const key_report&)>& visit) const {
  for (auto& [name, key] : keys_)
    visit(
        {name, key.load, key.load.messages - key.waits.size(),
         key.waits.empty() ? std::nullopt : std::optional{*key.waits.begin()}});
}

} // namespace troupe
