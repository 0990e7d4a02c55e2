#include "world.hpp"

#include <test/entity_objects.hpp>
#include <test/entity_store.hpp>
#include <troupe/cluster/entity/effects/effect_turns.hpp>
#include <troupe/cluster/entity/store/audit.hpp>

namespace probe {

using namespace std::chrono_literals;
using namespace troupe::entities;
using troupe::errc;

static void complete(const finished_calls& calls) {
  for (auto& one : calls)
    one.item->request.done(one.result);
}

std::string key_in(unsigned partition, unsigned index) {
  for (unsigned n = 0;; ++n)
    if (auto key = ledger::key_of(n);
        troupe::partition_of(key, world::initial_partitions) == partition
        && index-- == 0)
      return key;
}

/// One partition: its log, and its current owner.
class world::replica : private host_environment, private object_environment {
public:
  replica(world& in, unsigned number) : world_(in), number_(number) {
    for_objects = this;
    check_replay = [](auto&, const object& live, auto& replay) {
      REQUIRE(live.save() == replay()->save());
    };
  }

  void restart() {
    log_.resize(committed_ + world_.random.below(log_.size() - committed_ + 1));
    held_.clear();
    effects_ = effect_queue{effect_threads};
    running_.clear();
    object_work_.clear();
    for (auto& [ticket, done] : std::exchange(polls_, {}))
      world_.send_reply(done, errc::outcome_unknown, {});
    if (link_)
      link_->owner = nullptr;
    owner.emplace(*world_.type_,
                  host::config{number_, stored_.source.get(),
                               world_.options_.split, world_.idle_cursors},
                  static_cast<host_environment&>(*this));
    owner->data().limits = world_.options_.sizes;
    load();
    world_.prepare(*owner, *world_.type_);
    epoch_ = troupe::epoch{++world_.starts_};
    log_.emplace_back(epoch_,
                      list_header); // each owner begins with an empty entry
    node = world_.random.below(nodes);
    link_ = std::make_shared<link>(*owner);
    while (world_.node_maps_[node].applied + 1 < world_.map_.size())
      world_.apply_map(node); // an assignment is an entry of the map
    owner->start(epoch_, growth());
    step([] {});
  }

  void step(const std::function<void()>& work) {
    step_began_ = handler_time;
    auto entries = log_.size();
    owner->data().begin_entry({epoch_, log_.size() + 1});
    owner->begin_step({world_.now_.wall, world_.now_.steady + world_.stalled_});
    owner->splits().follow(growth());
    const key_range own{number_, owner->data().split.modulus};
    work();
    owner->end_step();
    world_.check_single_owners();
    if (owner->data().writes().is_urgent()) {
      REQUIRE((writable && !lagging));
      log_.emplace_back(epoch_, owner->data().take_writes());
      each_write(log_.back().second, [&](table in, auto key, auto value) {
        if (in == table::states && value && own.modulus > 0 && !own.has(key))
          FAIL("a partition has changed an entity that it has given up");
      });
    }
    if (world_.observer)
      world_.observer(owner->data(),
                      log_.size() > entries ? log_.back().second : "");
    for (auto& probe : owner->limiter().take_probes())
      world_.dispatchers_[node]->add_message(link_, probe);
    for (; applied_ < committed_ && world_.random.below(3) > 0; ++applied_)
      stored_.apply(log_[applied_].second,
                    {log_[applied_].first, applied_ + 1});
    for (auto& one : owner->take_answers(false))
      when_committed([this, one, done = polls_.extract(one.ticket).mapped()] {
        world_.send_reply(done, one.is_refused ? errc::moved : errc::none,
                          one.reply);
      });
    owner->data().evict(world_.random.below(2) << 20);
    if (auto* objects = owner->objects(); objects && world_.evicts_objects
                                          && objects->oldest_use()
                                          && world_.random.below(8) == 0)
      objects->evict_oldest();
    when_committed([this, last = owner->last_sent()] {
      for (auto& entry : owner->sender().release(last))
        if (entry->to.kind == target_kind::effect)
          effects_.add({entry->key, entry->failures > 0, entry});
        else
          world_.dispatchers_[node]->add_message(link_, entry);
    });
  }

  void poll(request_kind kind, const std::string& request, completion done) {
    polls_[++last_ticket_] = std::move(done);
    step([&] { owner->poll(last_ticket_, kind, request); });
  }

