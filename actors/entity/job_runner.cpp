#include <troupe/actors/entity/job_runner.hpp>

#include <stdexcept>
#include <utility>

#include <troupe/actors/entity/caf_messages.hpp>
#include <troupe/actors/error.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/ask_sink.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

namespace {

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

job_runner::job_runner(caf::actor_system& system, data_plane& plane,
                       event_loop& loop, bool use_threads)
    : system_(system), plane_(plane), loop_(loop), use_threads_(use_threads) {
}

void job_runner::add_effects(const entity_type& type, std::size_t threads) {
  std::lock_guard guard{mutex_};
  for (auto& one : type.effects) {
    functions_.emplace(one.identity,
                       std::make_shared<const effect_function>(one.run));
    pools_.try_emplace(one.identity, threads);
  }
}

void job_runner::replace_effect(const effect& replacement) {
  std::lock_guard guard{mutex_};
  functions_[replacement.identity] =
      std::make_shared<const effect_function>(replacement.run);
}

void job_runner::add_outlet(const std::string& name, caf::actor handle) {
  if (!handle
      || !dynamic_cast<outlet*>(caf::actor_cast<caf::abstract_actor*>(handle)))
    throw std::invalid_argument{"'" + name + "' is not an outlet"};
  std::lock_guard guard{mutex_};
  outlets_[name] = std::move(handle);
}

bool job_runner::has_outlet(std::string_view name) {
  std::lock_guard guard{mutex_};
  return outlets_.contains(name);
}

// Each effect has a lane of its own. Messages share one with all others from
// the same partition to the same partition.
void job_runner::add(const outbox_link_ptr& source, const outgoing_ptr& entry) {
  auto lane =
      entry->to.kind == target_kind::effect
          ? id_of(source->id(), *entry)
          : joined_fields(source->id(), entry->to.name, entry->to.partition);
  std::unique_lock guard{mutex_};
  if (stopped_ || !queue_.add(lane, {source, entry}))
    return;
  guard.unlock();
  loop_.post([this, lane] { start(lane); });
}

void job_runner::start(const std::string& lane) {
  std::unique_lock guard{mutex_};
  auto* first = stopped_ ? nullptr : queue_.start(lane, plane_.now());
  if (!first)
    return;
  job next{first->source, first->lock(), first->failures};
  guard.unlock();
  if (!next.entry) // it has ended just now
    return start(lane);
  report done = [this, lane, next](const caf::error& error) {
    if (!stopped_)
      loop_.post([this, lane, next, error] { finished(lane, next, error); });
  };
  try {
    if (next.entry->to.kind == target_kind::effect)
      run_effect(next, done);
    else
      send_message(next, done);
  } catch (...) {
    done(error_of(std::current_exception()));
  }
}

void job_runner::finished(const std::string& lane, const job& done,
                          const caf::error& error) {
  auto& entry = *done.entry;
  bool is_effect = entry.to.kind == target_kind::effect;
  std::unique_lock guard{mutex_};
  if (stopped_)
    return;
  if (!error) {
    bool has_more = queue_.succeeded(lane);
    guard.unlock();
    if (!is_effect)
      done.source->acknowledged(entry.number, 0);
    if (has_more)
      start(lane);
    return;
  }
  auto pause = queue_.failed(lane);
  guard.unlock();
  loop_.after(pause, [this, lane] { start(lane); });
  plane_.listener().handler_failed(
      {std::string{done.source->type.name},
       done.source->partition,
       {},
       is_effect ? "the effect " + entry.type
                 : "sending " + entry.type + " to '" + entry.to.name + "'",
       "key '" + for_people(entry.sender, 100) + "': " + in_words([&] {
         return system_.render(error);
       }) + "; it is retried"});
}

void job_runner::run_effect(const job& next, report done) {
  auto* declared = next.source->type.find_effect(next.entry->type);
  if (!declared)
    throw std::runtime_error{"this program has no function for it"};
  std::unique_lock guard{mutex_};
  if (stopped_)
    return;
  auto task = [this, next, declared, done = std::move(done),
               function = functions_.at(declared->identity)] {
    auto& [source, entry, failures] = next;
    attempt current{id_of(source->id(), *entry), entry->key, failures + 1,
                    entry->trace};
    std::optional<tracing::span> span;
    if (source->is_open()
        && tracing::is_recorded(plane_.tracer(), current.trace))
      span.emplace(*plane_.tracer(), current.trace, tracing::operation::effect,
                   source->type.name, entry->type);
    caf::error error;
    try {
      user_code running{[&](user_call& call) {
        call = {.node = &plane_,
                .region = next.source->type.name,
                .partition = next.source->partition,
                .activity = "the effect",
                .key = next.entry->key,
                .type = next.entry->type,
                .is_blockable = true};
      }};
      if (plane_.blocklist().blocks_current())
        throw std::runtime_error{blocked_message_text};
      if (source->is_open())
        source->add_result({entry->number, declared->result_type,
                            (*function)(current, entry->payload)});
    } catch (...) {
      error = error_of(std::current_exception());
    }
    if (span)
      span->end(error ? errc::handler_failed : errc::none);
    done(error);
  };
  if (use_threads_)
    return pools_.at(declared->identity).post(std::move(task));
  guard.unlock();
  loop_.after(std::chrono::milliseconds{1}, std::move(task));
}

void job_runner::send_message(const job& next, report done) {
  auto& entry = *next.entry;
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
  awaited->done = std::move(done);
  auto request = make_payload_element(
      make_plain_actor<ask_sink>(system_, plane_.cfg().self,
                                 [awaited](const traced_answer& answer) {
                                   std::exchange(awaited->done, nullptr)(
                                       error_in(answer.content));
                                 }),
      caf::make_message_id(1), entry.key, std::move(message));
  if (named) {
    caf::actor_cast<outlet*>(named)->send_committed(
        *request, id_of(next.source->id(), entry));
    return;
  }
  // One stream for each lane, in case the receiving region has been resized.
  auto stream = "entity/" + std::string{next.source->id()} + '/'
                + std::to_string(entry.to.partition);
  plane_.sender().accept(
      *region, stream_place{stream, entry.number.epoch, entry.number.counter},
      std::move(request));
}

std::set<destination> job_runner::stalled_since(boot_time before) {
  std::lock_guard guard{mutex_};
  return queue_.stalled_since(before);
}

void job_runner::stop() {
  std::unique_lock guard{mutex_};
  stopped_ = true;
  queue_.clear();
  auto outlets = std::exchange(outlets_, {});
  guard.unlock();
}

void job_runner::join() {
  std::unique_lock guard{mutex_};
  auto functions = std::exchange(functions_, {});
  auto pools = std::exchange(pools_, {});
  guard.unlock();
}

} // namespace troupe::entities
