#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>

namespace troupe {

/// Lets the next owner of a partition find the outlet of its stored output.
///
/// Threads: any.
class outlet_table {
public:
  /// Returns the outlet's name: its kind, with a number if another client has
  /// made one of that kind before.
  std::string add(const std::string& kind, const void* client,
                  const caf::actor& outlet);
  caf::actor find(const std::string& name);

private:
  struct equal_outlets {
    const void* client = nullptr;
    std::vector<caf::actor_addr> all;
  };

  std::mutex mutex_;
  std::map<std::string, equal_outlets> outlets_; // guarded
};

} // namespace troupe
