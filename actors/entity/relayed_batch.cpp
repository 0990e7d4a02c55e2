#include <troupe/actors/entity/relayed_batch.hpp>

#include <map>
#include <span>
#include <utility>

#include <troupe/cluster/entity/control.hpp>
#include <troupe/cluster/entity/host.hpp>

namespace troupe::entities {

namespace {

struct relayed_calls {
  std::vector<std::string_view> types;          // empty if the entity lacks it
  std::map<std::uint32_t, tracing::span> spans; // by position in the batch
};

relayed_calls begin_relay(tracing::tracer* tracer, const entity_type& type,
                          std::string& batch) {
  relayed_calls calls;
  std::string_view rest = batch;
  if (!batch_header{}.read(rest))
    return calls;
  std::string rewritten;
  const char* copied_until = batch.data();
  for (batch_item item;;) {
    const char* item_begin = rest.data();
    if (!item.read(rest))
      break;
    auto* method = type.find_method(item.type);
    calls.types.push_back(method ? method->request_type : "");
    auto context = trace_context::unpack(item.trace);
    if (!tracing::is_recorded_at_entry(tracer, context))
      continue;
    calls.spans.try_emplace(calls.types.size() - 1, *tracer, context,
                            tracing::operation::call, type.name,
                            calls.types.back());
    item.trace = context.packed();
    rewritten.append(std::exchange(copied_until, rest.data()), item_begin);
    item.write(rewritten);
  }
  if (!calls.spans.empty())
    batch = rewritten.append(batch, copied_until - batch.data());
  return calls;
}

// Visits each type among the first `count` calls once.
void each_type(const relayed_calls& calls, std::size_t count,
               region_meter& meter, auto visit) {
  std::vector<std::pair<std::string_view, std::size_t>> counts;
  for (auto type : std::span{calls.types}.first(count)) {
    auto known = std::ranges::find(counts, type.data(), [](auto& one) {
      return one.first.data(); // of the entity's method
    });
    ++(known == counts.end() ? counts.emplace_back(type, 0) : *known).second;
  }
  for (auto [type, calls_of_type] : counts)
    visit(meter.by_type.of(type), calls_of_type);
}

// No node sees a client give up, so each failed attempt counts, unless a move,
// a split, a lagging store or a planned stop has caused it.
void fail_relay(const relayed_calls& calls, const outcome& error,
                region_meter& meter) {
  auto code = error.code;
  if (code != errc::moved && code != errc::wrong_state && code != errc::stopping
      && !error.bytes.ends_with(is_being_split.bytes)
      && !error.bytes.ends_with(is_catching_up)) {
    meter.count_errors(code, calls.types.size());
    each_type(calls, calls.types.size(), meter,
              [](auto& type, auto count) { type.errors += count; });
  }
  for (auto& [position, span] : calls.spans)
    span.end(code);
}

// The client sends the calls without a result again.
void end_relay(const relayed_calls& calls, std::string_view results,
               boot_time took, region_meter& meter) {
  auto span = calls.spans.begin();
  std::uint32_t count = 0;
  for (item_result one; count < calls.types.size() && one.read(results);
       ++count) {
    meter.count_call_result(one.result.code, calls.types[count]);
    if (span != calls.spans.end() && span->first == count)
      span++->second.end(one.result.code);
  }
  meter.request.histogram.add(took, count);
  each_type(calls, count, meter,
            [&](auto& type, auto weight) { type.request.add(took, weight); });
}

bool is_release(std::string_view batch) {
  batch_item first;
  return batch_header{}.read(batch) && first.read(batch)
         && first.kind == item_kind::control && first.type == release_type;
}

} // namespace

completion observe_relayed_batch(data_plane& plane, const entity_type& type,
                                 std::string& batch, completion done) {
  if (is_release(batch))
    return done;
  return [&plane, &meter = *plane.find(type.name)->meter, began = plane.now(),
          calls = begin_relay(plane.tracer(), type, batch),
          done = std::move(done)](const outcome& reply) {
    if (reply.code == errc::none)
      end_relay(calls, reply.bytes, plane.now() - began, meter);
    else
      fail_relay(calls, reply, meter);
    done(reply);
  };
}

} // namespace troupe::entities
