#pragma once

#include <string>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// As the first element of a message, selects the partition explicitly instead
/// of by key. The actor still receives `key`.
struct to_partition {
  partition_id partition = 0;
  std::string key;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, to_partition& x) {
  return f(x.partition, x.key);
}

} // namespace troupe
