#include <troupe/actors/entity/entity_runtime.hpp>

#include <bit>
#include <stdexcept>
#include <utility>

#include <troupe/actors/entity/caf_messages.hpp>
#include <troupe/actors/entity/entity_gateway.hpp>
#include <troupe/actors/entity/entity_partition.hpp>
#include <troupe/actors/member/member.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/protobuf/fingerprint.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/entity/execution/executor.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace troupe::entities {

namespace {

constexpr std::chrono::seconds stalled_after{30};

void add_findings(entity_backlog::totals& sum, const survey_result& found,
                  wall_time now) {
  for (auto [kind, since] : found.oldest) {
    auto& oldest = kind == queue_kind::timers     ? sum.oldest_timer
                   : kind == queue_kind::external ? sum.oldest_effect
                                                  : sum.oldest_message;
    oldest = std::max(oldest, now - since);
  }
  if (found.longest_bytes > sum.backlog_bytes) {
    sum.backlog_bytes = found.longest_bytes;
    sum.backlog_key = found.longest_key;
  }
  if (auto& job = found.stalled_job;
      job
      && std::pair{job->progress().has_changed(), job->progress().idle_ms()}
             >= std::pair{sum.job.has_changed, sum.job.idle_ms}) {
    auto& progress = job->progress();
    proto::Job request;
    std::ignore = request.ParseFromString(job->payload());
    sum.job = {request.type(),        progress.entity(),
               progress.idle_ms(),    progress.waits_for(),
               progress.error(),      progress.error_region(),
               progress.has_changed()};
  }
  sum.overdue_holds += found.holds.count;
  sum.held_key = std::max(sum.held_key, found.holds.key);
  sum.overdue_receipts += found.receipts.count;
  sum.receipt_key = std::max(sum.receipt_key, found.receipts.key);
  add_report(sum.views, found.views);
  sum.backlog_bytes_max = found.backlog_bytes_max;
  sum.congested_partitions += found.is_congested;
  sum.keys_over_quota += found.keys_over_quota;
  sum.objects.unreadable.merge(found.objects.unreadable);
  sum.objects.degraded.merge(found.objects.degraded);
  sum.paused_partitions += !found.report.pauses().empty();
}

} // namespace

entity_runtime& entity_runtime::of(member& node, threads kind) {
  auto* service = node.entities();
  if (!service)
    service = &node.add_entities([&](caf::actor_system& system) {
      return std::make_unique<entity_runtime>(system, node.plane(), kind);
    });
  return static_cast<entity_runtime&>(*service);
}

entity_runtime::entity_runtime(caf::actor_system& system, data_plane& plane,
                               threads kind)
    : is_simulated(kind == threads::simulated),
      system_(system),
      plane_(plane),
      requests_(plane),
      client_(system, plane, requests_, is_simulated),
      watches_(plane, requests_),
      effects_(system, plane, client_.loop(), *this, kind == threads::real) {
}

partition_factory entity_runtime::add_type(const entity_type& type,
                                           std::uint32_t partitions,
                                           std::size_t effect_threads) {
  define_indexes(type); // throws now, and not in a partition
  effects_.add_effects(type, effect_threads);
  auto& region = plane_.region(std::string{type.name},
                               std::clamp(partitions, 1u, partitions_max));
  std::lock_guard guard{mutex_};
  auto [known, is_new] = types_.emplace(type.name, &type);
  if (known->second != &type)
    throw std::logic_error{"two entity classes have the name '" + known->first
                           + "'"};
  if (is_new) {
    for (auto* name : type.facts->unlisted_handlers)
      mistakes().add(type.name, "the handler of " + std::string{name()}
                                    + " is in neither `api` nor `internal`, so "
                                      "no message reaches it");
    gateways_.push_back(
        make_plain_actor<entity_gateway>(system_, *this, plane_, type));
    region.gateway = static_cast<entity_gateway*>(gateways_.back()->get());
  }
  return [this, &type](caf::actor_system& system, partition_context context) {
    return spawn_entity_partition(system, std::move(context), type, *this);
  };
}

