#pragma once

#include <cstddef>
#include <string>

namespace troupe::entities {

/// The keys that have one kind of trouble.
struct troubled_objects {
  std::size_t count = 0;
  std::string key{}; // of one of them
  std::string cause{};

  void merge(const troubled_objects& more) {
    if (count == 0)
      *this = more;
    else
      count += more.count;
  }
};

struct object_report {
  troubled_objects unreadable; // their handlers fail
  troubled_objects degraded;   // their handlers run
};

} // namespace troupe::entities
