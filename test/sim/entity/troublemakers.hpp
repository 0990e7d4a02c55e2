// Keys that misbehave, beside the recorders of a world. Each counts the
// messages and effects that it has sent and received.
#pragma once

#include <troupe/cluster/entity/format/control.hpp>

#include "world.hpp"

namespace probe {

class troublemakers {
public:
  /// Adds these message types to the world's entity:
  ///
  ///     cheap, slow  do nothing, at once or in 3 ms
  ///     poison       throws
  ///     loop         goes to both "loop0" and "loop1"
  ///     alarm        sets its timer for a past time; slow if its key ends in 0
  explicit troublemakers(world& in);

  /// While false, all handlers are cheap and all effects succeed.
  static inline bool are_active = true;

  /// These start calls. A receiver that ends in '*' stands for `count` keys,
  /// and an empty one for an effect, which hangs or fails if its key begins so.
  void call(const std::string& key, std::string_view type,
            std::string payload = {});
  void send(const std::string& key, const std::string& receiver,
            std::string_view type, unsigned count);
  /// The same from a timer.
  void send_later(const std::string& key, const std::string& receiver,
                  std::string_view type, unsigned count);
  /// Runs an operator's command in all partitions.
  troupe::proto::PendingReport
  command(troupe::proto::PendingCommand::Action action,
          const troupe::proto::PendingFilter& filter = {});

  /// The number sent, less the number received.
  std::int64_t missing();

  std::size_t open_calls = 0;
  std::string last_refusal;

private:
  world& world_;
  std::set<std::string> keys_{"loop0", "loop1"};
};

} // namespace probe
