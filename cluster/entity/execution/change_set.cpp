#include <troupe/cluster/entity/execution/change_set.hpp>

#include <stdexcept>
#include <utility>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe::entities {

change_set::change_set(host_context& context)
    : data_(context.data),
      environment_(context.environment),
      object_records_(context.object_records) {
  if (context.objects)
    object_.emplace(*context.objects, *environment_.for_objects, data_, key,
                    output_bytes_);
}

void change_set::begin(std::string_view entity_key) {
  key = entity_key;
  stored_ = data_.states().find(entity_key);
  state = stored_.value_or("");
  maps_.reset();
  if (object_)
    object_->begin();
  edited = erased_ = false;
  reply.clear();
  timers_.clear();
  sends_.clear();
  publications_.clear();
  output_bytes_ = 0;
}

errc change_set::run(const method& to, std::string_view request) {
  auto code = errc::handler_failed;
  user_code running{[&](user_call& call) {
    call.key = key;
    call.type = to.request_type;
    call.is_blockable = true;
  }};
  try {
    if (environment_.is_blocked())
      throw std::runtime_error{blocked_message_text};
    check_limit(errc::key_too_long, "the key", key.size(), key_bytes_max);
    check_limit(errc::message_too_large, "the message", request.size(),
                value_bytes_max);
    if (to.handler(*this, request) == errc::none) {
      check_timer_count();
      if (maps_)
        maps_->check_limits();
      if (object_)
        object_->end_handler();
      return errc::none;
    }
    code = errc::rejected;
  } catch (const handler_refusal& error) {
    code = error.code;
    reply = error.what();
  } catch (const std::exception& error) {
    reply = error.what();
  } catch (...) {
    reply = "the handler threw a value that is not a std::exception";
  }
  data_.check_reads(); // a failed read is not the handler's fault
  reply = for_people(reply);
  return code;
}

void change_set::check_timer_count() const {
  if (!timers_.empty() && timer_count() > timers_max)
    throw handler_refusal{
        {errc::message_too_large,
         "the entity would have " + std::to_string(timer_count())
             + " timers, the limit is " + std::to_string(timers_max),
         {}}};
}

std::size_t change_set::timer_count() const {
  auto before = data_.timers().of(key);
  auto count = before.size();
  for (auto& [name, change] : timers_)
    count = count + (change ? 1 : 0) - before.count(name);
  return count;
}

bool change_set::grows() const {
  return (edited
          && (!stored_ || stored_->empty()
              || new_state.size() > stored_->size()))
         || (maps_ && maps_->grows())
         || timer_count() > data_.timers().of(key).size();
}

void change_set::carry_on() {
  if (edited || erased_)
    state = carried_state_ = edited ? new_state : "";
  reply.clear();
}

std::string change_set::save() const {
  std::vector<outgoing> events;
  if (object_ && !object_->events().empty())
    events.push_back(
        {.to = {target_kind::object}, .payload = object_->events()});
  auto out = joined_fields(
      edited, erased_, edited ? new_state : std::string_view{}, timers_.size(),
      sends_.size() + publications_.size() + events.size());
  for (auto& [name, change] : timers_) {
    put_fields(out, name, change.has_value());
    if (change)
      put_fields(out, change->due, change->period, change->type,
                 change->payload, change->trace.packed());
  }
  for (auto* list : {&sends_, &publications_, &std::as_const(events)})
    for (auto& x : *list)
      put_fields(out, x.to.text(), x.key, x.type, x.payload, x.sender,
                 x.trace.packed());
  if (maps_)
    maps_->save(out);
  return out;
}

void change_set::load(std::string_view saved) {
  std::size_t timers = 0, sends = 0;
  read_fields(saved, edited, erased_, new_state, timers, sends);
  while (timers-- > 0) {
    std::string name;
    bool is_set = false;
    read_fields(saved, name, is_set);
    if (auto& change = timers_[name]; is_set) {
      change.emplace();
      read_fields(saved, change->due, change->period, change->type,
                  change->payload);
      change->trace = read_trace(saved);
    }
  }
  while (sends-- > 0) {
    outgoing x;
    std::string_view to;
    read_fields(saved, to, x.key, x.type, x.payload, x.sender);
    x.to = destination::from(to);
    x.trace = read_trace(saved);
    if (x.to.kind == target_kind::object && object_)
      object_->load(x.payload);
    else if (x.to.kind == target_kind::object)
      held_events_ = std::move(x.payload);
    else
      (x.to.kind == target_kind::topic ? publications_ : sends_)
          .push_back(std::move(x));
  }
  if (!saved.empty())
    maps().load(saved);
}

void change_set::commit_state() {
  if (stored_ && object_head::is_head(*stored_)) [[unlikely]]
    object_records_.add_chore(key);
  data_.replace_state(key, stored_,
                      edited ? record_value{new_state} : std::nullopt);
  data_.watches.changed(key);
}

// An entity with maps has a state, so that scans list it.
void change_set::commit_maps() {
  if (!maps_->commit() || data_.states().find(key))
    return;
  if (object_ && data_.has(capability::objects))
    object_records_.append(key, {}, 0);
  else
    data_.replace_state(key, std::nullopt, "");
}

void change_set::commit(std::uint64_t timer_seed) {
  if (object_ && edited) // in the hold of a release with plain states
    object_->forget();
  if (object_ && !edited)
    object_->commit(erased_);
  else if (edited || erased_)
    commit_state();
  if (maps_)
    commit_maps();
  // A program without objects commits the hold of one that has them.
  if (!held_events_.empty()) [[unlikely]]
    object_records_.append(key, std::exchange(held_events_, {}), 0);
  if (!timers_.empty())
    commit_timers(timer_seed);
  if (!publications_.empty())
    commit_publications();
}

