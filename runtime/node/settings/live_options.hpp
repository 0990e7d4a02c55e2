#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/runtime/node.hpp>

namespace troupe {

/// The options of a node that runs, which may change, beside those that it was
/// started with.
///
/// In:      parts that take new options while the node runs.
/// Out:     options for these parts; all with their values, for people.
/// Errors:  sentences about the file; then nothing has changed.
/// Threads: `on_reload` and `reload`, which calls the parts, one at a time. Any
///          for the others.
class live_options {
public:
  /// Gets its own options as they were read, and all others as they are in
  /// force. `changed`: its own have other values than before; else files that
  /// they name may have other contents. If it fails, it goes on as it was.
  using taker = std::function<failure(const node_options&, bool changed)>;

  explicit live_options(const node_options& given);

  /// `names`: what the part takes, "lease, log"; "tls." stands for all that
  /// begin so. Their rows in option_table.cpp say so, too.
  void on_reload(std::string_view names, taker take);

  node::reloaded reload();

  std::vector<setting> rows() const;

  /// As they are now, without those that wait for a restart.
  node_options now() const;

private:
  struct part {
    std::vector<std::string> names;
    taker take;
  };

  using values = std::map<std::string, std::string>;

  values tell(node_options& in_force, const values& changed, failure& first);

  std::vector<part> parts_;
  std::shared_ptr<const option_sources> sources_;
  /// What the program has set after it had read them.
  values fixed_;
  mutable std::mutex mutex_; // for what follows
  node_options now_;
  std::vector<setting> rows_;
};

/// As a node has them: with a heartbeat that fits, and lists without spaces.
void tidy(node_options& options);

} // namespace troupe
