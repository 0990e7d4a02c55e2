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

#include <troupe/cluster/entity/caller/channel.hpp>
#include <troupe/cluster/entity/host/survey.hpp>

namespace troupe::entities {

/// Carries acknowledgements and results of effects back to the partition whose
/// outbox they belong to. Acknowledgements wait for the partition's next step;
/// only a result wakes it, or an acknowledgement that it waits for.
///
/// Threads: any.
class outbox_link final : public message_source {
public:
  struct effect_result {
    sequence number;
    enum { succeeded, failed, paused } is;
    std::string type{};
    std::string bytes{};    // or the error
    errc code = errc::none; // of a `node_request`
  };
  /// The latest for each receiver and message type.
  using reports =
      std::map<std::tuple<destination, std::string, std::string>, pressure>;
  struct acknowledgements {
    std::vector<sequence> numbers;
    reports pressures;
  };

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

  void reported(const outgoing& entry, pressure found) override {
    std::lock_guard guard{mutex_};
    acknowledged_.pressures[{entry.to, entry.key, entry.type}] =
        std::move(found);
  }

  void acknowledged(sequence number) override {
    std::unique_lock guard{mutex_};
    acknowledged_.numbers.push_back(number);
    bool is_awaited = std::exchange(is_awaited_, false);
    guard.unlock();
    if (is_awaited)
      wake();
  }
  /// Wakes the partition once, as soon as there is an acknowledgement.
  void await_acknowledgement() {
    std::unique_lock guard{mutex_};
    bool is_awaited = is_awaited_ = acknowledged_.numbers.empty();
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

  bool has_results() {
    std::lock_guard guard{mutex_};
    return !results_.empty();
  }

  void set_pauses(pause_list pauses) {
    std::lock_guard guard{mutex_};
    pauses_ = std::move(pauses);
  }

  bool is_paused(const outgoing& entry) {
    std::lock_guard guard{mutex_};
    auto stops = [&](std::string_view name) {
      return pauses_.stops(queue_kind::external, entry.sender, name);
    };
    return stops(entry.to.shown_type(entry.type))
           || (entry.awaited && stops(entry.awaited->job_type));
  }

  void set_findings(std::shared_ptr<const survey_result> found) {
    std::lock_guard guard{mutex_};
    findings_ = std::move(found);
  }

  std::shared_ptr<const survey_result> findings() {
    std::lock_guard guard{mutex_};
    return findings_;
  }

  void wake() {
    if (auto host = host_.lock(); host && !is_woken.exchange(true))
      caf::anon_send(caf::actor_cast<caf::actor>(host), caf::flush_atom::value);
  }

  const entity_type& type;
  const partition_id partition;
  const epoch owner_epoch;
  // Published by the partition, for `health`.
  std::atomic<std::size_t> parked_entities{0};
  std::atomic<std::size_t> view_count{0};
  std::atomic<std::size_t> stored_bytes{0};
  std::atomic<std::size_t> stored_bytes_max{SIZE_MAX};
  std::atomic<bool> is_idle{false}; // only in simulations
  bool needs_lease = true;
  /// A wake-up is in the partition's mailbox.
  std::atomic<bool> is_woken{false};

private:
  const std::string id_;
  const caf::weak_actor_ptr host_;
  std::atomic<bool> open_{true};
  std::mutex mutex_;
  acknowledgements acknowledged_;
  bool is_awaited_ = false;
  std::deque<effect_result> results_;
  pause_list pauses_;
  std::shared_ptr<const survey_result> findings_;
};

using outbox_link_ptr = std::shared_ptr<outbox_link>;

} // namespace troupe::entities