// Only now, so that they vanish with a rejection or an abort. [INV-TOPIC-3]
void change_set::commit_publications() {
  auto* table = environment_.topic_table;
  if (!table) // an older program commits the hold
    return;
  for (auto& one : publications_)
    if (Address to; one.key.empty())
      table->publish(key, {one.type, one.payload});
    else if (to.ParseFromString(one.key))
      table->publish_to(key, to, {one.type, one.payload});
}

void change_set::commit_timers(std::uint64_t seed) {
  auto& queues = data_.queues();
  for (auto& [name, change] : timers_) {
    // A timer that is replaced or cancelled must not fire from the inbox.
    if (auto inbox = queues.inbox_of(key); inbox && !name.empty())
      for (auto& [same, number] : queues.named(*inbox, name)) {
        if (queues.read(*inbox, 1).at(0).position.number == number)
          inbox->unpark(data_.running + data_.retry_lead);
        queues.remove(*inbox, queues.item_at(*inbox, {{}, number}).value());
        queues.save(*inbox);
      }
    if (change) {
      change->seed = seed;
      data_.timers().put(key, name, *change,
                         std::max(change->due, earliest_firing));
    } else {
      data_.timers().erase(key, name);
    }
  }
  data_.forget_waiting_timers(key);
}

// -- the handler's side -------------------------------------------------------

void change_set::add_output(std::string_view name, std::string_view payload) {
  output_bytes_ += name.size() + payload.size() + item_overhead_bytes;
  check_limit(errc::message_too_large, "the output of the handler",
              output_bytes_, output_bytes_max);
}

void change_set::send(target_kind kind, std::string_view target,
                      std::string_view to_key, std::string_view type,
                      std::string payload) {
  check_limit(errc::key_too_long, "the receiver's key", to_key.size(),
              key_bytes_max);
  if (kind == target_kind::actor
      && to_key.size() > environment_.actor_key_bytes_max
      && !environment_.is_outlet(target))
    throw handler_refusal{limit_exceeded(errc::key_too_long,
                                         "the receiver's key", to_key.size(),
                                         environment_.actor_key_bytes_max)};
  auto partition = environment_.locate(kind, target, to_key);
  if (!partition)
    throw std::logic_error{"cannot send to '" + std::string{target}
                           + "': this node knows no such region or outlet"};
  add_output(to_key, payload);
  if (type == job_type)
    kind = target_kind::job;
  sends_.push_back({{},
                    {kind, *partition, std::string{target}},
                    std::string{to_key},
                    std::string{type},
                    std::move(payload),
                    kind == target_kind::entity ? "" : key,
                    {},
                    trace});
}

// A new subscriber waits behind a hold, so nobody joins before the commit.
void change_set::publish(std::string to, std::string_view type,
                         std::string payload) {
  check_limit(errc::message_too_large, "the publication", payload.size(),
              environment_.publication_bytes_max);
  add_output(to, payload);
  if (subscriber_count() == 0)
    return;
  auto& added = publications_.emplace_back();
  added.to.kind = target_kind::topic;
  added.key = std::move(to);
  added.type = type;
  added.payload = std::move(payload);
}

std::size_t change_set::subscriber_count() {
  auto* table = environment_.topic_table;
  auto* all = table ? table->subscribers().find(key) : nullptr;
  return all ? all->size() : 0;
}

void change_set::each_subscriber(std::string_view type,
                                 const topics::subscriber_visitor& visit) {
  if (auto* table = environment_.topic_table)
    table->subscribers().each(key, type, visit);
}

void change_set::set_timer(std::string_view name, wall_time due,
                           std::chrono::milliseconds period,
                           std::string_view type, std::string payload) {
  if (name.empty())
    throw std::invalid_argument{"a timer needs a name"};
  check_limit(errc::key_too_long, "the timer's name", name.size(),
              key_bytes_max);
  add_output(name, payload);
  timers_[std::string{name}] =
      timer{.due = due,
            .period = period,
            .type = std::string{type},
            .payload = std::move(payload),
            .trace = trace ? trace.for_timer() : trace_context{}};
}

void change_set::cancel_timer(std::string_view name) {
  timers_[std::string{name}] = std::nullopt;
}

map_changes& change_set::maps() {
  return maps_ ? *maps_ : maps_.emplace(data_, key, output_bytes_);
}

void change_set::note_map(std::string_view name, unsigned line) {
  auto known = map_lines_.find(name);
  if (known == map_lines_.end())
    return void(map_lines_.emplace(name, line));
  if (known->second == line || known->second == 0)
    return;
  auto other = std::exchange(known->second, 0);
  environment_.report_mistake(
      "the maps in the source lines " + std::to_string(std::min(line, other))
      + " and " + std::to_string(std::max(line, other)) + " are both named '"
      + for_people(name, 100) + "', and so share their entries");
}

void change_set::erase() {
  maps().clear_all();
  if (object_)
    object_->erase();
  erased_ = true;
  edited = false;
  timers_.clear();
  for (auto& [name, one] : data_.timers().of(key))
    cancel_timer(name);
  if (auto inbox = data_.queues().inbox_of(key))
    for (auto& [name, number] : data_.queues().named(*inbox))
      cancel_timer(name);
}

} // namespace troupe::entities
