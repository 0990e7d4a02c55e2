#pragma once

#include <troupe/runtime/tls/handles.hpp>

#include <memory>
#include <mutex>
#include <utility>

namespace troupe::http {

/// How clients are to speak with a server.
struct protection {
  std::shared_ptr<SSL_CTX> context; // none: plainly
  bool takes_plain = true;          // too
};

/// That of a server, which may change while it runs.
///
/// Threads: any.
class encryption {
public:
  void set(protection x) {
    std::lock_guard guard(mutex_);
    now_ = std::move(x);
  }

  protection now() const {
    std::lock_guard guard(mutex_);
    return now_;
  }

private:
  mutable std::mutex mutex_;
  protection now_;
};

} // namespace troupe::http