void entity_runtime::add_mirror(std::string_view region, std::string_view name,
                                effect_function function) {
  check_view_name(name);
  effects_.add_mirror(region, name, std::move(function));
  std::lock_guard guard{mutex_};
  for (auto& [id, weak] : links_)
    if (auto link = weak.lock())
      link->wake();
}

const entity_type* entity_runtime::find_type(std::string_view region) {
  std::lock_guard guard{mutex_};
  auto found = types_.find(region);
  return found == types_.end() ? nullptr : found->second;
}

// -- calls --------------------------------------------------------------------

errc entity_runtime::submit(call&& request) {
  if (!request.idempotency_key.empty())
    request.fingerprint = fingerprint_of(request.type, request.payload);
  return client_.submit(std::move(request), 0);
}

errc entity_runtime::start(call&& request) {
  // The procedure of a job runs in a partition, but commits nothing there.
  if (handling_now()
      && user_code_level::current().value_or(user_call{}).activity
             != procedure_activity)
    throw std::logic_error{
        "a handler must not call through the node, because the call would not "
        "wait for the handler's commit: an entity uses send(), and a partition "
        "actor uses its own call() or self->region(name)"};
  return submit(std::move(request));
}

void entity_runtime::start_and_wait(call&& request) {
  wait_for_call(*this, std::move(request));
}

errc entity_runtime::start_external(const entity_type& type, call&& request) {
  request.region = type.name;
  if (request.kind == item_kind::control && request.type == deferred_type) {
    client_.loop().post([this, request = std::move(request)] {
      client_.results().add(request.region, request.key, request.payload,
                            plane_.now() + request.timeout, request.done,
                            result_waiter::asker::client);
      client_.results().flush();
    });
    return errc::none;
  }
  auto* to = type.find_method(request.type);
  if (to && to->internal) {
    request.type = to->request_type;
    return client_.refuse(
        std::move(request),
        {errc::unknown_type, explain_unaccepted(type, to->request_type), {}});
  }
  // The owner may run a release that accepts more types than this node.
  auto* prototype = find_message_type(request.type);
  if (!prototype) {
    auto text = explain_unaccepted(type, std::exchange(request.type, {}));
    return client_.refuse(std::move(request), {errc::unknown_type, text, {}});
  }
  request.type = prototype->GetDescriptor()->full_name();
  if (request.kind == item_kind::control)
    request.procedure = request.type == scan_type             ? start_scan
                        : request.type == scrub_type          ? start_scrub
                        : request.type == entities::find_type ? type.find
                        : request.type == resolve_hold_type   ? start_decision
                        : request.type == change_views_type ? start_view_command
                                                            : nullptr;
  else
    request.procedure = to ? to->procedure : nullptr;
  request.is_read_only = to && to->read_only;
  return submit(std::move(request));
}

void entity_runtime::run_batch(const entity_type& type, partition_id partition,
                               std::string batch, bool takes_deferred,
                               completion done) {
  if (!takes_deferred)
    done = [this, &type, batch, done = std::move(done)](const outcome& result) {
      if (result.code != errc::none || !result.bytes.contains(deferred_type))
        return done(result);
      client_.loop().post([=, this, &type, reply = std::string{result.bytes}] {
        client_.results().complete_reply(type.name, batch, reply,
                                         plane_.now() + hold_patience, done);
      });
    };
  requests_.request(type.name, partition, request_kind::batch, std::move(batch),
                    std::move(done));
}

std::unique_ptr<key_watch> entity_runtime::watch(const entity_type& type,
                                                 std::string key,
                                                 watch_callback callback) {
  return watches_.add(type.name, std::move(key), std::move(callback));
}

// -- partitions ---------------------------------------------------------------

void entity_runtime::add_link(const outbox_link_ptr& link) {
  std::lock_guard guard{mutex_};
  links_[std::string{link->id()}] = link;
}

