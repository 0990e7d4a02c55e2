#pragma once

#include <memory>
#include <string>

#include <troupe/runtime/entity/mirrors.hpp>

namespace troupe::nats {

/// Publishes each row of a batch as one message, with its version in the header
/// `troupe-version`. An erasure has no data, and the header `troupe-erased`.
///
/// Errors:  throws unless a stream has stored all rows.
/// Threads: any that may wait.
class stream_mirror {
public:
  template <class State>
  void operator()(const mirror_batch<State>& batch) const {
    for (auto& [key, state] : batch.rows)
      publish(key, batch.version, state ? &*state : nullptr);
  }

private:
  friend class client;

  stream_mirror(std::shared_ptr<class connection> by,
                std::shared_ptr<class letter_writer> writer)
      : connection_(std::move(by)), writer_(std::move(writer)) {}

  void publish(const std::string& key, std::int64_t version,
               const google::protobuf::Message* state) const;

  std::shared_ptr<connection> connection_;
  std::shared_ptr<letter_writer> writer_;
};

} // namespace troupe::nats
