#include <troupe/runtime/node/backend/relayed_batch.hpp>

#include <span>
#include <utility>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/host.hpp>
#include <troupe/cluster/protocol/batch_codec.hpp>

namespace troupe {

relayed_batch::relayed_batch(data_plane& plane,
                             const entities::entity_type& type,
                             v1::Batch& batch, int count)
    : plane_(plane),
      meter_(*plane.find(type.name)->meter),
      began_(plane.now()) {
  auto* tracer = plane.tracer();
  types_.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) {
    auto& call = *batch.mutable_calls(i);
    auto* method = type.find_method(call.type());
    types_.push_back(method ? method->request_type : "");
    if (!tracer)
      continue;
    if (auto context = protocol::trace_of(call);
        tracing::is_recorded_at_entry(tracer, context)) {
      spans_.try_emplace(i, *tracer, context, tracing::operation::call,
                         type.name, types_.back());
      protocol::set_trace(context, call);
    }
  }
}

// Visits each type among the first `count` calls once.
void relayed_batch::each_type(std::size_t count, auto visit) {
  std::vector<std::pair<std::string_view, std::size_t>> counts;
  for (auto type : std::span{types_}.first(count)) {
    auto known = std::ranges::find(counts, type.data(), [](auto& one) {
      return one.first.data(); // of the entity's method
    });
    ++(known == counts.end() ? counts.emplace_back(type, 0) : *known).second;
  }
  for (auto [type, calls_of_type] : counts)
    visit(meter_.by_type.of(type), calls_of_type);
}

// No node sees a client give up, so each failed attempt counts, unless a move,
// a split, a lagging store or a planned stop has caused it.
void relayed_batch::failed(const entities::outcome& error) {
  auto code = error.code;
  if (code != errc::moved && code != errc::wrong_state && code != errc::stopping
      && !error.bytes.ends_with(entities::is_being_split.bytes)
      && !error.bytes.ends_with(entities::is_catching_up)) {
    meter_.count_errors(code, types_.size());
    each_type(types_.size(),
              [](auto& type, auto count) { type.errors += count; });
  }
  for (auto& [position, span] : spans_)
    span.end(code);
}

// The client sends the calls without a result again.
void relayed_batch::answered(const v1::Results& results) {
  auto took = plane_.now() - began_;
  auto count =
      std::min(results.results_size(), static_cast<int>(types_.size()));
  auto span = spans_.begin();
  for (int i = 0; i < count; ++i) {
    auto& result = results.results(i);
    auto code =
        result.has_error() ? protocol::code_of(result.error()) : errc::none;
    meter_.count_call_result(code, types_[i]);
    if (span != spans_.end() && span->first == i)
      span++->second.end(code);
  }
  meter_.request.histogram.add(took, count);
  each_type(count,
            [&](auto& type, auto weight) { type.request.add(took, weight); });
}

} // namespace troupe