// Sizes within a factor of 8 count as one key of the pool.
void entity_runtime::post_object_work(std::size_t bytes,
                                      std::function<void()> work) {
  std::lock_guard guard{mutex_};
  if (object_threads_)
    object_threads_->post(std::to_string(std::bit_width(bytes) / 3), false,
                          std::move(work));
}

void entity_runtime::dispatch(const outbox_link_ptr& source,
                              std::vector<outgoing_ptr> entries) {
  for (auto& entry : entries)
    if (entry->is_external())
      effects_.add(source, std::exchange(entry, nullptr));
  std::erase(entries, nullptr);
  if (!entries.empty())
    client_.send(source, entries);
}

bool entity_runtime::is_idle() {
  if (!client_.barrier()())
    return false;
  std::lock_guard guard{mutex_};
  return std::ranges::all_of(links_, [](auto& one) {
    auto link = one.second.lock();
    return !link || !link->is_open() || link->is_idle;
  });
}

view_service::local_views entity_runtime::local_views() {
  view_service::local_views all;
  std::lock_guard guard{mutex_};
  for (auto& [id, weak] : links_)
    if (auto link = weak.lock();
        link && link->is_open() && link->view_count > 0) {
      auto& own = all[link->type.name];
      own.partitions.insert(link->partition);
      own.count += link->view_count;
      if (auto found = link->findings())
        for (auto& one : found->views.views())
          own.is_reloading =
              own.is_reloading || one.reloading() + one.stale() > 0;
    }
  return all;
}

void entity_runtime::add_unhosted(entity_backlog& to) {
  std::lock_guard guard{mutex_};
  for (auto& [region, sum] : to.regions)
    for (auto* name : types_.at(region)->facts->receivers)
      if (auto* known = plane_.find(name()); !known || known->deleted)
        to.mistakes.emplace(region, "it sends to the entity type '"
                                        + std::string{name()}
                                        + "', which no node hosts");
}

entity_backlog entity_runtime::backlog() {
  if (!plane_.is_attached())
    return {};
  entity_backlog out;
  auto now = now_of(plane_).wall;
  std::set<std::string> effects;
  {
    std::lock_guard guard{mutex_};
    for (auto& [id, weak] : links_)
      if (auto link = weak.lock(); link && link->is_open()) {
        auto& sum = out.regions[std::string{link->type.name}];
        sum.parked_entities += link->parked_entities;
        sum.largest_bytes =
            std::max<std::size_t>(sum.largest_bytes, link->stored_bytes);
        sum.bytes_max = link->stored_bytes_max;
        if (auto found = link->findings()) {
          add_findings(sum, *found, now);
          for (auto& [type, since] : found->oldest_effects)
            if (since <= now - stalled_after)
              effects.insert(type);
        }
      }
  }
  for (auto& [region, sum] : out.regions) {
    sum.mirrors = effects_.mirrors_of(region);
    sum.missing_views = views_.missing_in(region);
  }
  auto before = plane_.now() - stalled_after;
  for (auto& [region, error] : client_.stalled_since(before))
    out.messages.emplace(region, error);
  for (auto& to : effects_.stalled_since(before))
    if (to.kind == target_kind::effect)
      effects.insert(to.name);
    else
      out.external_messages.push_back(to.name);
  // The lag of mirrors and the state of jobs are reported.
  std::erase_if(effects, [](auto& name) {
    return is_mirror_type(name) || is_query_or_ask(name);
  });
  out.mistakes = mistakes().all();
  add_unhosted(out);
  out.effects.assign(effects.begin(), effects.end());
  return out;
}

void entity_runtime::stop() {
  effects_.stop();
  client_.stop();
  watches_.stop();
  requests_.stop();
}

void entity_runtime::join() {
  effects_.join();
  reader_.stop();
  std::unique_lock guard{mutex_};
  auto ending = std::move(object_threads_);
  guard.unlock();
}

} // namespace troupe::entities
