#pragma once

#include <algorithm>
#include <mutex>

#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe {

/// Who this node is. The name and the uuid are the same from before there are
/// other threads. Until the node has entered its cluster, `start` changes the
/// rest, and other threads read a copy.
class own_identity : public disk::identity {
public:
  disk::identity copy() const {
    std::lock_guard guard{mutex_};
    return *this;
  }

  template <class F>
  void change(F f) {
    std::lock_guard guard{mutex_};
    f(static_cast<disk::identity&>(*this));
  }

private:
  mutable std::mutex mutex_;
};

/// The same bytes as another array type.
template <class To, class From>
To bytes_as(const From& from) {
  To out{};
  std::copy(from.begin(), from.end(), out.begin());
  return out;
}

inline failure from_disk(const disk::refusal& why) {
  return {errc::data_directory, why.what, ""};
}

} // namespace troupe
