#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/actors/replication/log_client.hpp>
#include <troupe/cluster/replication/state_store.hpp>

namespace troupe::replication {

/// Passes the records of other owners to this node's standbys.
///
/// Threads: one at a time.
class standby_feeder {
public:
  standby_feeder(const state_store& store, std::size_t backlog_max)
      : store_(store), backlog_max_(backlog_max) {}

  void add(partition_key key, log_client_ptr standby) {
    standbys_[key] = std::move(standby);
  }
  void remove(partition_key key) { standbys_.erase(key); }
  void clear() { standbys_.clear(); }

  /// Consecutive records of one partition become one message.
  void feed(std::string_view records) {
    if (standbys_.empty())
      return;
    auto to = standbys_.end();
    std::string run;
    auto flush = [&] {
      if (!run.empty())
        to->second->follow(std::exchange(run, {}));
    };
    for_each_record(records, [&](log_record record, std::string_view encoded) {
      if (to == standbys_.end() || to->first != record.key) {
        flush();
        to = standbys_.find(record.key);
      }
      if (to == standbys_.end() || record.type == log_record::kind::commit)
        return;
      if (record.type != log_record::kind::snapshot) {
        run += encoded;
      } else if (record.offset + record.body.size() == record.total) {
        record.offset = record.total; // the standby needs only the size
        record.body = {};
        write(record, run);
      }
    });
    flush();
    if ((unchecked_bytes_ += records.size()) > backlog_max_ / 16)
      drop_slow_standbys();
  }

private:
  // Owners do not wait for standbys. A standby is replaced when its backlog is
  // larger than the state that a new standby would load.
  void drop_slow_standbys() {
    unchecked_bytes_ = 0;
    std::size_t backlog = 0;
    for (auto& one : standbys_)
      backlog += one.second->backlog();
    if (backlog > backlog_max_)
      std::erase_if(standbys_, [&](auto& one) {
        bool is_slow = one.second->backlog() > store_.bytes(one.first);
        if (is_slow)
          one.second->stop_following();
        return is_slow;
      });
  }

  const state_store& store_;
  std::size_t backlog_max_;
  std::map<partition_key, log_client_ptr> standbys_;
  std::size_t unchecked_bytes_ = 0;
};

} // namespace troupe::replication
