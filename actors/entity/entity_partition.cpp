#include <troupe/actors/entity/entity_partition.hpp>

#include <optional>
#include <utility>

#include <troupe/actors/caller/ask_service.hpp>
#include <troupe/actors/entity/caf_messages.hpp>
#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/actors/entity/executable_id.hpp>
#include <troupe/actors/entity/object_driver.hpp>
#include <troupe/actors/entity/outbox_driver.hpp>
#include <troupe/actors/entity/pending_reads.hpp>
#include <troupe/actors/entity/work_report.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/publisher.hpp>
#include <troupe/actors/partition/waiting_requests.hpp>
#include <troupe/actors/plane/message/session_request.hpp>
#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/entity/format/derived_limits.hpp>
#include <troupe/cluster/entity/host/host.hpp>
#include <troupe/cluster/entity/host/step_pacer.hpp>
#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/keep.pb.h>

namespace troupe::entities {

namespace {

constexpr std::uint32_t lanes_per_outlet = 64;

static_assert(largest::log_entry <= replication::events_bytes_max);

/// Each message is one step of the host, and the step's writes are one event.
/// `partition` holds the reply until that event is committed. [INV-ENTITY-3]
class entity_partition final : public partition, private host_environment {
public:
  entity_partition(caf::actor_config& cfg, const partition_context& context,
                   const entity_type* type, entity_runtime* runtime)
      : partition(cfg, context),
        type_(*type),
        runtime_(*runtime),
        plane_(*context.region->plane),
        records_(context.region->durable ? runtime_.records().open(key())
                                         : nullptr),
        region_(*plane_.find(region())),
        probe_{plane_.meter(), key(), [this](auto type) -> latency_sink& {
                 return region_.meter->by_type.of(type);
               }} {
    partition_runtime::of(*this).sampler.disable(); // a batch is many calls
    probe = &probe_;
    tracer = plane_.tracer();
    actor_key_bytes_max = plane_.cfg().settings.key_bytes_max;
    if (records_)
      cache_.emplace(runtime_.budget());
    if (type_.make_object)
      for_objects = &objects_.emplace(
          *this, type_, records_ ? std::optional{key()} : std::nullopt,
          runtime_, plane_);
    host_.emplace(type_, host::config{number(), records_.get()},
                  static_cast<host_environment&>(*this));
    if (!type_.subscriptions.empty())
      start_publisher();
  }

  caf::behavior make_behavior() override {
    on_load([this](auto snapshot) { host_->data().apply(snapshot); });
    if (records_)
      journal().leave_snapshots_to_store();
    on_save([this] { return host_.value().data().snapshot(); });
    on_event([this](const std::string&, const proto::EntityWrites& event) {
      if (&event != &event_) // the owner's host has applied its own writes
        host_->data().apply(event.writes());
      adopt_feed_positions();
    });
    on_start([this](troupe::epoch owner_epoch) { start(owner_epoch); });
    on_pause([this] {
      if (!polls_.empty() || !reads_.empty())
        caf::anon_send(caf::actor_cast<caf::actor>(this),
                       caf::flush_atom::value);
    });
    set_default_handler(
        [this](caf::scheduled_actor*,
               caf::message_view& x) -> caf::result<caf::message> {
          if (auto& content = x.content();
              content.size() == 3 && content.match_element<proto::TopicJoin>(2))
            return step([&] { return join(content); });
          if (needs_channel(x.content())) {
            super::make_response_promise().delegate(region_.router, as_call(x));
            return caf::delegated<caf::message>{};
          }
          return step([&] { return run_single(x.content()); });
        });
    auto waits = reads_.handlers([this](auto& bytes, request_kind kind) {
      return run_request(kind == request_kind::index   ? &host::run_query
                         : kind == request_kind::batch ? &host::run_batch
                                                       : &host::run_cached,
                         bytes);
    });
    caf::message_handler own{
        [this](const std::string&, std::uint8_t kind,
               const std::string& bytes) {
          return serve(request_kind{kind}, bytes);
        },
        [this](const std::string&, topic_atom,
               const std::string& request) -> caf::result<caf::message> {
          if (!topic_table)
            return make_error(errc::unknown_type);
          partition_runtime::of(*this).topics()->handle(request);
          return caf::delegated<caf::message>{};
        },
        [this](caf::tick_atom, std::int64_t at) {
          if (at != wake_at_.count())
            return;
          wake_at_ = boot_time::max();
          step([&] { return run_due(); });
        },
        [this](object_driver::done_atom, std::uint64_t ticket) {
          step([&] {
            objects_.value().finish(ticket);
            return run_due();
          });
        },
        [this](caf::flush_atom) {
          if (outbox_)
            outbox_->link().is_woken = false;
          step([&] { return run_due(); });
        }};
    return own.or_else(waits);
  }

