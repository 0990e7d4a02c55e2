#pragma once

#include <cstddef>
#include <string>
#include <utility>

namespace troupe {

/// A string that is filled and thrown away many times: this thread's, with the
/// memory that earlier ones had. Nested ones begin without any.
template <class Tag>
class scratch_bytes {
  static inline thread_local bool taken_ = false;
  static std::string& spare() {
    thread_local std::string x;
    return x;
  }

  bool nested_ = std::exchange(taken_, true);
  std::string own_; // of a nested one

public:
  scratch_bytes() = default;
  ~scratch_bytes() {
    constexpr std::size_t kept_bytes_max = 1 << 16;
    if (nested_)
      return;
    taken_ = false;
    bytes.clear();
    if (bytes.capacity() > kept_bytes_max)
      bytes.shrink_to_fit();
  }
  scratch_bytes(const scratch_bytes&) = delete;
  scratch_bytes& operator=(const scratch_bytes&) = delete;

  std::string& bytes = nested_ ? own_ : spare();
};

} // namespace troupe
