#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <caf/error.hpp>

#include <troupe/actors/router/asker.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/nats/connection.hpp>
#include <troupe/nats/key_order.hpp>
#include <troupe/nats/message_form.hpp>
#include <troupe/nats/worker.hpp>
#include <troupe/runtime/node/checks/outlet_tally.hpp>

namespace troupe::nats {

/// A message on its way to a stream.
struct letter {
  std::string subject{};
  std::string id{};  // by which the stream knows a copy
  std::string key{}; // a header, if it is not empty
  outgoing_message content{};
  std::chrono::steady_clock::time_point until{};
  asker answer{};
  std::shared_ptr<void> awaited{}; // somebody waits for the end of it
  std::shared_ptr<void> brake{};   // kept while too many are ahead of it
  bool paced = false; // few more follow before one of these two is let go
  std::optional<std::weak_ptr<const void>> wanted{}; // as in `outlet::parcel`

  bool is_withdrawn() const { return wanted && wanted->expired(); }
};

/// Has a stream store messages in the order in which they were taken. If one
/// does not get there, nothing new leaves: once nothing is on its way any more,
/// all goes again from the first that is not stored. Copies have the same id,
/// and the stream drops them. In a NATS cluster the order holds for each key.
///
/// In:      letters; acknowledgements, on a thread of the connection.
/// Errors:  answers to who asked; the tally; the log, once a minute.
/// Threads: any.
class publisher {
public:
  static constexpr std::size_t open_max = 4000; // beside those that are paced
  static constexpr std::size_t crowd = open_max / 2;
  /// What may be added to the clock.
  static constexpr std::chrono::milliseconds for_ever = std::chrono::years{100};

  static std::shared_ptr<publisher> make(std::shared_ptr<connection> by,
                                         std::shared_ptr<outlet_tally> tally);
  ~publisher();
  publisher(const publisher&) = delete;
  publisher& operator=(const publisher&) = delete;

  /// True: it is empty now. False: too many are not stored yet, and it is
  /// not paced.
  bool take(letter& what);
  bool is_crowded() const { return crowded_.load(std::memory_order_relaxed); }
  /// Waits for all that was taken. Returns how many are not stored.
  std::size_t flush(std::chrono::milliseconds limit);
  /// Logs how many are not stored, unless it has taken none since it did.
  void tell_of_rest();
  /// Messages that were given up since the last call.
  std::size_t take_lost();
  /// One was not even taken.
  void refused(const std::string& subject, const std::string& why);

private:
  struct open_letter {
    letter what;
    bool waits = true; // else it is on its way
    bool left = false; // once, at least
  };
  struct verdict {
    asker answer;
    std::shared_ptr<void> awaited;
    caf::error why; // none: it is stored
  };
  enum class topology : std::uint8_t { unknown, single_server, cluster };
  using verdicts = std::vector<verdict>;
  friend void on_acknowledgement(jsCtx*, natsMsg*, jsPubAck*, jsPubAckErr*,
                                 void*);

  publisher(std::shared_ptr<connection> by,
            std::shared_ptr<outlet_tally> tally);

  bool is_queued_only(const open_letter& one,
                      std::chrono::steady_clock::time_point now) const;
  void look();
  void send_all();
  std::string open();
  bool may_send();
  natsMsg* next_message(std::string& id);
  void detect_topology(std::unique_lock<std::mutex>& guard);
  std::optional<std::uint64_t> next_to_send();
  void acknowledged(const natsMsg* which, const jsPubAck* stored,
                    const jsPubAckErr* why);
  void came_back(std::uint64_t number, const std::string& why);
  void end(std::uint64_t number, errc code, const std::string& why,
           verdicts& to);
  using told = std::chrono::steady_clock::time_point;
  static void complain(const std::string& what, told& last);
  void lose(const std::string& subject, const std::string& why);
  static void tell(verdicts all);

  const std::uint64_t number_; // for acknowledgements
  std::shared_ptr<connection> by_;
  std::shared_ptr<outlet_tally> tally_;
  // The worker's.
  std::unique_ptr<jsCtx, void (*)(jsCtx*)> streams_{nullptr, jsCtx_Destroy};
  natsConnection* line_ = nullptr; // that it is of, and keeps in memory

  std::atomic<bool> crowded_{false};

  std::mutex mutex_; // guards what follows
  std::condition_variable emptied_;
  std::map<std::uint64_t, open_letter> open_; // by number
  std::size_t unpaced_ = 0;                   // of them
  // By a letter: until that has ended, or is in the front of the crowd.
  std::multimap<std::uint64_t, std::shared_ptr<void>> brakes_;
  std::uint64_t taken_ = 0;
  std::uint64_t next_ = 0; // none before it is to leave
  std::unordered_map<const natsMsg*, std::uint64_t> on_their_way_;
  // By subject, the first that there was no stream or no room for: later ones
  // wait, or they would overtake it when there is.
  std::unordered_map<std::string, std::uint64_t> refused_;
  topology topology_ = topology::unknown; // of the current connection
  std::string stream_;                    // named by its first acknowledgement
  key_order order_;                       // unless there is a single server
  bool sends_ = false;             // the worker is about to look for more
  bool again_ = false;             // from the first that is not stored
  std::string trouble_;            // the last that came back, and why
  std::size_t lost_ = 0;           // see take_lost
  std::uint64_t told_of_rest_ = 0; // `taken_` then
  std::chrono::steady_clock::time_point last_stored_{};
  told told_of_delay_{};
  told told_of_loss_{};

  worker worker_; // the last member: it ends first
};

} // namespace troupe::nats
