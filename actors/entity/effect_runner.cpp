#include <troupe/actors/entity/effect_runner.hpp>

#include <stdexcept>
#include <utility>

#include <caf/detail/scope_guard.hpp>

#include <troupe/actors/entity/caf_messages.hpp>
#include <troupe/actors/entity/entity_client.hpp>
#include <troupe/actors/entity/old_jobs.hpp>
#include <troupe/actors/error.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

namespace {

constexpr std::chrono::milliseconds postponement{50};

/// Reports a failure if the receiver drops the request without an answer.
struct awaited_answer {
  ~awaited_answer() {
    if (done)
      done(make_error(errc::outcome_unknown, "the receiver did not answer"));
  }
  std::function<void(caf::error)> done;
};

caf::error error_in(const caf::message& answer) {
  if (!answer.match_elements<caf::error>())
    return {};
  auto& error = answer.get_as<caf::error>(0);
  // The receiver already has a later message of this lane.
  bool is_duplicate = code_of(error) == errc::conflict
                      && text_of(error).ends_with(of_an_old_series);
  return is_duplicate ? caf::error{} : error;
}

} // namespace

effect_runner::effect_runner(caf::actor_system& system, data_plane& plane,
                             event_loop& loop, entity_service& caller,
                             bool use_threads)
    : system_(system),
      plane_(plane),
      loop_(loop),
      caller_(caller),
      use_threads_(use_threads) {
}

void effect_runner::add_effects(const entity_type& type, std::size_t threads) {
  std::lock_guard guard{mutex_};
  for (auto& one : type.effects) {
    functions_.emplace(one.identity,
                       std::make_shared<const effect_function>(one.run));
    pools_.try_emplace(one.identity, threads);
  }
}

void effect_runner::replace_effect(const effect& replacement) {
  std::lock_guard guard{mutex_};
  functions_[replacement.identity] =
      std::make_shared<const effect_function>(replacement.run);
}

void effect_runner::add_mirror(std::string_view region, std::string_view name,
                               effect_function function) {
  constexpr std::size_t threads = 8;
  std::lock_guard guard{mutex_};
  auto found = std::ranges::find_if(mirrors_, [&](auto& one) {
    return one.region == region && one.name == name;
  });
  if (found == mirrors_.end()) {
    if (std::ranges::count(mirrors_, region, &mirror::region) == mirrors_max)
      throw std::invalid_argument{"an entity type may have at most 16 mirrors"};
    found = mirrors_.insert(found, {std::string{region}, std::string{name}});
    found->declared.identity = &*found;
    ++mirror_count_;
  }
  functions_[&*found] =
      std::make_shared<const effect_function>(std::move(function));
  pools_.try_emplace(&*found, threads);
}

std::vector<std::string> effect_runner::mirrors_of(std::string_view region) {
  std::vector<std::string> names;
  std::lock_guard guard{mutex_};
  for (auto& one : mirrors_)
    if (one.region == region)
      names.push_back(one.name);
  return names;
}

const effect* effect_runner::effect_for(const entity_type& of,
                                        const outgoing& entry) const {
  auto& type = entry.type;
  if (entry.awaited)
    return entry.awaited->function;
  if (is_mirror_type(type))
    for (auto& one : mirrors_)
      if (one.region == of.name && mirror_type(one.name) == type)
        return &one.declared;
  return of.find_effect(type);
}

void effect_runner::add_outlet(const std::string& name, caf::actor handle) {
  if (!handle
      || !dynamic_cast<outlet*>(caf::actor_cast<caf::abstract_actor*>(handle)))
    throw std::invalid_argument{"'" + name + "' is not an outlet"};
  std::lock_guard guard{mutex_};
  outlets_[name] = std::move(handle);
}

bool effect_runner::has_outlet(std::string_view name) {
  std::lock_guard guard{mutex_};
  return outlets_.contains(name);
}

