#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/http/api_types.hpp>

namespace troupe {

class node;

/// What becomes of the messages of a node's outlets with one subject: for
/// `/metrics`, and for who asks what is wrong. It may outlive the node.
///
/// Threads: any.
class outlet_tally {
public:
  /// The same one for the same subject.
  static std::shared_ptr<outlet_tally> of(node& by, const std::string& subject);

  std::atomic<std::uint64_t> waiting{0};
  std::atomic<std::uint64_t> stored{0};

  /// One has to be sent again.
  void delayed(boot_time now, std::string why);
  void lose(boot_time now, std::string why);

  /// `whose`: in words.
  std::vector<http::problem> problems(boot_time now,
                                      const std::string& whose) const;

private:
  struct trouble {
    std::string why; // empty: there never was any
    boot_time since{0};
    boot_time last{0};
  };

  bool is_delayed(boot_time now) const;

  std::atomic<std::uint64_t> lost_{0};
  std::vector<std::shared_ptr<void>> gauges_;
  mutable std::mutex mutex_; // guards what follows
  trouble delay_;
  std::uint64_t stored_then_ = 0; // at its last
  trouble loss_;
};

} // namespace troupe
