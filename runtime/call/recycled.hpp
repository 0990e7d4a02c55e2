#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace troupe::calls {

/// An object to decode a message into. For a small message it is the one that
/// this thread has used last, whose memory is then reused.
template <class T>
class recycled {
public:
  explicit recycled(std::size_t message_bytes) {
    constexpr std::size_t bytes_max = 4096;
    if (is_lent_ || message_bytes > bytes_max) {
      object_ = &own_.emplace();
      return;
    }
    thread_local spare kept;
    if (++kept.uses == 0) // different messages could make it grow without limit
      kept.object = T{};
    object_ = &kept.object;
    is_lent_ = true;
  }
  ~recycled() {
    if (!own_)
      is_lent_ = false;
  }
  recycled(const recycled&) = delete;
  recycled& operator=(const recycled&) = delete;

  T& operator*() { return *object_; }

private:
  struct spare {
    ~spare() { is_lent_ = true; }

    T object;
    std::uint8_t uses = 0;
  };

  /// Also after the spare has ended with its thread.
  static inline thread_local constinit bool is_lent_ = false;
  std::optional<T> own_;
  T* object_;
};

} // namespace troupe::calls
