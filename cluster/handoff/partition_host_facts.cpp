// What a host tells the leader: all that the map does not say yet.
#include <troupe/cluster/handoff/partition_host.hpp>

#include <utility>

#include <troupe/cluster/handoff/fact_number.hpp>

namespace troupe {

bool partition_host::has_fact(partition_key key, const record& r) const {
  if (auto found = preparing_.find(key); found != preparing_.end())
    return found->second.busy_with.has_value();
  auto& now = r.now;
  // The next owner may start at once, so the failed actor must have ended.
  if (r.has_failed() && now.stage != stage::unassigned)
    return r.actor == life::none || !r.failed->ahead;
  if (holds_orphan(r))
    return true;
  if (now.stage == stage::starting)
    return r.actor == life::running && r.epoch == now.epoch;
  if (now.stage != stage::pausing)
    return false;
  if (is_of(r.saved, now.epoch) && now.owner == self_)
    return now.target == self_
               ? r.saved->is_on_disk()
               : now.in_next_log || r.saved->taken_by() == now.target;
  return is_of(r.received, now.epoch) && now.target == self_;
}

// Of two holders the leader takes the one that says so first: the states are
// the same.
bool partition_host::holds_orphan(const record& r) const {
  auto at = r.now.source_epoch;
  return r.now.stage == stage::unassigned && at
         && (is_of(r.saved, at) || is_of(r.received, at));
}

// Of one that has a fact.
bool partition_host::only_holds(const record& r) const {
  return holds_orphan(r)
         || (!r.has_failed() && r.now.stage != stage::starting
             && !r.now.serves_at
             && (r.now.owner != self_ || r.now.target == self_));
}

bool partition_host::is_unreadable(const record& r) const {
  return r.now.stage == stage::unassigned
             ? is_of(r.saved, r.now.source_epoch) && r.saved->problem()
             : r.has_failed() && r.failed->unreadable;
}

proto::Facts partition_host::facts() const {
  proto::Facts out;
  for (auto key : with_facts_)
    add_fact(out, key);
  return out;
}

proto::Facts partition_host::next_facts(std::size_t rows_max) {
  auto begin = std::exchange(next_fact_, {});
  if (with_facts_.size() <= rows_max) {
    untold_.clear();
    return facts();
  }
  proto::Facts out;
  // Else each batch of starts would wait for a round through all facts.
  for (auto half = rows_max / 2; half > 0 && !untold_.empty();
       --half, --rows_max)
    add_fact(out, untold_.extract(untold_.begin()).value());
  out.set_begin(fact_number(begin));
  auto i = with_facts_.lower_bound(begin);
  for (; i != with_facts_.end() && rows_max > 0; ++i, --rows_max) {
    add_fact(out, *i);
    untold_.erase(*i);
  }
  if (i != with_facts_.end()) {
    next_fact_ = *i;
    out.set_end(fact_number(next_fact_));
  }
  return out;
}

proto::Facts partition_host::take_news() {
  proto::Facts out;
  for (auto key : std::exchange(news_, {}))
    add_fact(out, key);
  return out;
}

void partition_host::add_fact(proto::Facts& to, partition_key key) const {
  auto& r = records_.at(key);
  proto::PartitionRow* row;
  if (auto found = preparing_.find(key); found != preparing_.end()) {
    auto& busy_with = *found->second.busy_with;
    row = busy_with.empty() ? to.add_quiet() : to.add_busy();
    row->set_text(busy_with);
  } else if (only_holds(r)) {
    row = to.add_holding();
  } else if (r.has_failed()) {
    row = to.add_failed();
    row->set_text(r.failed->why);
    row->set_unstarted(r.failed->unstarted);
    row->set_unhosted(r.failed->unhosted);
    row->set_source(r.failed->ahead.value);
  } else if (r.now.stage == stage::starting) {
    row = to.add_started();
  } else {
    row = to.add_confirmed();
  }
  row->set_region(key.region.value);
  row->set_partition(key.partition);
  row->set_epoch(r.now.epoch.value);
  row->set_node(self_.value);
  if (is_unreadable(r))
    *to.add_unreadable() = *row;
}

} // namespace troupe
