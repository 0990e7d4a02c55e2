#include <troupe/runtime/testing/process.hpp>

#include <algorithm>

#include <caf/make_actor.hpp>
#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/runtime/node/telemetry/handler_failures.hpp>

namespace troupe::testing {

namespace {

/// Whoever sends plain messages on behalf of a test. Why one was not taken is
/// in the dead letters.
class plain_sender final : public caf::monitorable_actor {
public:
  using caf::abstract_actor::enqueue;
  explicit plain_sender(caf::actor_config& cfg) : monitorable_actor(cfg) {}
  void enqueue(caf::mailbox_element_ptr what,
               caf::execution_unit* ctx) override {
    handle_system_message(*what, ctx, false);
  }
  const char* name() const override { return "troupe.testing.sender"; }
};

template <class To>
To as_bytes(const std::string& from) {
  To out{};
  std::copy_n(from.begin(), std::min(from.size(), out.size()), out.begin());
  return out;
}

} // namespace

process::process(config what, timeline& time, memory_network& net,
                 memory_disk& disk, process_listener& listener)
    : index_(what.index),
      what_(std::move(what)),
      time_(time),
      disk_(disk),
      listener_(listener),
      links_(&net.open(*this)) {
  virtual_scheduler::use_in(caf_config_);
  caf_config_.set("logger.verbosity", caf::atom("quiet"));
  add_error_category(caf_config_);
  if (what_.configure_caf)
    what_.configure_caf(caf_config_);
  disk_.attend([this](auto done) { return later(std::move(done)); });
  system_ = std::make_unique<caf::actor_system>(caf_config_);
  set_time(time_.now());
  member_.emplace(*system_, *this);
  if (what_.checks_local_messages)
    plane().travel().checks_all = true;
  caf::actor_config cfg;
  sender_ = caf::make_actor<plain_sender, caf::actor>(
      system_->next_actor_id(), system_->node(), system_.get(), cfg);
}

process::~process() {
  end(false);
  subscribers_.end();
  sender_ = nullptr;
  // An actor that outlives its end (detached, blocking) is not waited for.
  system_->await_actors_before_shutdown(system_->registry().running() == 0);
  plane().lifetime()->close();
  system_.reset();
  member_.reset();
}

void process::start(const std::map<std::string, hosted_region>& regions,
                    node_recovered recovered) {
  plane().on_handled = [this](auto& actor) {
    listener_.handled(index_, actor);
  };
  for (auto& [name, region] : regions) // there before the first message
    plane().region(name, region.settings.partitions);
  link::identity self;
  self.cluster = as_bytes<link::bytes16>(what_.cluster);
  self.uuid = as_bytes<link::bytes16>(what_.uuid);
  std::vector<link::peer_address> first;
  for (auto id : what_.first_peers)
    first.push_back({id, {}, {}});
  auto config = what_.node;
  config.time_ms = wall_ms();
  config.last_time_ms = disk_.last_time_ms;
  core_ = &member_->start(
      {*this,
       *this,
       *links_,
       {[this] { return time_.now(); }, [this] { return wall_ms(); }},
       false,
       what_.saves_at_once},
      std::move(config), std::move(recovered), self, first);
  for (auto& [name, region] : regions)
    host(region);
}

void process::end(bool in_order) {
  if (std::exchange(ended_, true))
    return;
  if (in_order)
    links_->say_goodbye();
  else
    links_->abandon();
  backlog_.clear();
  core_ = nullptr;
  auto coordinator = member_->end();
  auto& scheduler = virtual_scheduler::of(*system_);
  scheduler.end_actors();
  if (coordinator) // what waits for events would keep its sender for ever
    caf::actor_cast<coordinator_actor*>(coordinator)->shut_down();
  coordinator = nullptr;
  plane().stop();
  plane().end();
  scheduler.end_actors(); // those that have awaited an answer of a router
}

void process::resume() {
  paused_ = false;
  set_time(time_.now());
  while (!backlog_.empty() && !paused_ && !ended_) {
    auto f = std::move(backlog_.front());
    backlog_.pop_front();
    f();
  }
}

// -- running ------------------------------------------------------------------

std::size_t process::ready() const {
  return ended_ || paused_ ? 0 : virtual_scheduler::of(*system_).ready();
}

caf::actor_id process::run_one(std::size_t which) {
  return virtual_scheduler::of(*system_).run_one(which);
}

std::optional<boot_time> process::next_timeout() {
  if (ended_ || paused_)
    return std::nullopt;
  return virtual_scheduler::of(*system_).next_timeout();
}

void process::set_time(boot_time now) {
  if (!ended_ && !paused_)
    virtual_scheduler::of(*system_).set_time(now);
}

// -- the coordinator ----------------------------------------------------------

// What comes from outside waits while the process is paused, and is nobody's
// once it has ended.
std::function<void()> process::later(std::function<void()> f) {
  return [this, f = std::move(f)]() mutable {
    if (ended_)
      return;
    if (paused_)
      backlog_.push_back(std::move(f));
    else
      f();
  };
}

void process::plane_wakes() {
  member_->tell(coordinator_wake{});
}

void process::handler_failed(handler_failure what) {
  if (!what.ends)
    happened(to_event(std::move(what), wall_ms()));
}

void process::callback_failed(const std::string& why) {
  handler_failed({{}, 0, {}, "the callback of an ask", why});
}

void process::lost_message(dead_letter letter) {
  if (ended_)
    return;
  listener_.lost_message(index_, letter);
  happened(to_event(std::move(letter), wall_ms()));
}

// -- the disk -----------------------------------------------------------------

void process::perform(const persist& what) {
  auto id = what.batch.id;
  disk_.write(what.batch, [this, id] {
    member_->tell(disk_done{disk_done::kind::persisted, id, {}, {}});
  });
}

void process::perform(const save_snapshot& what) {
  auto index = what.meta.index.value;
  disk_.save(what.meta, what.bytes, [this, index] {
    member_->tell(disk_done{disk_done::kind::snapshot_saved, index, {}, {}});
  });
}

void process::perform(const store_snapshot& what) {
  auto index = what.meta.index.value;
  disk_.store(what.meta, what.bytes, [this, index] {
    member_->tell(disk_done{disk_done::kind::snapshot_stored, index, {}, {}});
  });
}

void process::perform(const keep_on_disk& what, const std::string& region) {
  if (disk_.reaches(what.key, what.epoch))
    return member_->tell(
        disk_done{disk_done::kind::state_kept, 0, what.key, what.epoch});
  disk_.keep(
      {region, what.key.partition}, what.epoch, what.state,
      [this, key = what.key, at = what.epoch] {
        member_->tell(disk_done{disk_done::kind::state_kept, 0, key, at});
      });
}

void process::perform(const drop_from_disk& what, const std::string& region) {
  disk_.drop({region, what.key.partition});
}

void process::perform(const read_from_disk& what, const std::string& region) {
  state_on_disk found;
  if (disk_.reaches(what.key, what.epoch))
    found = what.starts_here ? disk_.reference(what.key) : disk_.load(what.key);
  else
    found.state = disk_.find({region, what.key.partition}, what.epoch);
  member_->tell(disk_done{disk_done::kind::state_read, 0, what.key, what.epoch,
                          std::move(found)});
}

bool process::has_state(partition_key key, const std::string& region,
                        epoch at) const {
  return disk_.reaches(key, at)
         || disk_.find({region, key.partition}, at).has_value();
}

// -- the map ------------------------------------------------------------------

void process::had_happened(const proto::Event& event) {
  if (!ended_)
    listener_.happened(index_, event);
}

void process::happened(const proto::Event& event) {
  if (ended_)
    return;
  listener_.happened(index_, event);
  subscribers_.send(event);
}

void process::stop_process(const failure& why) {
  if (!ended_)
    listener_.broken(index_, why);
}

void process::goes_on_leaving(const departing& what) {
  member_->set_departure_state(what);
}

// -- the links ----------------------------------------------------------------

void process::on_frame(node_id peer, link::lane, std::uint8_t kind,
                       std::string_view payload) {
  later([this, peer, kind, bytes = std::string{payload}] {
    member_->on_frame(peer, kind, bytes);
  })();
}

void process::on_connected(const link::identity& peer) {
  later([this, peer] { member_->on_connected(peer); })();
}

void process::on_disconnected(node_id peer, link::close_reason) {
  later([this, peer] { member_->on_disconnected(peer); })();
}

void process::on_session_ended(const link::session_end& end) {
  later([this, end] { member_->on_session_ended(end); })();
}

std::optional<link::refusal> process::on_hello(const link::hello& from) {
  return refuse_stranger(
      from.from, core_ ? core_->map().node(from.from.node) : nullptr, from.up);
}

} // namespace troupe::testing
