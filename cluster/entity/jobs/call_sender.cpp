#include <troupe/cluster/entity/jobs/call_sender.hpp>

#include <troupe/cluster/entity/jobs/replay_check.hpp>
#include <troupe/cluster/hex_text.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

// -- obstacles ----------------------------------------------------------------

auto call_sender::check_receiver(const destination& to) const
    -> std::optional<obstacle> {
  auto state = context_.environment.state_of(to.name, to.partition);
  if (state == receiver_state::deleted)
    return obstacle{.error = {errc::unknown_region,
                              "the region '" + to.name + "' was deleted",
                              {}},
                    .is_hopeless = true};
  if (state == receiver_state::unknown)
    return obstacle{.error = {errc::unknown_region,
                              "no node hosts the region '" + to.name + "'",
                              {}}};
  if (state == receiver_state::stopped || steps_.is_silent(to))
    return obstacle{.waits_for = to, .is_outage = true};
  return std::nullopt;
}

// Jobs that wait in the line go first.
auto call_sender::check_room(const destination& to, std::string_view key,
                             const destination* turn)
    -> std::optional<obstacle> {
  auto& lines = data_.queues().lines();
  auto line = lines.find(job_table::line_for(to));
  bool others_wait = line != lines.end() && !(turn && *turn == to)
                     && queue_table::first_turn(line->second) <= context_.clock;
  if (others_wait || !has_room(to, key) || is_paused(to, key))
    return obstacle{to};
  return std::nullopt;
}

// No event says that a partition runs again. An acknowledgement makes room.
auto call_sender::time_to_open(const destination& to) const -> time {
  if (to.kind == target_kind::entity)
    if (auto found = check_receiver(to))
      return found->error ? 0ms : 100ms;
  return data_.window().has_room(to) ? time{} : time::max();
}

// -- calls to entities --------------------------------------------------------

void call_sender::post(const job_state& job, const open_call& call,
                       batch_item item, const trace_context& trace) {
  auto& [key, id] = job.name;
  auto address =
      reply_address{context_.type.name, key, id, call.id, call.attempt}.text();
  item.idempotency_key = address;
  outgoing message{.to = outbox_.destination_of(call.to.region, call.to.key),
                   .key = call.to.key,
                   .type = std::string{job_call_type},
                   .trace = trace,
                   .flow = flow_of(key),
                   .since = context_.now.wall};
  item.write(message.payload);
  outbox_.enqueue(std::move(message));
}

auto call_sender::send(job_state& job, call_id id, const call& request,
                       const destination* turn) -> std::optional<obstacle> {
  if (request.to != calls::receiver::entity || is_builtin(request))
    return send_to_node(job, id, request, turn);
  if (starts_transaction(request.type))
    for (auto& step : transaction_plan::from(request.payload).steps)
      if (auto found = check_entity(step.region, step.key))
        return found;
  if (auto found = check_entity(request.region, request.key))
    return found;
  if (auto found =
          check_room(outbox_.destination_of(request.region, request.key),
                     job.name.key, turn))
    return found;
  open_call sent{id, ++job.last_attempt, name_of_call(request),
                 origin_of(context_.environment, request)};
  data_.jobs().add_open(job, sent); // [INV-JOB-1]
  post(job, sent,
       {.kind = request.kind, .type = request.type, .payload = request.payload},
       request.trace);
  return std::nullopt;
}

auto call_sender::probe(const job_state& job, const open_call& call,
                        const destination* turn) -> std::optional<obstacle> {
  auto& [region, key, type] = call.to;
  if (auto found = check_entity(region, key))
    return found;
  if (auto found =
          check_room(outbox_.destination_of(region, key), job.name.key, turn))
    return found;
  post(job, call, {.kind = item_kind::control, .type = probe_type}, {});
  return std::nullopt;
}

// -- requests to the node -----------------------------------------------------

auto call_sender::send_to_node(job_state& job, call_id id, const call& request,
                               const destination* turn)
    -> std::optional<obstacle> {
  auto awaited = std::make_shared<node_request>(
      node_request{request, nullptr, !request.done, job.name.id, job.type, id});
  awaited->request.done = nullptr;
  // Each region has a share of its own, and so do retries.
  destination to{target_kind::effect,
                 job.retries > 0 ? destination::retry_partition : 0};
  std::optional<obstacle> found;
  if (request.to == calls::receiver::effect) {
    to.name = request.type;
    if (auto* type = context_.environment.find_type(request.region))
      awaited->function = type->find_effect(request.type);
    if (!awaited->function)
      found = {.error = {errc::unknown_type,
                         "this program neither hosts nor proxies an entity '"
                             + std::string{request.region}
                             + "' with an effect for " + to.name,
                         {}}};
  } else if (request.to == calls::receiver::partition_actor) {
    to.name = std::string{ask_destination}.append(request.region);
    found = check_entity(request.region, request.key);
  } else {
    to.name = std::string{query_destination}.append(request.region);
    awaited->request.timeout = 5s * std::min(job.retries + 1, 6u);
    found = check_entity(request.region, {});
    if (found && !found->error) // it needs all partitions
      found.reset();
  }
  if (found || (found = check_room(to, job.name.key, turn)))
    return found;
  auto origin = awaited->origin = origin_of(context_.environment, request);
  if (data_.has(capability::begun_requests)) // [INV-JOB-6]
    data_.jobs().put_begun(job, {id, name_of_call(request), origin});
  requests_[job.name][id] = outbox_.enqueue(
      {.to = std::move(to),
       .key = request.key,
       .type = std::string{request.type},
       .payload = std::exchange(awaited->request.payload, {}),
       .sender = job.name.key,
       .id = job.name.id + '/'
             + to_hex(ordered_key(static_cast<std::uint64_t>(id))),
       .trace = request.trace,
       .failures = job.retries,
       .since = context_.now.wall,
       .queued_at = item_position{{}, data_.next_item_number()},
       .awaited = awaited});
  return std::nullopt;
}

auto call_sender::requests_of(const job_name& job) const
    -> const request_list& {
  static const auto& none = *new request_list; // outlives all nodes
  auto found = requests_.find(job);
  return found == requests_.end() ? none : found->second;
}

outgoing_ptr call_sender::take_request(sequence number) {
  auto& entries = data_.window().entries();
  if (auto found = entries.find(number);
      found == entries.end() || !found->second->awaited)
    return nullptr;
  auto entry = outbox_.withdraw(number);
  auto list = requests_.find({entry->sender, entry->awaited->job});
  list->second.erase(entry->awaited->id);
  if (list->second.empty())
    requests_.erase(list);
  return entry;
}

void call_sender::withdraw_requests(const job_name& job) {
  if (auto list = requests_.extract(job))
    for (auto [id, number] : list.mapped())
      outbox_.withdraw(number);
}

void call_sender::forget_foreign_requests() {
  std::erase_if(requests_,
                [&](auto& one) { return !context_.own().has(one.first.key); });
}

} // namespace troupe::entities
