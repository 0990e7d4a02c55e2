#include <troupe/cluster/replication/follower.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::replication {

void follower::learn(partition_key key, node_id owner, epoch owner_epoch) {
  auto& replica = replicas_[key];
  if (owner_epoch > replica.owner_epoch) {
    replica.owner_epoch = owner_epoch;
    replica.owner = owner;
  }
}

// The node with the longest log may be unable to start or to send it. So a
// start never yields to the node that just failed, or after two failures.
void follower::learn(partition_key key, const assignment& assigned) {
  learn(key, assigned.owner, assigned.epoch);
  if (assigned.stage == stage::starting) {
    starts_[key].source_epoch = assigned.source_epoch;
    starts_[key].may_yield = assigned.source_epoch && assigned.failures < 2;
  } else if (assigned.stage == stage::unassigned && assigned.failures > 0) {
    starts_[key] = {{}, false, assigned.target};
  } else {
    starts_.erase(key);
  }
}

bool follower::is_ahead(node_id node, const rejected_append& rejection) {
  auto one = starts_.find(rejection.key);
  return one != starts_.end() && one->second.may_yield
         && one->second.failed_at != node
         && find(rejection.key)
                .log.is_behind(rejection.epoch_ends, one->second.source_epoch);
}

follower::replica_state& follower::find(partition_key key) {
  auto& replica = replicas_[key];
  if (!replica.is_loaded) {
    replica.is_loaded = true;
    replica.log = on_disk_(key);
    replica.owner_epoch =
        std::max(replica.owner_epoch, replica.log.last().epoch);
  }
  return replica;
}

// Tracked here, as other owners' records may arrive before this one is synced.
bool follower::append_local(node_id self, const log_record& record,
                            std::size_t count) {
  auto& replica = find(record.key);
  if (replica.owner_epoch > record.epoch && replica.owner != self)
    return false;
  if (record.type == log_record::kind::commit)
    replica.log.commit(record.index);
  else if (replica.log.match(record) != log_match::next)
    return false;
  else
    replica.log.add(record, count);
  return true;
}

bool follower::needs_reset(node_id self, partition_key key, entry_id last) {
  auto& replica = find(key);
  auto one = starts_.find(key);
  return replica.owner == self && one != starts_.end()
         && one->second.source_epoch && last.epoch >= one->second.source_epoch
         && replica.log.last().epoch > last.epoch;
}

bool follower::start_from(partition_key key, entry_id last) {
  return find(key).log.add_snapshot(last);
}

bool follower::commit(partition_key key, entry_id last) {
  auto& log = find(key).log;
  if (last.index <= log.committed() || log.epoch_of(last.index) != last.epoch)
    return false;
  log.commit(last.index);
  return true;
}

std::vector<partition_key> follower::stalled_snapshots() {
  std::vector<partition_key> out;
  for (auto& [key, replica] : replicas_)
    if (replica.incoming_bytes > 0 && std::exchange(replica.is_stalled, true))
      out.push_back(key);
  return out;
}

auto follower::accept_one(node_id from, const log_record& record,
                          replica_state& replica) -> verdict {
  // A new owner announces itself by its first entry or by a probe.
  bool proves_owner = record.type == log_record::kind::entry
                      || record.type == log_record::kind::probe;
  if (proves_owner && record.epoch > replica.owner_epoch) {
    replica.owner_epoch = record.epoch;
    replica.owner = from;
  }
  if (!replica.owner && record.epoch == replica.owner_epoch)
    replica.owner = from;
  if (replica.owner != from)
    return verdict::stale;
  entry_id id{record.epoch, record.index};
  if (record.type == log_record::kind::probe)
    return replica.log.last() == id ? verdict::skip : verdict::reject;
  if (record.type == log_record::kind::entry) {
    if (record.epoch > replica.log.last().epoch && record.index > 1
        && record.index <= replica.log.committed())
      return verdict::stale; // the owner lacks committed entries
    if (auto match = replica.log.match(record); match != log_match::next)
      return match == log_match::duplicate ? verdict::skip : verdict::reject;
    // Only the owner may order a truncation, unless the conflicting entries are
    // of a later epoch than its log: their owners never ran. [INV-KEEP-13]
    if (record.index > 1 && record.index <= replica.log.last().index
        && replica.log.epoch_of(record.index) <= record.previous_epoch)
      return verdict::reject;
    replica.log.add(record);
  } else if (record.type == log_record::kind::erase) {
    if (replica.log.last().epoch > record.epoch)
      return verdict::skip; // the log would ignore it
    replica.log = {};
  } else if (record.type == log_record::kind::commit) {
    if (replica.log.epoch_of(record.index) == record.epoch)
      replica.log.commit(record.index);
  } else if (record.type == log_record::kind::truncate) {
    if (record.index <= replica.log.committed()) // the owner lacks commits
      return verdict::stale;
    replica.log.truncate(record.index);
  } else {
    return accept_chunk(record, replica);
  }
  return verdict::write;
}

auto follower::accept_chunk(const log_record& record, replica_state& replica)
    -> verdict {
  entry_id id{record.epoch, record.index};
  if (record.offset > 0
      && (replica.incoming != id || replica.incoming_bytes != record.offset)) {
    // The first chunks went only to other nodes, or were discarded.
    return record.type == log_record::kind::reset ? verdict::reject
                                                  : verdict::skip;
  }
  if (record.offset + record.body.size() < record.total) {
    replica.incoming = id;
    replica.is_stalled = false;
    replica.incoming_bytes = record.offset + record.body.size();
  } else {
    replica.incoming_bytes = 0;
    if (record.type == log_record::kind::reset)
      replica.log = {};
    replica.log.add_snapshot(id);
  }
  return verdict::write;
}

std::optional<std::vector<rejected_append>>
follower::accept(node_id from, std::string_view records, std::string& to) {
  std::vector<rejected_append> out;
  std::set<partition_key> rejected;
  auto use = [&](const log_record& record, std::string_view bytes) {
    auto& replica = find(record.key);
    auto next = accept_one(from, record, replica);
    accepted_count_ += next == verdict::write;
    if (next == verdict::reject)
      replica.rejected_index = record.index;
    backfilled_count_ += next == verdict::write
                         && (record.type == log_record::kind::reset
                             || (record.type == log_record::kind::entry
                                 && record.index <= replica.rejected_index));
    if (next == verdict::write)
      to += bytes;
    else if (next != verdict::skip && rejected.insert(record.key).second)
      out.push_back(
          {record.key, replica.log.epoch_ends(), next == verdict::stale});
  };
  bool is_valid =
      for_each_record(records, use, [&](partition_key key) { warm(key); });
  return is_valid ? std::optional{std::move(out)} : std::nullopt;
}

} // namespace troupe::replication