  // Timers may keep the actor's object alive for a minute.
  void on_exit() override {
    outbox_.reset();
    set_backlogged(false);
    polls_.clear();
    reads_.clear();
    report_.withdraw();
    host_.reset();
    objects_.reset();
    cache_.reset();
  }

private:
  replication::journal& journal() {
    return *partition_runtime::of(*this).journal();
  }

  void start(troupe::epoch owner_epoch) {
    auto link = std::make_shared<outbox_link>(type_, number(), owner_epoch,
                                              host_->source(), ctrl());
    link->needs_lease = !partition_runtime::of(*this).region().keep_running;
    outbox_.emplace(*host_, runtime_, std::move(link));
    growth_version_ = region_.growth_version();
    growth_ = region_.growth();
    host_->start(owner_epoch, growth_);
    measured_bytes_ = 0;
    wake_at_ = boot_time::max();
    step([] { return caf::message{}; });
  }

  caf::result<caf::message> serve(request_kind kind, const std::string& bytes) {
    switch (kind) {
    case request_kind::batch:
    case request_kind::impatient_batch:
    case request_kind::read_ahead:
      if (awaits_records(kind, bytes))
        return caf::delegated<caf::message>{};
      return kind == request_kind::read_ahead
                 ? caf::make_message(std::string{})
                 : run_request(&host::run_batch, bytes);
    case request_kind::index:
      if (awaits_records(kind, bytes))
        return caf::delegated<caf::message>{};
      return run_request(&host::run_query, bytes);
    case request_kind::gather:
      // The node asks this partition too, so a move must not wait for the page.
      if (is_moving())
        return make_error(errc::moved, "a partition is moving");
      reads_.gather(type_.name, bytes);
      return caf::delegated<caf::message>{};
    case request_kind::watch:
    case request_kind::results:
      step([&, ticket = polls_.add(super::make_response_promise())] {
        host_->poll(ticket, kind, bytes);
        return caf::message{};
      });
      return caf::delegated<caf::message>{};
    }
    return make_error(errc::wrong_state,
                      "the owner's release cannot read this batch");
  }

  // -- steps ------------------------------------------------------------------

  // Handlers' exceptions end in the host. After any other, the memory may
  // differ from the log, so the partition starts again from the log.
  template <class F>
  caf::message step(F work) try {
    // Only the calls in a batch can be blocked, not the batch itself.
    user_code running{[](user_call& call) { call.is_blockable = false; }};
    begin_step();
    auto answer = work();
    end_step();
    return answer;
  } catch (...) {
    auto why = text_of(error_of(std::current_exception()));
    on_exit();
    quit(make_error(errc::handler_failed, why));
    return caf::make_message(make_error(errc::outcome_unknown, why));
  }

  void begin_step() {
    auto now = now_of(plane_);
    step_began_ = now.steady;
    step_time_ = step_pacer::step_max;
    auto& data = host_.value().data();
    if (records_) {
      data.begin_entry({epoch(), journal().last().index + 1});
      data.limits.window_bytes = std::clamp<std::size_t>(
          cache_->share() / 2, 64u << 10, size_limits{}.window_bytes);
    }
    follow_mirrors();
    host_->begin_step(now);
    follow_map();
    outbox_.value().take_acknowledgements();
  }

