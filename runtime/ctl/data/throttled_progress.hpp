#pragma once

#include <troupe/runtime/ctl/client/session.hpp>

namespace troupe::ctl {

/// Shows at most one line of progress per second.
class throttled_progress {
public:
  explicit throttled_progress(session& with) : with_(with) {}

  void show(const std::string& line) {
    if (auto now = client::clock::now();
        now - shown_ >= std::chrono::seconds{1}) {
      shown_ = now;
      with_.progress(line);
    }
  }

private:
  session& with_;
  client::clock::time_point shown_ = client::clock::now();
};

} // namespace troupe::ctl
