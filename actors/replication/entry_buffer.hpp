#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/actors/replication/log_client.hpp>
#include <troupe/cluster/prefetch.hpp>
#include <troupe/cluster/replication/replicator.hpp>

namespace troupe::replication {

/// Collects entries while the disk is busy, and joins the entries of an actor's
/// consecutive messages into one batch. The actor does not hold a batch itself,
/// because a slow handler would then delay the commit of earlier messages.
class entry_buffer {
public:
  static constexpr std::size_t bytes_max = 256u << 10;
  static constexpr std::size_t entries_max = 4096;

  bool empty() const { return batches_.empty(); }

  /// Returns false if the buffer is full.
  bool add(caf::actor_control_block* actor, log_client* client,
           const log_record& entry) {
    if (bodies_.size() == entries_max
        || bytes_.size() + entry.body.size() > bytes_max)
      return false;
    if (empty())
      serial_ = ++last_serial;
    auto position = bodies_.size();
    bodies_.push_back({bytes_.size(), entry.body.size()});
    bytes_ += entry.body;
    if (auto* open = find_batch(client, entry)) {
      bodies_[std::exchange(open->last, position)].next = position;
      ++open->count;
    } else {
      if (client)
        client->open_batch = {serial_, batches_.size()};
      batches_.push_back({{actor, client},
                          {entry.key,
                           entry.epoch,
                           {entry.previous_epoch, entry.index - 1},
                           {}},
                          position,
                          position});
    }
    return true;
  }

  /// Calls `use(owner, batch)` for each batch, and `warm(key)` a little
  /// earlier.
  template <class Warm, class Use>
  void drain(Warm warm, Use use) {
    each_warmed(
        batches_,
        [&](batch& one) {
          prefetch(one.owner.actor.get());
          warm(one.head.key);
        },
        [&](batch& one) {
          views_.clear();
          for (auto i = one.first; views_.size() < one.count;
               i = bodies_[i].next)
            views_.emplace_back(&bytes_[bodies_[i].begin], bodies_[i].size);
          one.head.bodies = views_;
          use(std::move(one.owner), one.head);
        });
    batches_.clear();
    bodies_.clear();
    bytes_.clear();
  }

private:
  struct body {
    std::size_t begin, size;
    std::size_t next = 0; // in the same batch
  };
  struct batch {
    log_client_ptr owner;
    entry_batch head;
    std::size_t first, last;
    std::size_t count = 1;
  };

  batch* find_batch(const log_client* client, const log_record& entry) {
    if (!client || client->open_batch.first != serial_)
      return nullptr;
    auto& found = batches_[client->open_batch.second];
    return found.head.epoch == entry.epoch ? &found : nullptr;
  }

  static inline std::atomic<std::uint64_t> last_serial{0};
  std::uint64_t serial_ = 0; // is new each time that the buffer fills
  std::vector<batch> batches_;
  std::vector<body> bodies_;
  std::string bytes_;
  std::vector<std::string_view> views_;
};

} // namespace troupe::replication