  void follow_mirrors() {
    auto count = runtime_.effects().mirror_count();
    if (std::exchange(mirror_count_, count) == count)
      return;
    for (auto& name : runtime_.effects().mirrors_of(type_.name))
      if (records_)
        host_->declare_mirror(name);
      else // a crash would leave rows behind, and an outage would fill memory
        report_mistake("the mirror '" + name
                       + "' does not run, because the region is not durable");
  }

  void follow_map() {
    auto version = region_.growth_version();
    if (std::exchange(growth_version_, version) == version
        || region_.id != key().region.value)
      return;
    growth_ = region_.growth();
    host_->splits().follow(growth_);
    report_split_at_ = {};
  }

  void end_step() {
    auto& data = host_->data();
    host_->end_step();
    data.check_reads();
    if (data.writes().is_urgent())
      write();
    if (!polls_.empty() || !data.watches.is_idle())
      answer_polls();
    if (!reads_.empty() && is_moving())
      reads_.refuse_all(make_error(errc::moved, "a partition is moving"));
    if (auto last = outbox_->end_step())
      when_kept([this, last] { // [INV-ENTITY-2]
        if (outbox_)
          outbox_->release(*last);
      });
    auto wait = host_->time_to_wake();
    for (auto again :
         {objects_ ? objects_->end_step(*host_->objects()) : std::nullopt,
          cache_ ? trim_cache() : std::nullopt})
      if (again)
        wait = std::min(wait.value_or(*again), *again);
    if (outbox_->has_results())
      wait = std::chrono::milliseconds{host_->takes_results() ? 1 : 20};
    if (wait)
      wake_in(*wait);
    publish_size(data.bytes());
    report_.update(data, host_->objects());
    if (auto modulus = host_->splits().modulus();
        std::exchange(feed_modulus_, modulus) != modulus)
      partition_runtime::of(*this).own_feeds().set_modulus(modulus);
    if (growth_.is_splitting())
      report_split();
  }

  void wake_in(boot_time wait) {
    auto at = std::max(step_began_ + wait, pacer_.next_background());
    if (at >= wake_at_ - wait / 8)
      return;
    wake_at_ = at;
    super::delayed_send(this, std::max(at - plane_.now(), boot_time{}),
                        caf::tick_atom::value, std::int64_t{at.count()});
  }

  // The answers wait for the commit like any response. [INV-WATCH-1] A move
  // would wait for the polls, so they end when it begins.
  void answer_polls() {
    for (auto& one : host_->take_answers(is_moving()))
      polls_.answer(one.ticket, [&] {
        return one.is_refused ? caf::make_message(
                   make_error(errc::moved, "the poll must begin again"))
                              : caf::make_message(std::move(one.reply));
      });
  }

  bool is_moving() { return partition_runtime::of(*this).life->is_stopping(); }

  // Other batches may overtake this one, as they could on the network.
  bool awaits_records(request_kind kind, const std::string& batch) {
    if (!records_ || runtime_.is_simulated || !host_ || is_moving()
        || (kind != request_kind::read_ahead
            && !runtime_.records().reads_slowly()))
      return false;
    std::set<record_name> missing;
    if (kind != request_kind::index)
      missing = host_->uncached_records(batch);
    else // a failed read ends the partition
      step([&] {
        missing = host_->uncached_states(batch);
        return caf::message{};
      });
    return !missing.empty()
           && reads_.await_records(key(), kind, batch, missing);
  }

  void set_backlogged(bool value) {
    if (std::exchange(is_backlogged_, value) != value)
      plane_.meter().set_backlogged(key(), value);
  }

  void publish_size(std::size_t bytes) {
    if (std::max(bytes, measured_bytes_) - std::min(bytes, measured_bytes_)
        > measured_bytes_ / 64)
      plane_.meter().set_stored_bytes(key(), measured_bytes_ = bytes);
  }

  // -- subscriptions ----------------------------------------------------------