// Each effect has a lane of its own. Messages share one with all others from
// the same partition to the same partition.
void effect_runner::add(const outbox_link_ptr& source,
                        const outgoing_ptr& entry) {
  auto lane =
      entry->to.kind == target_kind::effect
          ? joined_fields(source->id(), entry->number.epoch,
                          entry->number.counter)
          : joined_fields(source->id(), entry->to.name, entry->to.partition);
  std::unique_lock guard{mutex_};
  if (stopped_ || !queue_.add(lane, {source, entry, entry->failures}))
    return;
  guard.unlock();
  loop_.post([this, lane] { start(lane); });
}

void effect_runner::start(const std::string& lane) {
  std::unique_lock guard{mutex_};
  auto* first = stopped_ ? nullptr : queue_.start(lane, plane_.now());
  if (!first)
    return;
  const effect* declared = nullptr;
  auto entry = first->lock();
  if (entry && entry->to.kind == target_kind::effect)
    declared = effect_for(first->source->type, *entry);
  if (entry && !declared && (entry->awaited || entry->type == job_type)) {
    auto name = entry->awaited ? entry->to.name : entry->type;
    std::size_t count_max = name.starts_with(query_destination) ? 16
                            : entry->awaited                    ? 1024
                                             : procedures_max / 4;
    auto& turns = calls_.try_emplace(name, count_max).first->second;
    turns.add({entry->sender, first->failures > 0,
               [this, lane, next = *first](const auto& at_end) {
                 run(lane, next, at_end);
               }});
    entry.reset();
    guard.unlock();
    return start_calls(turns);
  }
  auto key = declared ? entry->key : "";
  entry.reset();
  auto task = [this, lane, next = *first] { run(lane, next); };
  if (declared && use_threads_)
    return pools_.at(declared->identity)
        .post(std::move(key), first->failures > 0, std::move(task));
  guard.unlock();
  if (declared)
    loop_.after(std::chrono::milliseconds{1}, std::move(task));
  else
    task();
}

void effect_runner::start_calls(effect_turns<call_task>& turns) {
  while (turns.can_start()) {
    auto turn = turns.start();
    auto task = std::exchange(turn.task, nullptr);
    task([this, &turns, turn] {
      turns.finished(turn);
      start_calls(turns);
    });
  }
}

// A job without a journal ends its attempt instead of leaving a call in the
// node's channels, from which no command could recall it.
bool effect_runner::may_call(const item& job, const call& next) {
  auto entry = job.lock();
  if (!entry || job.source->is_paused(*entry))
    return false;
  auto* to = plane_.find(next.region);
  return next.procedure || !to || to->deleted
         || to->known_route(to->partition_for(next.key)).open();
}

// An owner that is moving or has no lease leaves the item to the next owner. A
// message waits here for its receiver, because in a router's hold it could no
// longer be skipped. [INV-ENTITY-13]
bool effect_runner::may_start(const outbox_link& source,
                              const outgoing& entry) {
  auto* own = plane_.find(source.type.name);
  if ((source.needs_lease && plane_.now() >= plane_.clock().lease_end())
      || source.partition >= own->partitions
      || own->running_epoch(source.partition) != source.owner_epoch)
    return false;
  if (entry.to.kind == target_kind::effect || has_outlet(entry.to.name))
    return true;
  auto* to = plane_.find(entry.to.name);
  if (!to || to->deleted)
    return true; // the attempt reports it
  auto route = to->known_route(to->partition_for(entry.key));
  return route.open() || route.quarantined;
}

void effect_runner::run(const std::string& lane, const item& next,
                        const std::function<void()>& at_end) {
  if (stopped_)
    return;
  report done = [this, lane, next, at_end](const caf::error& error) {
    if (!stopped_)
      loop_.post([this, lane, next, at_end, error] {
        finished(lane, next, error);
        at_end();
      });
  };
  auto entry = next.lock();
  if (!entry)
    return done({});
  // A message is in transit by now, and would hold up other keys in its lane.
  if (entry->to.kind == target_kind::effect && next.source->is_paused(*entry)) {
    next.source->add_result(
        {entry->number, outbox_link::effect_result::paused});
    return done({});
  }
  if (!may_start(*next.source, *entry))
    return loop_.after(postponement, [this, lane, at_end] {
      at_end();
      start(lane);
    });
  try {
    if (entry->to.kind != target_kind::effect)
      return send_message(next, *entry, done);
    if (entry->awaited ? !entry->awaited->function : entry->type == job_type)
      return run_call(next, *entry, done);
    run_effect(next, *entry);
    done({});
  } catch (...) {
    done(error_of(std::current_exception()));
  }
}

