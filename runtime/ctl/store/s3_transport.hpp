#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <semaphore>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/runtime/ctl/store/s3_signature.hpp>

namespace troupe::ctl {

struct s3_answer {
  long status = 0;  // 0: there was none
  std::string body; // or why there was none
  std::string etag;
  bool has_delete_marker = false;
};

/// Sends single requests through libcurl, and keeps their connections.
///
/// Errors:  throws `failure` if no repetition can succeed.
/// Threads: any.
class s3_transport {
public:
  /// Further requests wait.
  static constexpr std::ptrdiff_t connections_max = 64;

  explicit s3_transport(s3_location where);

  const s3_location& location() const { return where_; }
  /// It waits as long as any bytes move, up to an hour.
  s3_answer send(const signed_request& request, std::string_view body,
                 std::chrono::seconds silence_max);

private:
  using handle = std::unique_ptr<void, void (*)(void*)>;

  handle take_handle();

  const s3_location where_;
  std::counting_semaphore<> free_connections_{connections_max};
  std::mutex mutex_; // guards the rest
  std::vector<handle> idle_;
};

} // namespace troupe::ctl
