#include <troupe/actors/partition/output_buffer.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>

namespace troupe::replication {

static std::size_t bytes_of(const held_output& output) {
  return std::visit(
      [](auto& one) -> std::size_t {
        if constexpr (requires { one.what; })
          return large_payload(*one.what);
        else if constexpr (requires { one.payload(); })
          return one.payload().size();
        else
          return 0;
      },
      output);
}

void output_buffer::add(held_output&& output) {
  constexpr std::size_t uncounted = 8; // most partitions never hold more
  auto bytes = count_ < uncounted ? 0 : bytes_of(output);
  lock guard{mutex_};
  queue_.push(required_, std::move(output));
  count_.store(queue_.size(), std::memory_order_release);
  bytes_.store(bytes_ + bytes, std::memory_order_relaxed);
  if (queue_.has_due(gate_) || self_.life.is_killed())
    release(std::move(guard));
}

void output_buffer::add_early(std::uint64_t index, std::function<void()> send) {
  lock guard{mutex_};
  early_.push(index, std::move(send));
  release(std::move(guard));
}

void output_buffer::renumber(std::uint64_t index) {
  lock guard{mutex_};
  for (auto& one : queue_)
    one.index = index;
}

void output_buffer::release_entry_after(std::uint64_t last) {
  lock guard{mutex_};
  require(last);
  for (auto& one : queue_)
    one.index = std::min(one.index, last);
  release(std::move(guard));
}

void output_buffer::discard_after(std::uint64_t last,
                                  const caf::actor_control_block* caller,
                                  caf::message_id request) {
  std::vector<held_output> discarded;
  lock guard{mutex_};
  queue_.take_after(
      last, [&](held_output&& x) { discarded.push_back(std::move(x)); });
  guard.unlock();
  auto& responses = self_.responses;
  auto reopens = [&](const caf::strong_actor_ptr& to, caf::message_id id) {
    bool is_current = caller && to.get() == caller && id == request;
    if (is_current)
      responses.open.begin(to, id);
    return is_current;
  };
  for (auto& one : discarded)
    if (auto* response = std::get_if<held_answer>(&one)) {
      if (!reopens(response->what->sender, response->what->mid))
        responses.send(std::move(response->what), false, nullptr);
    } else if (auto* encoded = std::get_if<held_bytes>(&one)) {
      if (!reopens(encoded->to, encoded->asked))
        responses.send(*encoded, false);
    } else if (auto* message = std::get_if<held_message>(&one)) {
      self_.plane().counters().taken_up.add(1);
      if (message->acted && message->what->mid.is_request())
        responses.open.begin(message->what->sender, message->what->mid);
    }
}

void output_buffer::prefetch_for_release() const {
  prefetch(this, sizeof *this - sizeof(held_output));
  prefetch(&self_, &self_.responses);
}

bool output_buffer::start_ends_at(std::uint64_t index) {
  lock guard{mutex_};
  return gate_.start_ends_at(index);
}

void output_buffer::commit(std::uint64_t index, caf::execution_unit* context) {
  lock guard{mutex_};
  bool has_started = gate_.commit(index);
  release(std::move(guard), context);
  if (has_started)
    self_.report(partition_report::kind::started);
}

void output_buffer::confirm_owner() {
  lock guard{mutex_};
  gate_.confirm_owner();
  release(std::move(guard));
}

void output_buffer::abandon() {
  lock guard{mutex_};
  gate_.abandon();
  release(std::move(guard));
}

void output_buffer::lease_changed() {
  lock guard{mutex_};
  if (std::exchange(awaits_lease_, false) || self_.life.is_killed())
    release(std::move(guard));
}

bool output_buffer::is_settled(std::uint64_t last) {
  lock guard{mutex_};
  is_awaited_ = !queue_.empty() || !early_.empty() || is_releasing_
                || gate_.committed() < last;
  return !is_awaited_;
}

bool output_buffer::may_release_more(std::uint64_t last) {
  lock guard{mutex_};
  bool will_be_confirmed = gate_.has_started() && last > gate_.start();
  return (gate_.is_confirmed() || will_be_confirmed)
         && (is_releasing_ || !early_.empty() || queue_.next_index() <= last);
}

void output_buffer::release(lock guard, caf::execution_unit* context) {
  released_.store(gate_.released(), std::memory_order_release);
  if (std::exchange(is_releasing_, true))
    return;
  for (; !queue_.empty() || !early_.empty(); guard.lock()) {
    // A killed actor's output is refused at once: its handler may be waiting.
    bool is_killed = self_.life.is_killed();
    if (!is_killed && !queue_.has_due(gate_) && !early_.has_due(gate_))
      break;
    auto take = [&](auto& from) -> held_output {
      return is_killed ? from.take() : from.release(gate_);
    };
    bool is_early = early_.next_index() < queue_.next_index();
    bool has_lease = self_.life.may_send();
    if (!has_lease && !is_early && !self_.life.is_killed()) {
      if (std::exchange(awaits_lease_, true))
        break;
      guard.unlock();
      self_.plane().clock().notify_of_lease(self_.address());
      continue; // the lease may have been extended meanwhile
    }
    if (std::size_t bytes = bytes_; bytes > 0 && !is_early)
      bytes_.store(bytes - bytes / queue_.size(), std::memory_order_relaxed);
    auto next = is_early ? take(early_) : take(queue_);
    guard.unlock(); // even the output's destructor may call back
    send(std::move(next), has_lease, context);
  }
  is_releasing_ = false;
  count_.store(queue_.size(), std::memory_order_release);
  bool notifies = queue_.empty() && early_.empty()
                  && gate_.committed() >= required_
                  && std::exchange(is_awaited_, false);
  guard.unlock();
  if (notifies)
    self_.mailbox.post({partition_control::kind::work_done});
}

void output_buffer::send(held_output output, bool has_lease,
                         caf::execution_unit* context) {
  if (auto* call = std::get_if<std::function<void()>>(&output)) {
    if (!self_.life.is_killed()) // its entries may be truncated [INV-KEEP-9]
      (*call)();
  } else if (auto* response = std::get_if<held_answer>(&output)) {
    self_.responses.send(std::move(response->what), has_lease, context);
  } else if (auto* encoded = std::get_if<held_bytes>(&output)) {
    self_.responses.send(*encoded, has_lease);
  } else if (auto* letter = std::get_if<held_letter>(&output)) {
    letter->send(has_lease);
  } else if (auto* remote = std::get_if<held_word>(&output)) {
    if (has_lease)
      remote_sender::of(remote->to)->send(*remote->what, self_.epoch());
    else
      remote_sender::of(remote->to)->refuse(*remote->what);
  } else {
    auto& message = std::get<held_message>(output);
    message.by->release(message, has_lease);
    self_.plane().counters().taken_up.add(1);
  }
}

} // namespace troupe::replication