  void start_publisher() {
    auto& topics = partition_runtime::of(*this).own_topics();
    topics.modulus = [this] { return host_->splits().modulus(); };
    topics.on_change = [this] {
      step([&] {
        host_->tell_presence();
        return caf::message{};
      });
    };
    topic_table = &topics.table();
    publication_bytes_max = topics.publication_bytes_max();
    for (auto& one : type_.subscriptions)
      if (type_.find_method(presence_type(one.request_type)))
        topic_table->subscribers().report_changes_of(one.request_type);
  }

  // The step may have begun with a split.
  caf::message join(const caf::type_erased_tuple& content) {
    auto* request = as_protobuf(content, 1);
    if (!request)
      return answer_for(not_a_request);
    if (topic_table)
      topic_table->set_modulus(host_->splits().modulus());
    auto [code, bytes] = host_->join(content.get_as<proto::TopicJoin>(2),
                                     content.get_as<std::string>(0),
                                     {request->GetDescriptor()->full_name(),
                                      request->SerializePartialAsString()});
    return code == errc::none ? caf::make_message(std::move(bytes))
                              : caf::make_message(make_error(code, bytes));
  }

  // -- splits -----------------------------------------------------------------

  void report_split() {
    if (host_->splits().is_waiting())
      return outbox_->link().await_acknowledgement();
    if (step_began_ < report_split_at_ || !host_->splits().is_ready())
      return;
    report_split_at_ = step_began_ + splitter::report_interval;
    plane_.partitions().report({.what = partition_report::kind::split_ready,
                                .key = key(),
                                .epoch = epoch(),
                                .growth = growth_});
  }

  // A node that does not know the entity type neither retries, regroups nor
  // polls, so this node turns its message into a call.
  bool needs_channel(const caf::type_erased_tuple& content) {
    if (!host_ || place() || !request_in(content))
      return false;
    auto& key = content.get_as<std::string>(0);
    auto base = growth_.layout.base;
    // Later messages must not overtake this one.
    has_delegated_ = has_delegated_ || host_->must_wait(key);
    return (!host_->splits().is_serving() || !host_->splits().owns(key)
            || has_delegated_)
           && partition_of(key, base) == number() % base;
  }

  caf::message as_call(caf::message_view& x) const {
    auto limit = request_scope::current()->request.limit;
    if (!limit)
      return x.move_content_to_message();
    auto* message = request_in(x.content());
    call request;
    request.key = x.content().get_as<std::string>(0);
    request.type = message->GetDescriptor()->full_name();
    request.payload = message->SerializePartialAsString();
    request.began = plane_.now();
    request.timeout = std::clamp<std::chrono::milliseconds>(
        limit.left(request.began), std::chrono::milliseconds{1}, timeout_max);
    return caf::make_message(std::string{}, std::move(request));
  }

  void adopt_feed_positions() {
    for (auto& bytes : host_->data().take_feed_positions())
      if (proto::StreamPlace position; position.ParseFromString(bytes))
        partition_runtime::of(*this).own_feeds().done(troupe::read(position));
  }

  // -- the cache and the log --------------------------------------------------

  // Returns when it should run again, if no message comes first.
  std::optional<boot_time> trim_cache() {
    using namespace std::chrono_literals;
    auto& data = host_->data();
    // Beyond its limit, the window must not stop the writes that would empty
    // it.
    auto window = std::min(data.window().memory(), cache_->share() / 2);
    cache_->set(data.cache_bytes() + window);
    if (auto excess = cache_->excess(); excess > 0) {
      if (!data.evict(excess))
        runtime_.records().request_apply();
      cache_->set(data.cache_bytes() + window);
      return 50ms;
    }
    return cache_->is_large() ? std::optional<boot_time>{1s} : std::nullopt;
  }

  void write() {
    auto writes = host_->data().take_writes();
    event_.mutable_writes()->swap(writes);
    persist({}, event_);
    event_.mutable_writes()->swap(writes);
  }