  void when_committed(std::function<void()> f) {
    held_.emplace_back(log_.size(), std::move(f));
    commit(0);
  }

  void commit(std::size_t count) {
    committed_ = std::min(committed_ + count, log_.size());
    for (; !held_.empty() && held_.front().first <= committed_
           && !world_.holds(node);
         held_.pop_front())
      held_.front().second();
  }

  void wake() {
    step([this] {
      run_object_work();
      owner->run_due();
      if (owner->takes_results())
        run_effects();
    });
    if (owner->splits().is_ready())
      world_.network_.push_back({[&in = world_, seen = growth(), at = epoch_] {
                                   in.advance_split(seen, at);
                                 },
                                 [](errc) {}, true});
  }

  troupe::region_growth growth() const {
    return world_.node_maps_[node].growth;
  }
  troupe::epoch epoch() const { return epoch_; }
  const partition_log& log() const { return log_; }
  void install(const partition_log& saved) {
    log_ = saved;
    committed_ = log_.size();
  }
  void close() { link_->owner = nullptr; }

  std::optional<host> owner;
  unsigned node = 0;
  bool writable = true;
  bool lagging = false;

private:
  using effect_queue = effect_turns<outgoing_ptr>;
  static constexpr std::size_t effect_threads = 4;

  // From the whole log, or from the store and the rest of the log.
  void load() {
    auto first = world_.random.below(2) * applied_;
    if (first > 0) {
      write_list base{true};
      for (auto in : resident_tables)
        stored_.source->scan(in, {}, {}, [&](auto key, auto value) {
          base.put_record(in, key, value);
          return true;
        });
      base.put_record(table::base, {},
                      joined_fields(log_[first - 1].first.value, first));
      owner->data().apply(base.take());
    }
    for (; first < log_.size(); ++first)
      owner->data().apply(log_[first].second);
  }

  // Work and its report come at any later time, and in any order.
  void run_object_work() {
    for (auto& [work, done] : std::exchange(object_work_, {})) {
      auto proceeds = [&] {
        return !world_.holds_object_work && world_.random.below(3) > 0;
      };
      if (work && proceeds())
        std::exchange(work, nullptr)();
      if (work || !proceeds())
        object_work_.push_back({std::move(work), std::move(done)});
      else if (done)
        done();
    }
  }
  void run_aside(std::size_t, std::function<void()> work,
                 std::function<void()> done) override {
    object_work_.push_back({std::move(work), std::move(done)});
  }
  std::unique_ptr<record_source> open_records() override {
    return stored_.records.open(stored_.key);
  }
  bool is_blocked() override { return false; }

  void run_effects() {
    while (effects_.can_start())
      running_.push_back(effects_.start());
    std::erase_if(running_, [&](auto& one) {
      auto& entry = *one.task;
      auto fate = world_.service(entry);
      if (fate == effect_fate::hangs)
        return false;
      if (entry.awaited)
        end_request(entry, fate);
      else if (fate == effect_fate::fails)
        owner->effect_returned(entry.number, "injected");
      else if (is_mirror_type(entry.type))
        owner->effect_finished(entry.number, {},
                               world_.mirror_result(entry.payload));
      else
        for (int i = 0; i < 2; ++i) // at least once
          owner->effect_finished(
              entry.number, entry.payload.empty() ? "cheap" : name_of<Result>(),
              entry.payload);
      effects_.finished(one);
      return true;
    });
  }

  // The result differs each time.
  void end_request(const outgoing& entry, effect_fate fate) {
    Result result;
    result.set_id(world_.random.below(1000));
    auto bytes = result.SerializeAsString();
    owner->jobs().request_ended(
        entry.number, fate == effect_fate::fails
                          ? outcome{errc::handler_failed, {}, "injected"}
                          : outcome{errc::none, name_of<Result>(), bytes});
  }

  struct link : message_source {
    explicit link(host& of) : owner(&of), name(of.source()) {}
    std::string_view id() const override { return name; }
    bool is_open() const override { return owner != nullptr; }
    void acknowledged(sequence number) override {
      if (owner)
        owner->sender().withdraw(number);
    }
    void reported(const outgoing& entry, pressure found) override {
      if (owner)
        owner->limiter().reported(entry, std::move(found));
    }
    host* owner;
    std::string name;
  };

