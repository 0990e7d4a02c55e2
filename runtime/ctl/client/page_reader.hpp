#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <troupe/runtime/ctl/client/session.hpp>

namespace troupe::ctl {

/// Reads the pages of a region. Once one has failed, it skips the partitions
/// that do not answer.
///
/// Errors: throws `failure`.
class page_reader {
public:
  /// The timeout applies to each request.
  page_reader(session& with, std::chrono::milliseconds timeout)
      : with_(with), timeout_(timeout) {}

  /// The response's first line is an object, which may name a partition.
  std::string read(const std::string& target);
  /// Fails if a partition was skipped. `result` names what is incomplete.
  void finish(const std::string& result) const;

private:
  session& with_;
  const std::chrono::milliseconds timeout_;
  std::optional<failure> cause_;
  std::vector<std::string> missed_;
};

} // namespace troupe::ctl
