#include <troupe/actors/feed/feed_record.hpp>

namespace troupe {

proto::FeedRecord to_proto(const feed::record& from) {
  proto::FeedRecord to;
  to.set_created(from.created);
  to.set_series(from.series);
  to.set_position(from.position);
  to.set_open_since(from.open_since);
  to.set_witness(from.witness);
  to.set_witness_stored(from.witness_stored);
  for (auto& one : from.behind) {
    auto& late = *to.add_behind();
    late.set_partition(one.partition);
    late.set_from(one.from);
    late.set_stored(one.stored);
    late.set_backlog(one.backlog);
  }
  to.set_partitions(from.partitions);
  to.mutable_skipped()->Add(from.skipped.begin(), from.skipped.end());
  to.set_paused(from.controls.paused);
  if (from.controls.skip_last > 0) {
    to.mutable_skip_failing()->set_first(from.controls.skip_first);
    to.mutable_skip_failing()->set_last(from.controls.skip_last);
  }
  to.set_reprocessed_series(from.controls.reprocessed_series);
  return to;
}

feed::record read_record(const proto::FeedRecord& from) {
  feed::record out{from.created(),
                   from.series(),
                   from.position(),
                   from.open_since(),
                   from.witness(),
                   from.witness_stored(),
                   {}};
  for (auto& one : from.behind())
    out.behind.push_back(
        {one.partition(), one.from(), one.stored(), one.backlog()});
  out.partitions = from.partitions();
  out.skipped.assign(from.skipped().begin(), from.skipped().end());
  out.controls = {from.paused(), from.skip_failing().first(),
                  from.skip_failing().last(), from.reprocessed_series()};
  return out;
}

} // namespace troupe
