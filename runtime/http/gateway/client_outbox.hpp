#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include <troupe/cluster/protocol/protocol.hpp>
#include <troupe/runtime/http/gateway/memory_account.hpp>

namespace troupe::http {

/// The responses that wait for one client's socket. If the client does not read
/// fast enough, a large response is replaced by the error `outcome_unknown`.
///
/// Threads: any.
class client_outbox {
public:
  /// `wake` runs when the first response waits, and must not block.
  client_outbox(std::shared_ptr<memory_account> account,
                std::function<void()> wake)
      : account_(std::move(account)), wake_(std::move(wake)) {}

  /// Takes a frame with one response.
  void add(const v1::NodeFrame& frame);
  void add_error(std::uint64_t id, errc code, std::string_view text);

  struct taken {
    std::string frame; // without the fields of the connection
    std::vector<memory_lease> memory;
    std::vector<std::uint64_t> ended; // the ids that get no further response
  };
  taken take();
  std::size_t bytes();
  /// Discards all responses, also later ones.
  void close();

private:
  struct item {
    std::uint64_t id;
    bool is_last;
    std::string bytes;
    memory_lease memory;
  };

  void push(item next);

  const std::shared_ptr<memory_account> account_;
  std::mutex mutex_; // guards the rest
  std::function<void()> wake_;
  std::vector<item> items_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::http
