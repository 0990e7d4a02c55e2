#pragma once

namespace troupe::replication {

/// Sets a flag for as long as it lives.
class raised {
public:
  explicit raised(bool& flag) : flag_(flag) { flag_ = true; }
  raised(const raised&) = delete;
  raised& operator=(const raised&) = delete;
  ~raised() { flag_ = false; }

private:
  bool& flag_;
};

} // namespace troupe::replication
