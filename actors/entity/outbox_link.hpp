#pragma once

#include <atomic>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/atom.hpp>
#include <caf/send.hpp>

#include <troupe/cluster/entity/channel.hpp>

namespace troupe::entities {

/// Carries acknowledgements and results of effects back to the partition whose
/// outbox they belong to. Acknowledgements wait for the partition's next step;
/// only a result wakes it, or an acknowledgement that a split waits for.
///
/// Threads: any.
class outbox_link final : public message_source {
public:
  struct effect_result {
    sequence number;
    std::string_view type;
    std::string bytes;
  };
  using acknowledgements = std::vector<std::pair<sequence, std::uint8_t>>;

  outbox_link(const entity_type& of, partition_id number, epoch at,
              std::string id, caf::weak_actor_ptr host)
      : type(of),
        partition(number),
        owner_epoch(at),
        id_(std::move(id)),
        host_(std::move(host)) {}

  std::string_view id() const override { return id_; }
  bool is_open() const override { return open_; }
  void close() { open_ = false; }

  void acknowledged(sequence number, std::uint8_t pressure) override {
    std::unique_lock guard{mutex_};
    acknowledged_.emplace_back(number, pressure);
    bool is_awaited = std::exchange(is_awaited_, false);
    guard.unlock();
    if (is_awaited)
      wake();
  }
  /// Wakes the partition once, as soon as there is an acknowledgement.
  void await_acknowledgement() {
    std::unique_lock guard{mutex_};
    bool is_awaited = is_awaited_ = acknowledged_.empty();
    guard.unlock();
    if (!is_awaited)
      wake();
  }
  acknowledgements take_acknowledgements() {
    std::lock_guard guard{mutex_};
    return std::exchange(acknowledged_, {});
  }

  void add_result(effect_result result) {
    {
      std::lock_guard guard{mutex_};
      results_.push_back(std::move(result));
    }
    wake();
  }
  std::optional<effect_result> take_result() {
    std::lock_guard guard{mutex_};
    if (results_.empty())
      return std::nullopt;
    auto first = std::move(results_.front());
    results_.pop_front();
    return first;
  }

  const entity_type& type;
  const partition_id partition;
  const epoch owner_epoch;
  // Published by the partition, for `health`.
  std::atomic<std::size_t> parked_entities{0};
  std::atomic<std::size_t> stored_bytes{0};
  std::size_t stored_bytes_max = 0;
  bool needs_lease = true;

private:
  void wake() {
    if (auto host = host_.lock())
      caf::anon_send(caf::actor_cast<caf::actor>(host), caf::flush_atom::value);
  }

  const std::string id_;
  const caf::weak_actor_ptr host_;
  std::atomic<bool> open_{true};
  std::mutex mutex_;
  acknowledgements acknowledged_;
  bool is_awaited_ = false;
  std::deque<effect_result> results_;
};

using outbox_link_ptr = std::shared_ptr<outbox_link>;

} // namespace troupe::entities