  caf::message run_request(decltype(&host::run_batch) run,
                           const std::string& bytes) {
    return step([&] {
      std::string reply;
      auto sent = request_scope::current()->request.limit.began;
      host_->set_sent(sent == boot_time{0} ? std::nullopt
                                           : std::optional{sent});
      auto why = std::invoke(run, *host_, bytes, reply);
      adopt_feed_positions();
      pacer_.ran_batch(step_began_, plane_.now());
      set_backlogged(host_->is_backlogged());
      return why ? caf::make_message(make_error(why))
                 : caf::make_message(std::move(reply));
    });
  }

  // From a feed, or from a node that does not know the entity type.
  caf::message run_single(const caf::type_erased_tuple& content) {
    auto* request = request_in(content);
    if (!request)
      return answer_for(not_a_request);
    auto& key = content.get_as<std::string>(0);
    auto& splits = host_->splits();
    if (place() && (!splits.is_serving() || !splits.owns(key)))
      return answer_for(is_being_split);
    if (!splits.owns(key))
      return answer_for({errc::malformed_message,
                         {},
                         "an entity is addressed by key, not by partition"});
    std::string type{request->GetDescriptor()->full_name()};
    auto result =
        host_->run_single(key, type, request->SerializePartialAsString(),
                          current_trace().packed());
    pacer_.ran_batch(step_began_, plane_.now());
    // A rejection is final, but a feed repeats an error unless it diverts it.
    bool ends_here =
        place() && !place()->diverts && result.code == errc::rejected;
    if (ends_here
        || (result.code != errc::none && !current_message_id().is_request()))
      plane_.refusals().drop_unaccepted(
          {region(), number(), key.substr(0, 256), result.code, type});
    // Records the feed's position. Repeated after a crash, a message that has
    // changed nothing could meet another state.
    if (place() && (ends_here || result.code == errc::none)
        && host_->can_write())
      host_->data().writes().touch();
    return ends_here ? caf::message{} : answer_for(result);
  }

  // Either kind of work can fill a step, so they alternate in going first.
  caf::message run_due() {
    if (step_began_ < pacer_.next_background())
      return {};
    step_time_ = pacer_.background_step(step_began_);
    results_go_first_ = !results_go_first_;
    if (results_go_first_)
      outbox_->take_results();
    host_->run_due();
    if (!results_go_first_)
      outbox_->take_results();
    if (host_->data().writes().size() > 0 && host_->can_write())
      write();
    pacer_.ran_background(step_began_, plane_.now());
    return {};
  }

  // -- host_environment -------------------------------------------------------

  std::optional<partition_id> locate(target_kind kind, std::string_view target,
                                     std::string_view key) override {
    if (kind == target_kind::effect)
      return 0;
    if (kind == target_kind::actor && is_outlet(target))
      return partition_of(key, lanes_per_outlet);
    auto* found = plane_.find(target);
    if (!found)
      return std::nullopt;
    // A lane keeps its keys, and so their order, when its region grows.
    auto layout = found->layout();
    return kind == target_kind::actor && layout.base > 0
               ? partition_of(key, layout.base)
               : layout.partition_for(key);
  }

  // The child of a split sends nothing until the split has finished.
  failure check_participant(std::string_view target,
                            std::string_view key) override {
    auto* found = plane_.find(target);
    if (!found || found->deleted)
      return {errc::unknown_region,
              "no node hosts the entity '" + std::string{target} + "'",
              {}};
    if (found->id != 0 && !found->durable)
      return {errc::invalid_setting,
              "the entities of a transaction must be durable, but '"
                  + std::string{target} + "' is not",
              {}};
    auto growth = found->growth();
    auto p = growth.layout.partition_for(key);
    if (found->known_route(p).open()
        && !(growth.is_splitting() && p == growth.child()))
      return {};
    return {errc::overloaded,
            "partition " + source_name(target, p) + " is not running",
            {}};
  }

  receiver_state state_of(std::string_view target, partition_id p) override {
    auto* found = plane_.find(target);
    if (found ? found->deleted.load() : plane_.regions().is_deleted(target))
      return receiver_state::deleted;
    if (!found || found->id == 0) // the map lacks it
      return receiver_state::unknown;
    // If the partition no longer exists, a job finds its new receiver.
    return p >= found->partitions || found->known_route(p).open()
               ? receiver_state::running
               : receiver_state::stopped;
  }

