#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <troupe/actors/scheduling/sharded_counter.hpp>

namespace topics_bench {

/// Each key has the same number of subscribers.
struct audience {
  std::vector<std::string> keys;
  std::size_t subscribers;
  std::string payload;
  /// All keys have the same actors, as they have the same connections to Redis.
  bool shares_actors;
};

/// One system with its subscribers, which count what they get.
class fan_out {
public:
  virtual ~fan_out() = default;
  virtual void publish(const std::string& key) = 0;
  /// The publisher is about to wait.
  virtual void flush() {}

  troupe::sharded_counter deliveries;
};

/// These start their servers.
std::unique_ptr<fan_out> start_nats(const audience& all);
std::unique_ptr<fan_out> start_redis(const audience& all);

} // namespace topics_bench