  std::optional<troupe::partition_id> locate(target_kind kind, std::string_view,
                                             std::string_view key) override {
    return kind == target_kind::effect ? 0 : growth().layout.partition_for(key);
  }
  receiver_state state_of(std::string_view, troupe::partition_id p) override {
    auto found = world_.states.find(p);
    return found == world_.states.end() ? receiver_state::running
                                        : found->second;
  }
  const entity_type* find_type(std::string_view) override {
    return world_.type_;
  }
  write_access writability() override {
    if (!writable)
      return write_access::failed;
    return lagging ? write_access::lagging : write_access::open;
  }
  partition_format newest_format() override {
    return std::max(world_.options_.format, world_.node_maps_[node].format);
  }
  std::uint32_t executable() override { return world_.executable; }
  std::chrono::nanoseconds read_clock() override {
    return world_.now_.steady + world_.stalled_ + handler_time - step_began_;
  }
  bool is_out_of_time() override {
    return handler_time - step_began_ >= 5ms
           || world_.random.below(world_.hurry) == 0;
  }
  void handler_failed(std::string_view, std::string_view,
                      std::string_view error) override {
    if (world_.options_.has_objects
        && (error.contains("cannot load") || error.contains("not a valid")))
      FAIL("an object is stale or damaged: " << error);
  }

