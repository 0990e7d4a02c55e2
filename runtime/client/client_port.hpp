#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/runtime/call/declaration.hpp>
#include <troupe/runtime/client/client_options.hpp>

/// A client without its C++ types.
namespace troupe::clients {

using calls::entity_class;

class client_port : public entities::call_port {
public:
  using watch_function =
      std::function<void(bool stored, const entities::outcome&)>;
  /// An error ends the subscription.
  using item_function =
      std::function<void(bool is_gap, const entities::outcome&)>;

  /// The result lives as long as the client.
  virtual std::string_view intern(std::string_view region) = 0;
  /// The result tells whether the watch is stale. Destroying it ends the watch.
  virtual std::shared_ptr<const std::atomic<bool>>
  watch(std::string_view region, std::string_view key,
        watch_function callback) = 0;
  /// The result is as for `watch`.
  virtual std::shared_ptr<const std::atomic<bool>>
  subscribe(entities::call request, item_function callback) = 0;
  virtual void close() = 0;
};

std::shared_ptr<client_port> start(client_options options);

entities::call scan_call(std::string_view region, std::string_view prefix,
                         std::string_view cursor, bool with_states = true);
entities::call erase_call(std::string_view region, std::string_view key);

} // namespace troupe::clients
