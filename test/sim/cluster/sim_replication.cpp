#include "sim_replication.hpp"

#include <sstream>

#include "sim_node_impl.hpp"

namespace troupe::sim {

static auto snapshot_of(durable_history::state state) {
  return std::make_shared<const std::string>('s' + std::to_string(state));
}

sim_replication::sim_replication(sim_node& node)
    : supervisor(node.core(), *this,
                 {[this](partition_key key, epoch at) {
                    if (auto* found = find(key, at)) {
                      found->gate.confirm_owner();
                      release(key);
                    }
                  },
                  [this](partition_key key, epoch at, const std::string&) {
                    abort_start(key, at);
                  }}),
      node_(node),
      core_({node.id(), node.core().config().started}, node.disk().events()) {
}

// -- the disk and the network -------------------------------------------------

bool sim_replication::perform() {
  auto now = node_.now();
  bool is_free = !core_.is_writing();
  auto due = is_free && core_.has_write() ? syncs_.due(now) : now;
  auto out = core_.take_output(now, is_free, due <= now);
  if (due > now) // `guarded` performs again
    node_.world_.time().after(due - now, node_.guarded([] {}));
  if (out.write) {
    syncs_.write_began();
    node_.disk().append(std::move(*out.write),
                        node_.guarded([this] { write_done(); }));
  }
  for (auto& one : out.requests) {
    auto header = replication::append_header(one.sequence);
    send(one.to, frame_kind::rows,
         std::string{header.data(), header.size()} + one.records);
  }
  for (auto& one : out.acknowledgements)
    send(one.to, frame_kind::kept, encode(one.report));
  for (auto& read : out.reads)
    node_.world_.time().after(
        node_.world_.luck().between(boot_time{0}, node_.disk().slowness()),
        node_.guarded([this, read] {
          core_.read_done(read,
                          std::vector{node_.disk().events().read_missing(
                              read.key, read.epoch_ends, read.last_index)});
        }));
  for (auto [key, index] : out.commits)
    if (auto found = owners_.find(key); found != owners_.end()) {
      if (found->second.gate.commit(index))
        node_.has_started(key);
      release(key);
      node_.poke(key);
    }
  return !out.commits.empty();
}

void sim_replication::write_done() {
  for (auto count = core_.write_done(node_.now()).barriers; count > 0;
       --count) {
    barriers_.front()();
    barriers_.pop_front();
  }
  syncs_.disk_is_free(core_.has_write());
}

void sim_replication::after_sync(std::function<void()> task) {
  core_.add_barrier();
  barriers_.push_back(std::move(task));
}

void sim_replication::send(node_id to, frame_kind kind, std::string bytes) {
  auto& net = node_.world_.net();
  if (sessions_.contains(to) && net.in_session(node_.process(), sessions_[to]))
    net.send_data(node_.process(), to, node_frame{kind, std::move(bytes)});
}

void sim_replication::connected(process_id peer) {
  if (!sessions_.insert_or_assign(peer.node, peer).second)
    core_.session_ended(node_.now(), peer.node);
  core_.connected(peer.node);
}

void sim_replication::session_ended(process_id peer) {
  if (std::erase_if(sessions_, [&](auto& x) { return x.second == peer; }) > 0)
    core_.session_ended(node_.now(), peer.node);
}

void sim_replication::receive(process_id from, frame_kind kind,
                              std::string_view bytes) {
  if (kind == frame_kind::kept)
    return core_.receive(node_.now(), from.node,
                         *replication::decode_report(bytes));
  syncs_.add_entries_of(from.node);
  auto number = replication::take_append_header(bytes).value();
  core_.receive(node_.now(), from.node, number, bytes);
}

const replication::log_view& sim_replication::log() const {
  return node_.disk().events();
}

std::uint64_t sim_replication::bytes(partition_key key) const {
  return node_.disk().events().content(key).size();
}

state_on_disk sim_replication::load(partition_key key) const {
  auto last = log().last(key);
  return {partition_state{true, std::make_shared<const std::string>(
                                    std::to_string(last.epoch.value) + ' '
                                    + std::to_string(last.index)
                                    + node_.disk().events().content(key))}};
}

// -- for the supervisor -------------------------------------------------------

void sim_replication::assign(partition_key key, const assignment& row,
                             replication::replica_counts disks) {
  core_.assign(node_.now(), key, row, disks);
}

void sim_replication::open(std::vector<partition_key> spare) {
  core_.open(node_.now(), spare);
}

void sim_replication::drop(std::vector<partition_key> keys) {
  for (auto key : keys)
    core_.drop(key);
}

void sim_replication::offer(node_id to, std::vector<partition_key> spare) {
  send(to, frame_kind::kept, replication::encode({.spare = std::move(spare)}));
}

std::vector<replication::finding>
sim_replication::tick(boot_time patience, replication::node_capacity room,
                      const std::function<bool(node_id)>& is_gone) {
  return core_.tick(node_.now(), patience, std::move(room), is_gone);
}

bool sim_replication::is_catching_up() const {
  return node_.now() < core_.catches_up_until();
}

// -- durable actors -----------------------------------------------------------

auto sim_replication::find(partition_key key, epoch at) -> owner* {
  auto found = owners_.find(key);
  return found != owners_.end() && found->second.epoch == at ? &found->second
                                                             : nullptr;
}

void sim_replication::check(partition_key key, const std::string& violation) {
  if (!violation.empty())
    node_.world_.reg().fail(to_text(key) + " on " + node_.name() + ' '
                            + violation);
}

void sim_replication::abort_start(partition_key key, epoch at) {
  node_.world_.time().after(boot_time{0}, node_.guarded([this, key, at] {
    if (auto* found = find(key, at); found && !found->gate.has_started())
      node_.die(key);
  }));
}

void sim_replication::start(partition_key key, epoch at,
                            const partition_state& stored) {
  auto& registry = node_.world_.reg();
  auto& actor = owners_[key] = {at};
  if (stored.present) {
    std::istringstream in{*stored.bytes};
    in >> actor.last.epoch.value >> actor.last.index;
    char kind = 0;
    for (durable_history::state next = 0; in >> kind >> next;
         actor.state = next)
      if (kind == 'e' && !registry.history.follows(next, actor.state))
        check(key, "has a log with a gap or a fork");
    if (log().last(key) != actor.last)
      core_.add_initial_snapshot(key, actor.last, snapshot_of(actor.state));
  }
  check(key, registry.history.started(key, actor.state, registry.is_strict()));
  append(key, {""});
  actor.gate.start_ends_at(actor.last.index);
}

// A message sometimes stands for several, so that batches have several entries.
void sim_replication::record(partition_key key) {
  auto& actor = owners_.at(key);
  std::vector<std::string> bodies;
  do {
    actor.state = node_.world_.reg().history.record(key, actor.state);
    bodies.push_back('e' + std::to_string(actor.state));
  } while (node_.world_.luck().one_in(4));
  append(key, bodies);
}

void sim_replication::append(partition_key key,
                             const std::vector<std::string>& bodies) {
  auto& actor = owners_.at(key);
  std::vector<std::string_view> views{bodies.begin(), bodies.end()};
  syncs_.add_entries_of(node_.id());
  if (core_.append({key, actor.epoch, actor.last, views})
      == replication::replicator::append_result::stale_start)
    abort_start(key, actor.epoch);
  actor.last = {actor.epoch, actor.last.index + bodies.size()};
  actor.outputs.push(actor.last.index, {actor.last, actor.state});
}

void sim_replication::release(partition_key key) {
  auto& actor = owners_.at(key);
  while (actor.outputs.has_due(actor.gate) && node_.now() < node_.lease_end()) {
    auto [entry, state] = actor.outputs.release(actor.gate);
    check(key, node_.world_.reg().history.released(key, state));
    if (node_.world_.luck().one_in(16))
      core_.add_snapshot(key, entry, snapshot_of(state));
  }
}

void sim_replication::release_all() {
  for (auto& one : owners_)
    release(one.first);
}

bool sim_replication::is_settled(partition_key key) const {
  return !owners_.contains(key) || owners_.at(key).outputs.empty();
}

} // namespace troupe::sim