  world& world_;
  unsigned number_;
  troupe::epoch epoch_;
  partition_log log_;
  troupe::test::stored_partition stored_;
  std::size_t applied_ = 0;
  std::size_t committed_ = 0;
  std::deque<std::pair<std::size_t, std::function<void()>>> held_;
  std::chrono::nanoseconds step_began_{};
  effect_queue effects_{effect_threads};
  std::vector<effect_queue::turn> running_;
  std::vector<std::array<std::function<void()>, 2>> object_work_;
  std::map<std::uint64_t, completion> polls_;
  std::uint64_t last_ticket_ = 0;
  std::shared_ptr<link> link_;
};

world::world(std::uint64_t seed, world_options options)
    : random(seed),
      now_{troupe::wall_time{400'000h}, 1h},
      options_(options),
      dispatchers_(nodes) {
  for (auto& one : node_maps_)
    one.growth = growth();
  for (unsigned node = 0; node < nodes; ++node)
    restart_node(node);
  for (unsigned p = 0; p < initial_partitions; ++p)
    replicas_.push_back(std::make_unique<replica>(*this, p));
  deploy(typed_api<recorder>::type());
}

world::~world() = default;

errc world::start(troupe::entities::call&& request) {
  auto why = dispatchers_[calling_node]->add_call(now_, request);
  if (why)
    request.done({why.code, {}, why.detail});
  return why.code;
}

void world::start_and_wait(troupe::entities::call&& request) {
  bool finished = false;
  request.done = [&, done = request.done](auto& result) {
    done(result);
    finished = true;
  };
  start(std::move(request));
  while (!finished)
    run_for(1ms);
}

void world::send_batches() {
  for (auto& from : dispatchers_)
    for (auto& batch : from->take_batches(now_))
      network_.push_back({[this, from, batch] { receive(from, batch); },
                          [this, from, id = batch.id](errc code) {
                            from->failed(now_, id, code, "injected");
                          },
                          true});
}

void world::receive(const std::shared_ptr<dispatcher>& from,
                    const dispatcher::batch& batch) {
  auto& to = *replicas_[batch.partition];
  std::string reply;
  troupe::failure refused;
  to.step([&] {
    refused =
        batch.kind == request_kind::impatient_batch && options_.reads_slowly
            ? to.owner->run_cached(batch.bytes, reply)
            : to.owner->run_batch(batch.bytes, reply);
  });
  if (refused) {
    REQUIRE((refused.detail == is_being_split.bytes
             || refused.detail == is_catching_up));
    return from->failed(now_, batch.id, refused.code, refused.detail);
  }
  to.when_committed([this, from, reply, id = batch.id] {
    network_.push_back(
        {[=, this] {
           complete(from->answered(now_, id, reply));
           read_ahead(from);
         },
         [=, this](errc code) { from->failed(now_, id, code, "injected"); },
         false});
  });
}

void world::read_ahead(const std::shared_ptr<dispatcher>& from) {
  for (auto& one : from->take_reads()) {
    completion done = [from, one](const outcome& result) {
      from->read_ended(one, result.code == errc::none);
    };
    if (hung_reads.contains(one.key))
      timeouts_.emplace_back(now_.steady + 10s, done);
    else
      request(one.partition, request_kind::read_ahead, one.bytes, done);
  }
}

void world::request(troupe::partition_id partition, request_kind kind,
                    std::string bytes, completion done) {
  completion once =
      [left = std::make_shared<completion>(std::move(done))](auto& result) {
        if (auto first = std::exchange(*left, nullptr))
          first(result);
      };
  timeouts_.emplace_back(now_.steady + 10s, once);
  auto arrive = [=, this] {
    auto& to = *replicas_[partition];
    if (kind == request_kind::watch || kind == request_kind::results)
      return to.poll(kind, bytes, once);
    if (kind == request_kind::read_ahead)
      return send_reply(once, errc::none, {});
    std::string reply;
    troupe::failure refused;
    to.step([&] {
      refused = kind == request_kind::index ? to.owner->run_query(bytes, reply)
                                            : to.owner->run_batch(bytes, reply);
    });
    to.when_committed([=, this] { send_reply(once, refused.code, reply); });
  };
  network_.push_back({arrive, [once](errc code) { once({code}); }, true});
}

void world::send_reply(const completion& to, errc code, std::string bytes) {
  network_.push_back({[=] {
                        to({code, {}, bytes});
                      },
                      [to](errc lost) { to({lost}); }, false});
}

auto world::take_any() -> std::optional<packet> {
  if (network_.empty())
    return std::nullopt;
  std::swap(network_[random.below(network_.size())], network_.back());
  auto taken = std::move(network_.back());
  network_.pop_back();
  return taken;
}

void world::deliver_any() {
  if (auto next = take_any())
    next->arrive();
}

void world::lose_any() {
  take_any();
}

void world::delay_any() {
  if (auto next = take_any()) {
    next->fail(errc::outcome_unknown);
    delayed_.push_back(std::move(*next));
  }
}

void world::deliver_late() {
  for (auto& next : std::exchange(delayed_, {}))
    next.arrive();
}

void world::refuse_any() {
  if (auto next = take_any())
    next->fail(next->is_request ? errc::overloaded : errc::outcome_unknown);
}

void world::commit_one(unsigned partition) {
  replicas_[partition]->commit(1);
}

void world::pass_time(std::chrono::milliseconds span) {
  now_.wall += span;
  now_.steady += span;
  for (auto& one : dispatchers_)
    complete(one->tick(now_));
  for (; !timeouts_.empty() && timeouts_.front().first <= now_.steady;
       timeouts_.pop_front())
    timeouts_.front().second({errc::outcome_unknown});
  for (auto& one : replicas_)
    one->wake();
}

void world::stall(std::chrono::milliseconds span) {
  now_.wall += span;
  stalled_ += span;
}

void world::run_for(std::chrono::milliseconds span) {
  for (unsigned node = 0; node < nodes; ++node)
    apply_map(node);
  pass_time(span);
  do {
    while (!network_.empty())
      deliver_any();
    for (auto& one : replicas_)
      one->commit(1'000'000);
    send_batches();
  } while (!network_.empty());
}

void world::run_round(std::chrono::milliseconds span) {
  for (unsigned node = 0; node < nodes; ++node)
    apply_map(node);
  pass_time(span);
  send_batches();
  for (auto& next : std::exchange(network_, {}))
    next.arrive();
  for (auto& one : replicas_)
    one->commit(1'000'000);
}

void world::begin_split() {
  if (growth().is_splitting())
    return;
  map_.push_back(
      {growth().layout, partitions() + 1, troupe::split_phase::copying});
  replicas_.push_back(std::make_unique<replica>(*this, growth().child()));
  replicas_.back()->restart();
}

// As `shard_map` applies a Split.
void world::advance_split(const troupe::region_growth& seen,
                          troupe::epoch parent) {
  if (seen != growth() || replicas_[seen.parent()]->epoch() != parent)
    return;
  auto next = seen;
  if (seen.phase == troupe::split_phase::copying) {
    next.phase = troupe::split_phase::switching;
    ++next.layout.count;
  } else {
    next = {seen.layout, seen.target};
  }
  map_.push_back(next);
}

void world::apply_map(unsigned node) {
  auto& known = node_maps_[node];
  known.applied = std::min(known.applied + 1, map_.size() - 1);
  known.growth = map_[known.applied];
}

void world::lose_copy() {
  if (growth().phase != troupe::split_phase::copying)
    return;
  auto next = growth();
  ++next.attempt;
  map_.push_back(next);
  lose_data(next.child());
}

void world::lose_data(unsigned partition) {
  replicas_[partition]->close();
  replicas_[partition] = std::make_unique<replica>(*this, partition);
  restart(partition);
}

void world::rewind(unsigned partition, const partition_log& earlier) {
  replicas_[partition]->close();
  replicas_[partition] = std::make_unique<replica>(*this, partition);
  replicas_[partition]->install(earlier);
  restart(partition);
}

unsigned world::node_of(unsigned partition) const {
  return replicas_[partition]->node;
}

void world::abort_copy() {
  if (auto next = growth(); next.phase == troupe::split_phase::copying) {
    ++next.attempt;
    map_.push_back(next);
  }
}

void world::post(std::function<void()> arrive) {
  network_.push_back({std::move(arrive), [](errc) {}, true});
}

troupe::backup::ownerships world::owned_by(unsigned node) const {
  troupe::backup::ownerships owned;
  for (unsigned p = 0; p < replicas_.size(); ++p)
    if (replicas_[p]->node == node)
      owned[{region, p}] = replicas_[p]->epoch();
  return owned;
}

auto world::log_of(unsigned partition) const -> const partition_log& {
  return replicas_[partition]->log();
}

void world::restore(troupe::region_growth saved,
                    const std::vector<partition_log>& logs) {
  starts_ += 1'000'000; // above the epochs in the logs
  map_.push_back(saved);
  replicas_.clear();
  for (auto& log : logs) {
    replicas_.push_back(std::make_unique<replica>(*this, replicas_.size()));
    replicas_.back()->install(log);
    replicas_.back()->restart();
  }
}

void world::check_single_owners() const {
  for (unsigned i = 0; growth().is_splitting() && i < ledger::keys; ++i)
    if (auto key = ledger::key_of(i);
        std::ranges::count_if(
            replicas_,
            [&](auto& one) { return one->owner->splits().owns(key); })
        > 1)
      FAIL(key << " has two owners [INV-SPLIT-1]");
}

void world::restart(unsigned partition) {
  replicas_[partition]->restart();
}

void world::restart_node(unsigned node) {
  if (dispatchers_[node])
    complete(dispatchers_[node]->stop());
  dispatchers_[node] = std::make_shared<dispatcher>(
      std::to_string(++starts_), node_maps_[node], options_.batch_bytes);
  for (auto& one : replicas_)
    if (one->node == node)
      one->restart();
}

void world::set_writable(unsigned partition, bool writable) {
  replicas_[partition]->writable = writable;
  set_lagging(partition, false);
}

void world::set_lagging(unsigned partition, bool lagging) {
  replicas_[partition]->lagging = lagging;
}

void world::deploy(const entity_type& type) {
  type_ = options_.has_objects ? &troupe::test::with_objects(type) : &type;
  for (auto& one : replicas_)
    one->restart();
}

bool world::is_quiet() const {
  return !growth().is_splitting()
         && std::all_of(replicas_.begin(), replicas_.end(), [](auto& one) {
              auto& data = one->owner->data();
              return one->owner->splits().is_settled() && one->owner->is_idle()
                     && data.queues().empty() && !data.is_upgrading()
                     && data.timers().schedule.count == 0;
            });
}

host& world::host_of(const std::string& key) {
  return *replicas_[growth().layout.partition_for(key)]->owner;
}

void world::check_object_records() {
  for (auto& one : replicas_) {
    auto& data = one->owner->data();
    std::uint64_t named = 0, stored = 0;
    data.states().scan({}, {}, [&](auto, auto state) {
      auto head = object_head::from(state);
      named += head.bytes() - head.snapshot.size();
      return true;
    });
    data.paged(table::objects).scan({}, {}, [&](auto, auto value) {
      stored += value.size();
      return true;
    });
    REQUIRE(stored == named);
    REQUIRE(data.paged(table::chores).check_if_empty());
  }
}

Record world::record_of(const std::string& key) {
  REQUIRE(
      audit(host_of(key).data().snapshot(), growth().layout.partition_for(key))
          .empty());
  // These calls have no node that would await a deferred result.
  while (type_->make_object && host_of(key).must_wait(key))
    run_for(1ms);
  auto evicted = std::exchange(evicts_objects, false);
  auto record = call<recorder>(key, Read{}).get().value();
  evicts_objects = evicted;
  return record;
}

} // namespace probe
