#include <test/unit/http/fake_backend.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/health/cluster_checks.hpp>

namespace troupe::http {

fake_backend::fake_backend() {
  for (std::uint64_t i = 1; i <= 3; ++i) {
    node_row row;
    row.id = node_id(i);
    row.name = "n" + std::to_string(i);
    row.incarnation = troupe::incarnation(1);
    row.address = "127.0.0.1:" + std::to_string(7100 + i);
    row.http = "127.0.0.1:" + std::to_string(8100 + i);
    row.roles = {"worker"};
    row.labels = {{"zone", i == 3 ? "west" : "east"}};
    row.state = node_state::up;
    row.member = member_kind::voter;
    nodes_.push_back(row);
  }
  node_row gone;
  gone.id = node_id(4);
  gone.name = "n4";
  gone.state = node_state::left;
  nodes_.push_back(gone);
  counter_.region = "counter";
  counter_.version = 42;
  counter_.hosts = {"n1", "n2", "n3"};
  counter_.settings = {4, "balanced", {}, {"worker"}, false};
  const char* owners[] = {"n1", "n2", "n3", "n1"};
  for (partition_id i = 0; i < 4; ++i)
    counter_.partitions.push_back(
        {i, owners[i], troupe::epoch(10 + i), partition_stage::running, ""});
}

template <class T>
bool fake_backend::failed(callback<T>& done) {
  std::optional<api_error> error;
  {
    std::lock_guard guard(mutex_);
    error = error_;
  }
  if (error)
    done(*error);
  return error.has_value();
}

node_status fake_backend::status() {
  if (on_status)
    on_status();
  std::lock_guard guard(mutex_);
  node_status x;
  x.cluster_id = "c0ffee";
  x.leader = "n2";
  x.term = 7;
  x.map_version = version_;
  x.map_level = level;
  x.map_level_newest = 2;
  x.node.id = node_id(1);
  x.node.name = "n1";
  x.node.incarnation = troupe::incarnation(1);
  x.node.address = "127.0.0.1:7101";
  x.node.http = "127.0.0.1:8101";
  x.node.role = "follower";
  x.node.state = node_state::up;
  x.voters = {"n1", "n2", "n3"};
  x.quorum = true;
  x.lease_ms = 950;
  x.node.uptime_s = 12.5;
  x.version = "0.1.0";
  x.messages.accepted = 12;
  x.messages.settled = 9;
  x.messages.unknown = 1;
  x.messages.under_way = 2;
  x.messages.answered = 4;
  x.messages.dropped = {{"expired", 2}, {"overloaded", 1}};
  if (!sound)
    x.degraded = {{"counter", "warning", 10.5}};
  return x;
}

std::uint32_t fake_backend::owned(const std::string& node) {
  return static_cast<std::uint32_t>(
      std::count_if(counter_.partitions.begin(), counter_.partitions.end(),
                    [&](auto& p) { return p.owner == node; }));
}

std::vector<node_row> fake_backend::nodes() {
  std::lock_guard guard(mutex_);
  progress();
  for (auto& n : nodes_) {
    n.partitions = {{"counter", owned(n.name)}};
    // Once, others still copy what it keeps.
    if (n.state == node_state::draining && owned(n.name) == 0
        && !std::exchange(copying_, false))
      n.state = node_state::drained;
  }
  auto out = nodes_;
  if (late_readings_ > 0) {
    --late_readings_;
    for (auto& n : out)
      if (n.name == late_node_)
        n.state = late_state_;
  }
  return out;
}

std::vector<region_row> fake_backend::regions() {
  std::lock_guard guard(mutex_);
  region_row counter{"counter", counter_.settings};
  counter.running = 4;
  region_row proxied{"proxied", {0, "pinned", {}, {}, true}};
  if (fed)
    return {counter, {"counter.feed.ORDERS", {1, "balanced", {}}}, proxied};
  return {counter, proxied};
}

std::optional<region_view> fake_backend::region(std::string_view name) {
  std::lock_guard guard(mutex_);
  progress();
  if (name == "counter")
    return counter_;
  if (name == "proxied")
    return region_view{"proxied", 7, {0, "pinned", {}, {}, true}, {}, {}};
  return std::nullopt;
}

std::vector<std::string> fake_backend::region_names() {
  std::vector<std::string> names;
  for (auto& row : regions())
    names.push_back(row.region);
  return names;
}

std::optional<partition_row> fake_backend::partition(std::string_view region,
                                                     std::uint64_t number) {
  auto view = this->region(region);
  if (!view || number >= view->partitions.size())
    return std::nullopt;
  return view->partitions[number];
}

std::optional<std::uint32_t>
fake_backend::partition_count(std::string_view region) {
  if (region == "counter")
    return 4;
  if (region == "proxied")
    return 0;
  if (fed && region == "counter.feed.ORDERS")
    return 1;
  return std::nullopt;
}

std::vector<setting_row> fake_backend::settings() {
  return {{"lease", "1000", "ms", "1000", "How long a node may run on.",
           "restart", "node.toml:14", "2000"},
          {"name", "n1", "", "", "The node's name."}};
}

void fake_backend::set_keepers(std::vector<std::string> nodes) {
  std::lock_guard guard(mutex_);
  counter_.partitions[0].replicas = std::move(nodes);
}

node_health fake_backend::health() {
  std::lock_guard guard(mutex_);
  return health_;
}

std::string fake_backend::metrics_text() {
  return metrics.text();
}

std::string fake_backend::owner_of_key(const target& to,
                                       partition_id& partition) {
  std::lock_guard guard(mutex_);
  if (auto key = std::get_if<std::string>(&to))
    partition = static_cast<partition_id>(key->size() % 4);
  else
    partition = std::get<partition_id>(to);
  return counter_.partitions[partition].owner;
}

void fake_backend::ping(send_request request, callback<ping_reply> done) {
  if (failed(done))
    return;
  ping_reply x;
  x.node = owner_of_key(request.target, x.partition);
  x.epoch = troupe::epoch(10 + x.partition);
  x.path = {"n1"};
  if (x.node != "n1")
    x.path.push_back(x.node);
  x.hops = static_cast<std::uint32_t>(x.path.size());
  done(x);
}

void fake_backend::send(send_request request, callback<send_reply> done) {
  if (failed(done))
    return;
  if (on_send)
    return on_send(std::move(request), std::move(done));
  send_reply x;
  if (request.mode == send_mode::ask) {
    x.type = request.type;
    x.payload = request.payload;
    x.node = owner_of_key(request.target, x.partition);
    x.epoch = troupe::epoch(10 + x.partition);
    x.path = {"n1", x.node};
  }
  done(x);
}

std::vector<problem> fake_backend::problems() {
  auto all = health::check_quorum(*this);
  std::ranges::move(health::check_cluster(*this), std::back_inserter(all));
  if (own_problems)
    std::ranges::move(own_problems(), std::back_inserter(all));
  health::sort_by_severity(all);
  return all;
}

static void add_load(proto::LoadSummary& to) {
  auto& node = *to.add_nodes();
  node.set_node_name("n1");
  node.set_calls(120);
  node.set_busy(0.5);
  node.set_bytes(4096);
  auto& partition = *to.add_partitions() = node;
  partition.set_region_name("counter");
  partition.set_partition(3);
  (*to.add_keys() = partition).set_key("user-7");
}

void fake_backend::submit(const caller& by, proto::CommandRequest request,
                          callback<proto::CommandReply> done) {
  asked_by = by.name();
  if (failed(done))
    return;
  auto& command = request.map();
  if (auto version = command.configure_region().expected_version();
      version != 0 && version != 42)
    return done(api_error{api_errc::refused,
                          "region 'counter' is at version 42",
                          "read it again"});
  proto::CommandReply reply;
  reply.set_index(1);
  if (std::lock_guard guard(mutex_); request.has_plan()) {
    auto& move = *reply.add_moves();
    move.set_region("counter");
    move.set_partition(3);
    move.set_from(request.plan().apply() ? counter_.partitions[3].owner : "n1");
    move.set_to("n2");
    if (request.plan().apply())
      start_move({"counter", 3, move.from(), "n2"});
    else
      reply.set_waiting_for(waiting_for);
  } else if (request.has_load()) {
    add_load(*reply.mutable_load());
  } else if (command.has_configure_region()) {
    changed = command.configure_region();
    reply.set_index(101);
  } else if (command.has_delete_region()) {
    deleted = command.delete_region();
  } else if (command.has_raise_level()) {
    level = 2;
    reply.set_index(++version_);
  }
  done(reply);
}

void fake_backend::move(const caller& by, proto::MoveRequest request, bool,
                        callback<move_view> done) {
  asked_by = by.name();
  if (failed(done))
    return;
  std::unique_lock lock(mutex_);
  auto known = std::any_of(nodes_.begin(), nodes_.end(),
                           [&](auto& n) { return n.name == request.to(); });
  auto& p = counter_.partitions[request.partition()];
  move_view move{request.region(), request.partition(), p.owner, request.to()};
  move.started = {p.epoch};
  bool same = p.owner == request.to();
  if (known && !same)
    start_move(move);
  lock.unlock();
  if (!known)
    return done(api_error{api_errc::unknown_node,
                          "there is no node '" + request.to() + "'"});
  if (same)
    return done(api_error{api_errc::refused,
                          request.to() + " owns the partition already"});
  done(move);
}

void fake_backend::try_region(proto::ConfigureRegion change,
                              callback<region_reply> done) {
  if (failed(done))
    return;
  std::string overrun{to_string(overrun_policy(change.overrun()))};
  done(region_reply{change.region(),
                    true,
                    "overrun wait to " + overrun,
                    100,
                    {{"", {{"counter", 3, "n1", "n2"}}}}});
}

void fake_backend::command_node(const caller& by, std::string node,
                                node_command command,
                                callback<node_command_accepted> done) {
  asked_by = by.name();
  if (command == node_command::drain)
    return set_state(node, node_state::draining, std::move(done), true);
  if (command == node_command::undrain)
    return set_state(node, node_state::up, std::move(done), false);
  if (command == node_command::restart)
    return set_state(node, node_state::restarting, std::move(done), false);
  std::unique_lock lock(mutex_);
  for (auto& n : nodes_)
    if (n.name == node)
      n.member = member_kind::none;
  lock.unlock();
  set_state(node, node_state::left, std::move(done), false);
}

void fake_backend::start_move(const move_view& move) {
  if (delay_ == 0)
    return assign(move);
  auto& p = counter_.partitions[move.partition];
  p.stage = partition_stage::pausing;
  p.next = move.to;
  moves_.push_back({move, delay_});
}

void fake_backend::progress() {
  for (auto& m : moves_)
    if (--m.readings == 0)
      assign(m.move);
  std::erase_if(moves_, [](auto& m) { return m.readings == 0; });
}

void fake_backend::assign(const move_view& move) {
  auto& p = counter_.partitions[move.partition];
  auto replicas = std::move(p.replicas);
  p = {move.partition, move.to, troupe::epoch(++version_),
       partition_stage::running, ""};
  p.replicas = std::move(replicas);
}

void fake_backend::set_state(const std::string& node, node_state state,
                             callback<node_command_accepted> done, bool away) {
  if (failed(done))
    return;
  std::unique_lock lock(mutex_);
  auto i = std::find_if(nodes_.begin(), nodes_.end(),
                        [&](auto& n) { return n.name == node; });
  if (i == nodes_.end()) {
    lock.unlock();
    return done(
        api_error{api_errc::unknown_node, "there is no node '" + node + "'"});
  }
  copying_ = true;
  late_node_ = node;
  late_state_ = std::exchange(i->state, state);
  late_readings_ = state_delay_;
  auto left = owned(node);
  if (away)
    for (auto p : counter_.partitions)
      if (p.owner == node)
        start_move({"counter", p.partition, node, node == "n2" ? "n3" : "n2"});
  lock.unlock();
  done(node_command_accepted{node, state, left});
}

result<options_reloaded> fake_backend::reload(const std::string& node) {
  if (std::lock_guard guard(mutex_); error_)
    return *error_;
  if (node == "n1")
    return options_reloaded{node, {"log"}, {"lease"}};
  return api_error{api_errc::refused,
                   "this is n1, and " + node + " reads its own options"};
}

void fake_backend::judged(const judgement& what) {
  std::lock_guard guard(mutex_);
  judgements_.push_back(what);
}

std::vector<judgement> fake_backend::judgements() {
  std::lock_guard guard(mutex_);
  return std::exchange(judgements_, {});
}

event_page fake_backend::events(event_sequence sequence, std::uint64_t since,
                                std::size_t count_max) {
  return (sequence == event_sequence::local ? local_events : cluster_events)
      .after(since, count_max);
}

event_position fake_backend::last_event(event_sequence sequence) {
  if (sequence == event_sequence::local)
    return {{}, local_events.last()};
  std::lock_guard guard(mutex_);
  return {history_, cluster_events.last(), complete_until_};
}

void fake_backend::set_history(std::string name,
                               std::chrono::nanoseconds complete_until) {
  std::lock_guard guard(mutex_);
  history_ = std::move(name);
  complete_until_ = complete_until;
}

std::shared_ptr<void> fake_backend::on_events(event_sequence sequence,
                                              std::function<void()> wake) {
  return sequence == event_sequence::local
             ? local_events.on_change(std::move(wake))
             : cluster_events.on_change(std::move(wake));
}

void fake_backend::fail(std::optional<api_error> error) {
  std::lock_guard guard(mutex_);
  error_ = std::move(error);
}

void fake_backend::set_health(http::node_health x) {
  std::lock_guard guard(mutex_);
  health_ = std::move(x);
}

void fake_backend::delay_moves(int readings) {
  std::lock_guard guard(mutex_);
  delay_ = readings;
}

void fake_backend::crash(const std::string& node, const std::string& heir,
                         bool back) {
  std::lock_guard guard(mutex_);
  for (auto& n : nodes_)
    if (n.name == node) {
      n.state = back ? node_state::up : node_state::down;
      n.incarnation.value += back;
    }
  moves_.clear();
  for (auto p : counter_.partitions)
    if (p.owner == node)
      assign({"counter", p.partition, node, heir});
}

void fake_backend::delay_states(int readings) {
  std::lock_guard guard(mutex_);
  state_delay_ = readings;
}

} // namespace troupe::http
