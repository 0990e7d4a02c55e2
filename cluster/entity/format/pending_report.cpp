#include <troupe/cluster/entity/format/pending_report.hpp>

#include <algorithm>

#include <troupe/cluster/entity/format/pause_list.hpp>

namespace troupe::entities {

static void
add_matching(google::protobuf::RepeatedPtrField<proto::PendingGroup>& all,
             const proto::PendingGroup& part) {
  for (auto& sum : all)
    if (sum.kind() == part.kind() && sum.type() == part.type()
        && sum.key() == part.key()) {
      sum.set_count(sum.count() + part.count());
      sum.set_not_due(sum.not_due() + part.not_due());
      sum.set_jobs(sum.jobs() + part.jobs());
      sum.set_spared_undos(sum.spared_undos() + part.spared_undos());
      sum.set_unjournalled_jobs(sum.unjournalled_jobs()
                                + part.unjournalled_jobs());
      sum.set_calls_in_transit(sum.calls_in_transit()
                               + part.calls_in_transit());
      sum.set_bytes(sum.bytes() + part.bytes());
      return sum.set_oldest_ms(std::max(sum.oldest_ms(), part.oldest_ms()));
    }
  *all.Add() = part;
}

void add_group(proto::PendingReport& to, const proto::PendingGroup& part) {
  add_matching(*to.mutable_groups(), part);
}

// Moves the last item to its place in a descending list, and cuts the list.
template <class List, class Size>
static void keep_largest(List& all, int count_max, Size size_of) {
  for (auto i = all.size() - 1; i > 0; --i)
    if (size_of(all[i]) > size_of(all[i - 1]))
      all.SwapElements(i, i - 1);
  if (all.size() > count_max)
    all.RemoveLast();
}

void add_backlog(proto::PendingReport& to, const proto::PendingGroup& part) {
  add_matching(*to.mutable_largest(), part);
  keep_largest(*to.mutable_largest(), 10, [](auto& x) { return x.bytes(); });
}

void add_job(proto::PendingReport& to, const proto::EntityDetails::Item& job) {
  *to.add_jobs() = job;
  keep_largest(*to.mutable_jobs(), reported_jobs_max,
               [](auto& x) { return x.progress().idle_ms(); });
}

void add_contention(proto::PendingReport& to, const proto::Contention& part) {
  *to.add_contended() = part;
  keep_largest(*to.mutable_contended(), 10,
               [](auto& x) { return x.waited_ms(); });
}

static bool has_pause(const proto::PendingReport& in,
                      const proto::PendingFilter& pause) {
  return std::ranges::any_of(in.pauses(),
                             [&](auto& x) { return is_same(x, pause); });
}

void mark_partial_pauses(proto::PendingReport& x, proto::PendingReport& y) {
  for (auto* report : {&x, &y})
    for (auto& one : *report->mutable_pauses())
      if (!one.has_key() && !(has_pause(x, one) && has_pause(y, one)))
        one.set_is_partial(true);
}

void add_report(proto::PendingReport& to, const proto::PendingReport& part) {
  for (auto& one : part.groups())
    add_group(to, one);
  for (auto& one : part.largest())
    add_backlog(to, one);
  for (auto& one : part.jobs())
    add_job(to, one);
  for (auto& one : part.contended())
    add_contention(to, one);
  for (auto& one : part.pauses())
    if (!has_pause(to, one))
      *to.add_pauses() = one;
}

static void add_mirror_status(proto::ViewStatus& sum,
                              const proto::ViewStatus& one) {
  sum.set_refused(sum.refused() + one.refused());
  for (auto& row : one.refused_rows())
    if (sum.refused_rows_size() < listed_refusals_max)
      *sum.add_refused_rows() = row;
  sum.set_skipped(sum.skipped() + one.skipped());
  sum.set_stale(sum.stale() + one.stale());
  sum.set_unrepaired(sum.unrepaired() + one.unrepaired());
  sum.set_awaiting_operator(sum.awaiting_operator() + one.awaiting_operator());
  if (one.reloading() > 0
      && (sum.reloading() == 0 || one.reload_min() < sum.reload_min()))
    sum.set_reload_min(one.reload_min());
  sum.set_reload_max(std::max(sum.reload_max(), one.reload_max()));
  sum.set_reloading(sum.reloading() + one.reloading());
  sum.set_reloaded(sum.reloaded() + one.reloaded());
  if (one.has_erasure())
    *sum.mutable_erasure() = one.erasure();
}

void add_report(proto::ViewReport& to, const proto::ViewReport& part) {
  to.set_partitions(to.partitions() + part.partitions());
  auto& all = *to.mutable_views();
  for (auto& one : part.views()) {
    auto sum = std::find_if(all.begin(), all.end(),
                            [&](auto& x) { return x.id() == one.id(); });
    if (sum == all.end()) {
      *all.Add() = one;
      continue;
    }
    sum->set_complete(sum->complete() + one.complete());
    sum->set_building(sum->building() + one.building());
    sum->set_dropping(sum->dropping() + one.dropping());
    sum->set_undeclared(sum->undeclared() + one.undeclared());
    sum->set_paused(sum->paused() + one.paused());
    sum->set_visited(sum->visited() + one.visited());
    sum->set_rejected(sum->rejected() + one.rejected());
    sum->set_records(sum->records() + one.records());
    sum->set_lag_ms(std::max(sum->lag_ms(), one.lag_ms()));
    sum->set_error(std::max(sum->error(), one.error()));
    if (one.has_first_partition()
        && (!sum->has_first_partition()
            || one.first_partition() < sum->first_partition()))
      sum->set_first_partition(one.first_partition());
    add_mirror_status(*sum, one);
  }
}

} // namespace troupe::entities