  const entity_type* find_type(std::string_view target) override {
    return target == type_.name ? &type_ : runtime_.find_type(target);
  }

  void procedure_ended(const call& request, const outcome& result,
                       std::chrono::milliseconds duration) override {
    runtime_.client().procedure_ended(request, result, duration);
  }

  void report_mistake(const std::string& text) override {
    runtime_.mistakes().add(type_.name, text);
  }

  bool is_outlet(std::string_view target) override {
    return runtime_.effects().has_outlet(target);
  }

  text_map<std::string> feed_positions() override {
    text_map<std::string> all;
    if (auto* feeds = partition_runtime::of(*this).feeds())
      for (auto& one : feeds->all()) {
        proto::StreamPlace position;
        troupe::write(one, position);
        all[one.stream] = position.SerializeAsString();
      }
    return all;
  }

  write_access writability() override {
    if (!records_)
      return write_access::open;
    auto* replication = plane_.replication();
    if (replication->log().is_full() || replication->has_full_replica(key())
        || runtime_.records().has_failed())
      return write_access::failed;
    return runtime_.records().is_stalled(step_began_) || cache_->is_overdrawn()
               ? write_access::lagging
               : write_access::open;
  }

  partition_format newest_format() override {
    return newest_format_at(plane_.level());
  }
  boot_time read_clock() override { return plane_.now(); }
  std::uint32_t cluster_release() override { return plane_.cluster_release(); }
  std::uint32_t executable() override {
    if (executable_ == 0)
      executable_ = executable_id(&type_, plane_.own_release());
    return executable_;
  }
  std::string canonical(std::string_view type,
                        std::string_view bytes) override {
    return canonical_bytes(type, bytes);
  }
  std::string_view cluster_id() override { return plane_.cfg().cluster; }
  std::uint64_t rewound_at() override { return region_.rewound_at; }

  bool is_blocked() override { return plane_.blocklist().blocks_current(); }

  bool is_out_of_time() override {
    return plane_.now() - step_began_ >= step_time_;
  }

  void call_was_shed(std::string_view entity) override {
    plane_.meter().count_trouble(key_trouble::kind::overloaded, key(), entity);
  }

  void handler_failed(std::string_view key, std::string_view type,
                      std::string_view error) override {
    ++region_.meter->by_type.of(type).errors;
    plane_.listener().handler_failed(
        {region(), number(), epoch(), std::string{type},
         "key '" + for_people(key, 100) + "': " + std::string{error}});
  }

  const entity_type& type_;
  entity_runtime& runtime_;
  data_plane& plane_;
  const std::unique_ptr<record_source> records_; // null unless it is durable
  std::optional<cache_budget::account> cache_;   // likewise
  const region_plane& region_;
  load_probe probe_;
  work_report report_{*region_.meter, type_};
  region_growth growth_;
  std::uint32_t growth_version_ = 0;
  boot_time report_split_at_{};
  std::uint32_t feed_modulus_ = 0;
  bool is_backlogged_ = false;
  bool has_delegated_ = false;
  std::size_t measured_bytes_ = 0;
  std::optional<object_driver> objects_; // if the entity type has them
  std::optional<host> host_;             // none after the actor has ended
  std::optional<outbox_driver> outbox_;  // of the current epoch
  waiting_requests polls_;               // the host answers them
  pending_reads reads_{*this, runtime_};
  std::size_t mirror_count_ = 0;
  std::uint32_t executable_ = 0; // until a job needs it
  proto::EntityWrites event_;
  bool results_go_first_ = false;
  step_pacer pacer_;
  boot_time step_time_{};
  boot_time step_began_{};
  boot_time wake_at_ = boot_time::max();
};

} // namespace

caf::actor spawn_entity_partition(caf::actor_system& system,
                                  partition_context context,
                                  const entity_type& type,
                                  entity_runtime& runtime) {
  return system.spawn<entity_partition>(std::move(context), &type, &runtime);
}

} // namespace troupe::entities
