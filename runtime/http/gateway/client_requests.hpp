#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include <troupe/cluster/protocol/batch_codec.hpp>
#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/http/gateway/client_outbox.hpp>

namespace troupe::http {

/// Checks the role for each request of one client, and hands it to the node.
///
/// In:      frames that a `frame_reader` has accepted.
/// Out:     one last response for each request that is not cancelled.
/// Threads: one at a time. Responses go to the outbox from any thread.
class client_requests {
public:
  client_requests(api_backend& backend, caller who, std::string address,
                  std::shared_ptr<client_outbox> out);

  /// `memory` is held until all requests of the frame have their responses,
  /// and these have left the outbox.
  void run(v1::ClientFrame& frame, const std::string& client_id,
           const std::shared_ptr<memory_lease>& memory);
  /// The request's last response has left the outbox.
  void ended(std::uint64_t id);
  /// Also the subscriptions.
  void end_watches() { streams_.clear(); }
  std::vector<std::uint64_t> stale_watches();
  /// Why the client should use another node, given the regions that it has
  /// used.
  failure why_to_leave();
  /// Gives up the open requests that a client can safely repeat elsewhere.
  void abandon(const failure& why);

  const caller& who() const { return who_; }
  /// Without watches and subscriptions.
  std::size_t open() const { return open_.size(); }

private:
  /// The partitions that have sent large replies. A small reply removes none:
  /// after reads, a partition still stores the replies of an earlier batch.
  struct reply_holders {
    std::mutex mutex;
    std::map<std::pair<std::string, partition_id>, std::uint32_t> moduli;
  };

  struct open_request {
    std::shared_ptr<memory_lease> memory;
    bool is_repeatable = false;
  };

  struct open_stream {
    std::unique_ptr<calls::stream_handle> handle;
    entities::key_watch* watch = nullptr; // the same; null: a subscription
  };

  bool note_region(const std::string& name);
  failure check(role needed, const std::string& region);
  protocol::batch_origin origin(const std::string& client_id) const;
  failure describe(const v1::Request& request);
  failure run_batch(v1::Request& request, const std::string& client_id,
                    const std::shared_ptr<memory_lease>& memory);
  void refuse_calls(std::uint64_t id, int count, const failure& why);
  void release_replies(const std::string& client_id);
  failure invoke(const v1::Request& request, const std::string& client_id,
                 const std::shared_ptr<memory_lease>& memory);
  failure check_stream(const std::string& region);
  failure watch(const v1::Request& request);
  failure subscribe(const v1::Request& request);

  api_backend& backend_;
  client_backend& node_;
  const caller who_;
  const std::string address_;
  const std::shared_ptr<client_outbox> out_;
  const std::shared_ptr<reply_holders> holders_ =
      std::make_shared<reply_holders>();
  std::map<std::uint64_t, open_request> open_;
  /// The regions that it has used, and whether they have entities.
  std::map<std::string, bool> regions_;
  std::map<std::uint64_t, open_stream> streams_;
};

} // namespace troupe::http
