#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <troupe/actors/plane/endpoint/key_list.hpp>
#include <troupe/nats/connection.hpp>
#include <troupe/nats/worker.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe::nats {

/// The keys of a bucket of NATS, each with its weight as the value. A stream is
/// behind it: what that says of itself shows within a second whether anything
/// has changed, also if a watcher would have been lost.
///
/// Errors:  the log, once for each, and `cannot`. The keys stay as they were.
/// Threads: `changed` and `cannot` are called on its own.
class key_bucket {
public:
  using listener = std::function<void(key_weights)>;
  /// Why it cannot be read; empty: it can again.
  using trouble = std::function<void(std::string)>;

  key_bucket(std::shared_ptr<connection> by, std::string name, listener changed,
             trouble cannot);

private:
  struct version {
    std::int64_t created = 0;
    std::uint64_t last = 0;
    std::uint64_t messages = 0;

    friend bool operator==(const version&, const version&) = default;
  };

  void look();
  std::string find(version& now);
  std::string read(key_weights& to);
  void add(natsMsg* entry, key_weights& to);
  void complain(const std::string& what);

  std::shared_ptr<connection> by_;
  const std::string name_;
  const listener changed_;
  const trouble cannot_;
  std::optional<version> known_;
  std::string flaw_; // of that version
  std::chrono::steady_clock::time_point next_{};
  std::optional<std::string> told_;
  complaints odd_values_;
  worker worker_; // the last member: it ends first
};

} // namespace troupe::nats