void effect_runner::finished(const std::string& lane, const item& done,
                             const caf::error& error) {
  auto needed = done.lock();
  bool is_effect = needed && needed->to.kind == target_kind::effect;
  std::unique_lock guard{mutex_};
  if (stopped_)
    return;
  if (!error || !needed) {
    bool has_more = queue_.pop(lane);
    guard.unlock();
    if (needed && !is_effect)
      done.source->acknowledged(needed->number);
    if (has_more)
      start(lane);
    return;
  }
  auto& entry = *needed;
  if (is_effect) {
    bool has_more = queue_.pop(lane);
    guard.unlock();
    done.source->add_result(
        {entry.number,
         outbox_link::effect_result::failed,
         {},
         text_of(error),
         code_of(error) == errc::none || code_of(error) == errc::rejected
             ? errc::handler_failed
             : code_of(error)});
    if (has_more)
      start(lane);
  } else {
    auto pause = queue_.failed(lane);
    guard.unlock();
    loop_.after(pause, [this, lane] { start(lane); });
  }
  // The error is data of the region that was asked, or whose effect has run.
  auto region =
      entry.awaited ? entry.awaited->request.region : done.source->type.name;
  bool is_own = region == done.source->type.name;
  plane_.listener().handler_failed(
      {std::string{region},
       is_own ? done.source->partition : 0,
       {},
       is_query_or_ask(entry.to.name) ? "one of a job's " + entry.to.name
       : is_effect                    ? "the effect " + entry.to.name
                   : "sending " + entry.type + " to '" + entry.to.name + "'",
       (is_mirror_type(entry.type) || !is_own
            ? ""
            : "key '" + for_people(entry.sender, 100) + "': ")
           + in_words([&] { return system_.render(error); })
           + "; it is retried"});
}

void effect_runner::run_effect(const item& next, const outgoing& entry) {
  auto& source = *next.source;
  std::unique_lock guard{mutex_};
  auto* declared = effect_for(source.type, entry);
  if (!declared)
    throw std::runtime_error{"this program has no function for it"};
  if (stopped_)
    return;
  auto function = functions_.at(declared->identity);
  auto listed = running_.emplace(running_.end(), source.type.name, entry.type);
  guard.unlock();
  auto unlist = caf::detail::make_scope_guard([&] {
    guard.lock();
    running_.erase(listed);
  });
  // After one crash, the rows of a batch run alone. The next one then blocks
  // its row, before a third would suspend the partition. [INV-VIEW-8]
  bool is_mirror = is_mirror_type(entry.type);
  auto round = is_mirror && !entry.id.empty() ? std::stoull(entry.id) : 0;
  attempt current{id_of(source.id(), entry), entry.key, next.failures + 1,
                  entry.trace};
  std::optional<tracing::span> span;
  if (tracing::is_recorded(plane_.tracer(), current.trace))
    span.emplace(*plane_.tracer(), current.trace, tracing::operation::effect,
                 source.type.name, entry.type);
  try {
    user_code running{[&](user_call& call) {
      call = {.node = &plane_,
              .region = source.type.name,
              .partition = source.partition,
              .activity = "the effect",
              .key = entry.key,
              .type = entry.type,
              .number = round,
              .is_blockable = true};
    }};
    if (is_mirror ? plane_.blocklist().has_current_crashed()
                  : plane_.blocklist().blocks_current())
      throw std::runtime_error{blocked_message_text};
    source.add_result({entry.number, outbox_link::effect_result::succeeded,
                       std::string{declared->result_type},
                       (*function)(current, entry.payload)});
  } catch (...) {
    if (span)
      span->end(errc::handler_failed);
    throw;
  }
  if (span)
    span->end(errc::none);
}

