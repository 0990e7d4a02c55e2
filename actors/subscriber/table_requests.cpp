#include <troupe/actors/subscriber/table_requests.hpp>

#include <utility>

#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/plane/message/session_request.hpp>
#include <troupe/cluster/topic/subscriber_table.hpp>

namespace troupe::topics {

namespace {

// A request to a suspended partition would be a dead letter, again and again.
void send_unless_suspended(open_requests& requests, const partition_name& to,
                           caf::mailbox_element_ptr message, overload mode,
                           boot_time timeout, calls::completion done) {
  auto& [name, partition] = to;
  auto& region = *requests.plane().find(name);
  if (partition >= region.partitions
      || !region.known_route(partition).quarantined)
    requests.send(&region, partition, std::move(message), mode, timeout,
                  std::move(done));
  else if (done)
    requests.fail(
        std::move(done),
        {errc::quarantined, "partition " + std::to_string(partition), {}});
}

struct census {
  open_requests& requests;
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

void count_next(const std::shared_ptr<census>& state) {
  constexpr std::size_t open_max = 64;
  auto& sum = state->sum;
  auto time_left = state->deadline - state->requests.plane().now();
  if (time_left <= boot_time{})
    sum.set_unanswered(sum.unanswered() + state->end
                       - std::exchange(state->next, state->end));
  for (; state->next < state->end && state->open < open_max; ++state->open) {
    auto partition = state->next++;
    state->request.set_modulus(state->layout.modulus_of(partition));
    send_unless_suspended(
        state->requests, {state->region, partition},
        make_session_request(state->request.SerializeAsString()),
        overload::is_kept, time_left, [state](const calls::outcome& result) {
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

} // namespace

// A join has the form (key, request, TopicJoin), so that failures, traces and
// blocked messages name the request.
void send_to_table(open_requests& requests, hub_request&& request,
                   calls::completion done) {
  if (!request.joining)
    return send_unless_suspended(
        requests, request.to, make_session_request(std::move(request.bytes)),
        overload::is_ignored, 2 * poll_time, std::move(done));
  std::string payload;
  encode_payload({{request.joining->type, request.joining->request},
                  {proto::TopicJoin::descriptor()->full_name(), request.bytes}},
                 payload);
  send_unless_suspended(
      requests, request.to,
      wire_element::make(requests.plane().system(), request.key, payload),
      overload::is_kept, calls::timeout_default, std::move(done));
}

void count_in_tables(open_requests& requests, const region_plane& region,
                     const std::optional<std::string>& key,
                     count_callback done) {
  auto layout = region.layout();
  auto first = key ? layout.partition_for(*key) : 0;
  auto state = std::make_shared<census>(
      census{requests,
             region.name,
             layout,
             {},
             first,
             key ? first + 1 : layout.count,
             requests.plane().now() + std::chrono::seconds{3},
             std::move(done)});
  auto& which = *state->request.mutable_count();
  if (key)
    which.set_key(*key);
  count_next(state);
}

} // namespace troupe::topics
