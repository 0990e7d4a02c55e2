#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace troupe::postgres {

/// The names under which the tables of this process have their checkpoints.
/// They do not depend on the connection string, which may differ among nodes.
///
/// Threads: any.
class table_names {
public:
  /// It outlives all nodes.
  static table_names& of_process() {
    static auto& all = *new table_names;
    return all;
  }

  /// Equal tables in other databases are numbered in the order of their use.
  std::string add(const std::string& table, const std::string& connection) {
    std::lock_guard guard{mutex_};
    auto& known = connections_[table];
    auto hash = std::hash<std::string>{}(connection);
    if (!std::ranges::contains(known, hash))
      known.push_back(hash);
    auto number = std::ranges::find(known, hash) - known.begin();
    return *names_.insert(table + (number > 0 ? std::to_string(number) : ""))
                .first;
  }
  bool has(const std::string& name) {
    std::lock_guard guard{mutex_};
    return names_.contains(name);
  }

private:
  std::mutex mutex_;
  std::map<std::string, std::vector<std::size_t>> connections_;
  std::set<std::string> names_;
};

} // namespace troupe::postgres