// Makes the query or ask that a job awaits.
static void call_for_job(entity_service& node, const outgoing& entry,
                         const completion& done) {
  auto request = entry.awaited->request;
  request.payload = entry.payload;
  if (!entry.awaited->is_one_way)
    request.done = done;
  auto code = node.start(std::move(request));
  if (entry.awaited->is_one_way)
    done({code, {}, code == errc::none ? "" : to_string(code)});
}

void effect_runner::run_call(const item& next, const outgoing& entry,
                             const report& done) {
  auto finish = [source = next.source, number = entry.number,
                 done](const outcome& result) {
    if (result.code != errc::none && result.code != errc::rejected)
      return done(make_error(result.code, std::string{result.bytes}));
    source->add_result({number, outbox_link::effect_result::succeeded,
                        std::string{result.type}, std::string{result.bytes},
                        result.code});
    done({});
  };
  if (entry.awaited)
    return call_for_job(caller_, entry, finish);
  attempt_old_job(
      caller_, entry, id_of(next.source->id(), entry), now_of(plane_).wall,
      std::bind_front(&effect_runner::may_call, this, next), finish);
}

void effect_runner::send_message(const item& next, const outgoing& entry,
                                 report done) {
  auto message = parse_message(entry.type, entry.payload);
  std::unique_lock guard{mutex_};
  auto found = outlets_.find(entry.to.name);
  auto named = found != outlets_.end() ? found->second : caf::actor{};
  guard.unlock();
  auto* region = plane_.find(entry.to.name);
  if (!named && !region)
    throw std::runtime_error{"this node knows no such region or outlet"};
  if (!named && region->deleted) {
    plane_.refusals().drop_unaccepted({entry.to.name, entry.to.partition,
                                       entry.key, errc::unknown_region,
                                       entry.type});
    return done({});
  }
  auto awaited = std::make_shared<awaited_answer>();
  // An outlet may answer after the node is destroyed.
  awaited->done = [done = std::move(done),
                   lifetime = plane_.lifetime()](caf::error error) {
    if (rundown::use node{*lifetime})
      done(std::move(error));
  };
  auto request = make_payload_element(
      make_plain_actor<ask_sink>(system_, plane_.cfg().self,
                                 [awaited](const traced_answer& answer) {
                                   std::exchange(awaited->done, nullptr)(
                                       error_in(answer.content));
                                 }),
      caf::make_message_id(1), entry.key, std::move(message));
  trace_scope scope{entry.trace};
  if (named) {
    caf::actor_cast<outlet*>(named)->send_committed(
        *request, id_of(next.source->id(), entry), next.entry);
    return;
  }
  // One stream for each lane, in case the receiving region has been resized.
  auto origin = message_origin::of(next.source->id(), entry);
  auto stream = "entity/" + std::string{origin.source} + '/'
                + std::to_string(entry.to.partition);
  plane_.sender().accept(
      *region, stream_place{stream, origin.number.epoch, origin.number.counter},
      std::move(request));
}

std::set<destination> effect_runner::stalled_since(boot_time before) {
  std::lock_guard guard{mutex_};
  return queue_.stalled_since(before);
}

void effect_runner::stop() {
  std::unique_lock guard{mutex_};
  stopped_ = true;
  queue_.clear();
  auto outlets = std::exchange(outlets_, {});
  guard.unlock();
}

std::set<std::string> effect_runner::running() {
  std::set<std::string> texts;
  std::lock_guard guard{mutex_};
  for (auto [region, type] : running_)
    texts.insert((is_mirror_type(type) ? "the " : "the effect ")
                 + std::string{type} + " of region " + std::string{region});
  return texts;
}

void effect_runner::join() {
  std::unique_lock guard{mutex_};
  auto functions = std::exchange(functions_, {});
  auto pools = std::exchange(pools_, {});
  guard.unlock();
}

} // namespace troupe::entities
