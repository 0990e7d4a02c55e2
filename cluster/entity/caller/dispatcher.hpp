#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/caller/channel.hpp>
#include <troupe/cluster/entity/caller/wave_pacer.hpp>

namespace troupe::entities {

/// The sending side of a node or client: sorts its calls and its partitions'
/// messages by destination partition. Calls have a `channel` of their own, so
/// they never wait behind messages.
///
/// In:      calls, committed messages, replies, ticks.
/// Out:     batches to send, and calls that have finished.
/// Threads: none of its own.
class dispatcher {
public:
  class directory {
  public:
    virtual ~directory() = default;
    /// Its count is 0 if the region is unknown.
    virtual key_layout layout_of(std::string_view region) = 0;
    virtual bool is_durable(std::string_view /*region*/) { return false; }
    virtual bool takes_deadlines() { return true; }
    /// The partition will not serve again before this node has restarted.
    virtual bool is_blocked_by_restart(std::string_view, partition_id) {
      return false;
    }
  };

  struct batch {
    std::uint64_t id;
    std::string_view region; // lives as long as the dispatcher
    partition_id partition;
    std::string bytes;
    request_kind kind = request_kind::batch;
  };
  /// A request of the kind `read_ahead`.
  struct read {
    std::string_view region;
    partition_id partition;
    std::string bytes;
    std::string key;
  };

  /// `client` must differ from the id of every other dispatcher, past or
  /// present.
  dispatcher(std::string client, directory& regions,
             std::size_t batch_bytes = batch_bytes_max, wave_config waves = {});
  dispatcher(const dispatcher&) = delete;
  dispatcher& operator=(const dispatcher&) = delete;

  /// Takes the call unless it fails.
  failure add_call(moment now, call& request);
  void add_message(std::shared_ptr<message_source> source, outgoing_ptr entry);

  bool has_batches() const { return !ready_.empty(); }
  /// When `take_batches` is best called, if it `has_batches`.
  channel::time batches_due(channel::time now) { return waves_.due(now); }
  std::vector<batch> take_batches(moment now);
  /// Replies to a batch that has timed out are ignored.
  finished_calls answered(moment now, std::uint64_t id, std::string_view reply);
  void failed(moment now, std::uint64_t id, errc code, std::string_view text);
  /// Replies to impatient batches cause these. Each must end with `read_ended`.
  std::vector<read> take_reads() { return std::exchange(reads_, {}); }
  void read_ended(const read& request, bool has_succeeded);

  /// Needs ticks unless it is idle.
  bool is_idle() const { return active_.empty(); }
  std::size_t call_bytes() const { return call_bytes_; }
  finished_calls tick(moment now);
  /// Ends all calls, and drops all messages.
  finished_calls stop(errc code = errc::stopping,
                      const std::string& text = "the calling node has stopped");
  /// Acknowledges and returns the messages to a region that was deleted, and
  /// ends the calls to it.
  std::vector<outgoing_ptr> discard(std::string_view region,
                                    finished_calls& out);

  /// To wait for the calls so far, and not for later ones.
  std::uint64_t last_order() const { return last_order_; }
  bool has_call_up_to(std::uint64_t order) const;
  /// By region: the error that has held up its messages since `before`.
  text_map<std::string> stalled_since(channel::time before) const;

private:
  struct route {
    std::string_view region;
    partition_id partition = 0;
    std::uint32_t modulus = 0;
    channel queue;
    std::uint64_t batch_id = 0;
    bool is_active = false; // it is in `active_`
    bool has_durable_calls = false;
    /// Its last batch was overtaken, or answered only in part.
    bool is_slow = false;

    /// Its items wait for a wave, and waves wait for them.
    bool is_paced() const { return has_durable_calls && !is_slow; }
  };
  struct flight {
    route* to;
    std::size_t paced_items;
  };

  struct region_routes {
    key_layout layout;
    bool is_durable = false;                     // as of the last tick
    std::vector<std::unique_ptr<route>> calls{}; // by partition
    std::vector<std::unique_ptr<route>> messages{};
    /// By child. A child refuses its ordinary channel until it has all
    /// transfers, so they need a channel of their own.
    std::map<partition_id, std::unique_ptr<route>> transfers{};
  };
  using region_entry = text_map<region_routes>::value_type;

  region_entry& region_of(std::string_view name);
  route& route_of(region_entry& region, const call& request,
                  const outgoing* message);
  void regroup(region_entry& region, key_layout next);
  void push(route& to, queued_item_ptr item);
  void add_ready(route& to);
  route* take_flight(std::uint64_t id);
  std::vector<queued_item_ptr>
  take_routes(region_entry& region, const std::function<bool(route&)>& which);
  std::vector<queued_item_ptr> take_all(region_entry& region) {
    return take_routes(region, [](route&) { return true; });
  }
  void release(const finished_calls& calls);

  std::string client_;
  directory& directory_;
  std::size_t batch_bytes_;
  text_map<region_routes> regions_;
  std::vector<route*> ready_;
  wave_pacer waves_;
  std::vector<route*> active_;
  std::map<std::uint64_t, flight> in_flight_;
  std::vector<read> reads_;
  std::uint64_t last_order_ = 0;
  std::uint64_t last_batch_ = 0;
  std::size_t call_bytes_ = 0;
};

} // namespace troupe::entities
