#include <troupe/cluster/entity/caller/channel.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe::entities {

namespace {

// Only a safeguard: the loss of an owner is reported as an error.
constexpr std::chrono::seconds batch_timeout{5};
constexpr int items_ahead = 6; // the distance of prefetches

bool means_not_run(errc code) {
  switch (code) {
  case errc::unknown_region:
  case errc::partition_out_of_range:
  case errc::overloaded:
  case errc::expired:
  case errc::no_owner:
  case errc::no_quorum:
  case errc::stopping:
  case errc::quarantined:
  case errc::wrong_state:
    return true;
  default:
    return false;
  }
}

batch_item view_of(const queued_item& item) {
  if (auto* x = item.message.get()) {
    auto origin = message_origin::of(item.source->id(), *x);
    return {x->to.kind == target_kind::child ? item_kind::transfer
                                             : item_kind::message,
            origin.number,
            x->key,
            x->type,
            x->payload,
            origin.source,
            {},
            0,
            x->trace.packed(),
            x->flow};
  }
  auto& x = item.request;
  return {.kind = x.kind,
          .number = {0, item.number},
          .key = x.key,
          .type = x.type,
          .payload = x.payload,
          .idempotency_key = x.idempotency_key,
          .fingerprint = x.fingerprint,
          .trace = x.trace.packed(),
          .is_read_ahead = item.is_read_ahead};
}

} // namespace

finished_call give_up(queued_item_ptr item, errc code, std::string text) {
  if (item->may_have_run) {
    code = errc::outcome_unknown;
    text += "; the call may have taken effect";
  }
  auto& stored = item->request.payload = std::move(text);
  return {std::move(item), {code, {}, stored}};
}

void channel::push(queued_item_ptr item) {
  call_bytes_ += item->bytes;
  next_deadline_ = std::min(next_deadline_, item->deadline);
  if (!item->message && !item->may_have_run)
    return waiting_.push(std::move(item));
  highest_ = item->number;
  items_.push_back(std::move(item));
}

// Numbers ascend in the order of sending. [INV-ENTITY-4]
void channel::add_waiting(std::size_t bytes) {
  auto before = std::ssize(items_);
  waiting_.take(bytes, items_);
  for (auto i = items_.begin() + before; i != items_.end(); ++i)
    highest_ = (*i)->number =
        (*i)->number > highest_ ? (*i)->number : ++last_number_;
}

std::string channel::take_batch(time now, batch_header header,
                                bool with_deadlines) {
  TROUPE_ASSERT(can_send(), "a second batch in flight, or an empty one");
  if (!waiting_.empty()) {
    auto room = batch_bytes_;
    for (auto& item : items_)
      room -= std::min(room, item->bytes);
    add_waiting(room);
  }
  header.oldest_call = header.sent;
  std::size_t bytes = 0;
  auto end = items_.begin();
  for (; end != items_.end() && bytes < batch_bytes_; ++end) {
    if (items_.end() - end > items_ahead)
      prefetch(end[items_ahead].get(), sizeof(queued_item));
    auto& item = *end;
    if (!item->message) {
      header.oldest_call = std::min(header.oldest_call, item->created);
      bytes += item->bytes;
    } else if (item->source->is_open()) {
      bytes += item->message->bytes();
    } else {
      item = nullptr;
    }
  }
  end = items_.erase(std::remove(items_.begin(), end, nullptr), end);
  in_flight_ = static_cast<std::size_t>(end - items_.begin());
  was_full_ = bytes >= batch_bytes_;
  std::string batch;
  if (in_flight_ == 0)
    return batch;
  batch.reserve(bytes);
  header.write(batch);
  std::uint64_t last_call = 0;
  for (auto i = items_.begin(); i != end; ++i) {
    auto& item = **i;
    TROUPE_ASSERT(item.message
                      || std::exchange(last_call, item.number) < item.number,
                  "[INV-ENTITY-4] the calls in a batch do not ascend");
    auto view = view_of(item);
    if (with_deadlines && item.request.done) {
      view.timeout_ms =
          static_cast<std::uint32_t>(item.request.timeout.count());
      view.left_ms = static_cast<std::uint32_t>(
          time_limit{.deadline = item.deadline}.left(now).count());
    }
    view.write(batch);
  }
  state_ = state::in_flight;
  until_ = now + batch_timeout;
  return batch;
}

bool channel::can_reorder() const {
  return std::ranges::none_of(items_, [](auto& item) {
    return item && (item->may_have_run || item->message);
  });
}

std::vector<awaited_read> channel::answered(time now, std::string_view reply,
                                            finished_calls& out) {
  TROUPE_ASSERT(awaits_reply(), "a reply without a batch");
  std::vector<unread_key> unread;
  for (unread_key one; one.read(reply);)
    unread.push_back(one);
  outcome obstacle;
  bool has_results = unread.empty() || !reply.empty();
  if ((!unread.empty() && !can_reorder())
      || (has_results && !take_results(reply, out, obstacle))) {
    failed(now, errc::malformed_message, "the reply is malformed");
    return {};
  }
  end_flight(false);
  if (obstacle.code != errc::none) {
    pause(now, obstacle.code, obstacle.bytes);
    return {};
  }
  failures_ = 0;
  if (!unread.empty())
    return set_aside(unread);
  if (!out.empty())
    share_turns(out);
  return {};
}

