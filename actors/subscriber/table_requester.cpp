#include <troupe/actors/subscriber/table_requester.hpp>

#include <utility>

#include <troupe/actors/caller/partition_requester.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/plane/message/session_request.hpp>
#include <troupe/cluster/topic/subscriber_table.hpp>

namespace troupe::topics {

table_requester::table_requester(data_plane& plane)
    : plane_(plane), open_(plane, complete_with_bytes) {
}

// A request to a suspended partition would be a dead letter, again and again.
void table_requester::send(const partition_name& to,
                           caf::mailbox_element_ptr message, overload mode,
                           boot_time timeout, calls::completion done) {
  auto [sender, id] = open_.add(plane_.now() + timeout, std::move(done));
  auto& region = *plane_.find(to.first);
  auto code = !sender || plane_.is_stopped()   ? errc::stopping
              : to.second >= region.partitions ? errc::partition_out_of_range
              : region.known_route(to.second).quarantined ? errc::quarantined
                                                          : errc::none;
  message->sender = std::move(sender);
  message->mid = mode == overload::is_ignored ? id.with_high_priority() : id;
  if (code == errc::none)
    code = plane_.sender().accept_at(region, to.second, std::move(message),
                                     loop().context(), {}, mode);
  if (code != errc::none)
    open_.fail(id, {code, "partition " + std::to_string(to.second), {}});
}

// A join has the form (key, request, TopicJoin), so that failures, traces and
// blocked messages name the request.
void table_requester::send(hub_request&& request, calls::completion done) {
  if (!request.joining)
    return send(request.to, make_session_request(std::move(request.bytes)),
                overload::is_ignored, 2 * poll_time, std::move(done));
  std::string payload;
  encode_payload({{request.joining->type, request.joining->request},
                  {proto::TopicJoin::descriptor()->full_name(), request.bytes}},
                 payload);
  send(request.to, wire_element::make(plane_.system(), request.key, payload),
       overload::is_kept, calls::timeout_default, std::move(done));
}

struct table_requester::census {
  std::string_view region;
  key_layout layout;
  proto::TopicRequest request;
  partition_id next;
  partition_id end;
  boot_time deadline;
  count_callback done;
  proto::TopicCount sum{};
  std::size_t open = 0;
};

void table_requester::count(const region_plane& region,
                            const std::optional<std::string>& key,
                            count_callback done) {
  auto layout = region.layout();
  auto first = key ? layout.partition_for(*key) : 0;
  auto state =
      std::make_shared<census>(census{region.name,
                                      layout,
                                      {},
                                      first,
                                      key ? first + 1 : layout.count,
                                      plane_.now() + std::chrono::seconds{3},
                                      std::move(done)});
  auto& which = *state->request.mutable_count();
  if (key)
    which.set_key(*key);
  count_next(state);
}

void table_requester::count_next(const std::shared_ptr<census>& state) {
  constexpr std::size_t open_max = 64;
  auto& sum = state->sum;
  auto time_left = state->deadline - plane_.now();
  if (time_left <= boot_time{})
    sum.set_unanswered(sum.unanswered() + state->end
                       - std::exchange(state->next, state->end));
  for (; state->next < state->end && state->open < open_max; ++state->open) {
    auto partition = state->next++;
    state->request.set_modulus(state->layout.modulus_of(partition));
    send({state->region, partition},
         make_session_request(state->request.SerializeAsString()),
         overload::is_kept, time_left,
         [this, state](const calls::outcome& result) {
           --state->open;
           proto::TopicAnswer answer;
           if (result.code == errc::none
               && answer.ParseFromString(std::string{result.bytes})
               && answer.has_count())
             add_count(answer.count(), state->sum);
           else
             state->sum.set_unanswered(state->sum.unanswered() + 1);
           count_next(state);
         });
  }
  if (state->open == 0)
    state->done(sum);
}

} // namespace troupe::topics
