#pragma once

#include <memory>
#include <vector>

#include <test/stream_check.hpp>

#include "workload.hpp"

namespace firm {

/// On each node, subscribers of accounts that publish all the time. It ends
/// before its deployment.
class audience {
public:
  explicit audience(deployment& site);
  ~audience() { site_.on_start = nullptr; }
  audience(const audience&) = delete;
  audience& operator=(const audience&) = delete;

  bool is_listening() const;
  /// From now on, subscribers may get gaps.
  void expect_gaps();
  /// Throws unless each stream is complete, and the accounts list exactly
  /// these subscribers.
  void audit();

private:
  struct listener : troupe::test::stream_check {
    std::size_t node = 0;
    std::string key;
    std::string refusal;
  };

  void subscribe(std::size_t node);
  void pulse(int number);

  deployment& site_;
  std::vector<std::shared_ptr<listener>> listeners_; // of the running nodes
  std::vector<std::shared_ptr<listener>> former_;
  std::shared_ptr<bool> is_pulsing_ = std::make_shared<bool>(true);
  bool expects_gaps_ = false;
};

} // namespace firm