bool channel::take_results(std::string_view reply, finished_calls& out,
                           outcome& obstacle) {
  std::size_t index = 0;
  out.reserve(in_flight_);
  do {
    if (index + items_ahead < in_flight_)
      prefetch(items_[index + items_ahead].get(), sizeof(queued_item));
    item_result one;
    if (index == in_flight_ || !one.read(reply))
      return false;
    auto& item = items_[index++];
    if (!item)
      continue;
    if (one.state == item_result::status::not_run
        && (item->message || item->may_have_run)) {
      obstacle = one.result;
    } else if (item->message) {
      if (one.pressure > 0 || item->message->is_probe())
        item->source->reported(*item->message, {one.pressure, one.is_wide,
                                                std::string{one.cause}});
      item->source->acknowledged(item->message->number);
      item = nullptr;
    } else {
      call_bytes_ -= item->bytes;
      prefetch(item->request.payload.data(), 128); // it is about to be reused
      out.push_back({std::move(item), one.result});
    }
  } while (!reply.empty());
  return true;
}

void channel::give_back_unanswered() {
  for (; !items_.empty() && !items_.back()->may_have_run; items_.pop_back()) {
    highest_ = items_.back()->number - 1;
    waiting_.give_back(std::move(items_.back()));
  }
}

std::vector<awaited_read> channel::set_aside(std::span<const unread_key> keys) {
  give_back_unanswered();
  std::vector<awaited_read> reads;
  for (auto* first : waiting_.set_aside(keys)) {
    auto item = view_of(*first);
    item.payload = {};
    item.is_read_ahead = false;
    item.write(reads.emplace_back(awaited_read{first->request.key, {}}).item);
  }
  return reads;
}

// The host stops at the call that has used up its time. The calls after it have
// not run, so others may overtake them.
void channel::share_turns(const finished_calls& answered) {
  auto& key = answered.back().item->request.key;
  auto has_key = [&](auto& one) { return one.item->request.key == key; };
  bool is_busy = !items_.empty()
                 || (was_full_
                     && 16 * std::ranges::count_if(answered, has_key)
                            > std::ssize(answered));
  give_back_unanswered();
  waiting_.end_batch(is_busy ? &key : nullptr);
}

void channel::failed(time now, errc code, std::string_view text) {
  end_flight(!means_not_run(code));
  pause(now, code, text);
}

// The items that remain stay at the front. [INV-ENTITY-4]
void channel::end_flight(bool may_have_run) {
  auto end = items_.begin() + static_cast<std::ptrdiff_t>(in_flight_);
  end = items_.erase(std::remove(items_.begin(), end, nullptr), end);
  if (may_have_run)
    for (auto i = items_.begin(); i != end; ++i)
      (*i)->may_have_run = true;
  in_flight_ = 0;
  state_ = state::idle;
}

void channel::pause(time now, errc code, std::string_view text) {
  if (failures_++ == 0)
    failing_since_ = now;
  error_ = std::string{to_string(code)} + ": " + std::string{text};
  state_ = state::paused;
  until_ = now
           + backoff(failures_, std::chrono::milliseconds{5},
                     std::chrono::milliseconds{500});
}

void channel::tick(time now, finished_calls& out) {
  if (state_ == state::in_flight && now >= until_)
    failed(now, errc::outcome_unknown, "the partition does not reply");
  else if (state_ == state::paused && now >= until_)
    state_ = state::idle;
  if (now >= next_deadline_)
    expire_calls(now, out);
}

void channel::expire_calls(time now, finished_calls& out) {
  next_deadline_ = time::max();
  auto expire = [&](queued_item_ptr& item, bool is_in_flight = false) {
    if (item && item->deadline > now) {
      next_deadline_ = std::min(next_deadline_, item->deadline);
    } else if (item) {
      item->may_have_run = item->may_have_run || is_in_flight;
      call_bytes_ -= item->bytes;
      out.push_back(give_up(std::move(item), errc::expired,
                            "no reply before the timeout"
                                + (failures_ > 0 ? " (" + error_ + ')' : "")));
    }
  };
  for (std::size_t index = 0; index < items_.size(); ++index)
    expire(items_[index], index < in_flight_);
  waiting_.each(expire);
  auto unsent = items_.begin() + static_cast<std::ptrdiff_t>(in_flight_);
  items_.erase(std::remove(unsent, items_.end(), nullptr), items_.end());
}

void channel::give_up_calls(errc code, const std::string& text,
                            finished_calls& out) {
  if (awaits_reply())
    return;
  auto end = [&](queued_item_ptr& item) {
    if (!item->request.done)
      return;
    call_bytes_ -= item->bytes;
    out.push_back(give_up(std::move(item), code, text));
  };
  std::ranges::for_each(items_, end);
  std::erase(items_, nullptr);
  waiting_.each(end);
}

std::deque<queued_item_ptr> channel::take_all() {
  end_flight(true);
  waiting_.resume_all();
  while (!waiting_.empty())
    add_waiting(batch_bytes_);
  call_bytes_ = 0;
  return std::exchange(items_, {});
}

bool channel::has_call_up_to(std::uint64_t order) const {
  return call_bytes_ > 0
         && (waiting_.has_order_up_to(order)
             || std::ranges::any_of(
                 items_, [&](auto& x) { return x && x->order <= order; }));
}

std::string_view channel::stalled_since(time before) const {
  bool is_stalled =
      failures_ > 0 && failing_since_ <= before
      && std::any_of(items_.begin(), items_.end(),
                     [](auto& item) { return item && item->message; });
  return is_stalled ? std::string_view{error_} : std::string_view{};
}

} // namespace troupe::entities
