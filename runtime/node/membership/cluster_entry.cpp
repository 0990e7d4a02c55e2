#include <troupe/runtime/node/membership/cluster_entry.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <troupe/cluster/bootstrap/codec.hpp>
#include <troupe/cluster/bootstrap/seed_names.hpp>
#include <troupe/runtime/health/cluster_checks.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

namespace {

// All nodes may have come back at other addresses than the map has. Each says
// its own, and who knows a leader has the others' from it, also those of nodes
// that this map lacks, or that have come back since they left it.
void hear_addresses(coordinator_actor& self,
                    const boot::member_introduction& from) {
  for (auto& m : from.members) {
    bool itself = m.uuid == from.uuid;
    if (!itself && !from.can_forward_joins)
      continue;
    auto& address = itself ? from.address : m.address;
    auto* known = self.core().map().node(m.node);
    std::string uuid{m.uuid.bytes.begin(), m.uuid.bytes.end()};
    if (known && known->uuid == uuid && known->liveness != liveness::left) {
      if (itself || address != known->address)
        self.listens(*known, address);
    } else if (from.can_forward_joins) {
      self.is_member(m.node, std::move(uuid), address);
    }
  }
  self.relink();
}

} // namespace

boot::introduction cluster_entry::introduction() const {
  return {{bytes_as<decltype(boot::uuid::bytes)>(node_.self.node_uuid)},
          node_.self.name,
          node_.address,
          1,
          1};
}

failure cluster_entry::enter() {
  auto& options = node_.options;
  auto& self = node_.self;
  boot::bootstrap_config config;
  config.own = introduction();
  config.own.clock_ms = since_2025_ms();
  config.own.map_level = map_level_newest;
  for (auto& entry : options.join)
    if (auto name = boot::name_in(entry))
      config.names.push_back(*name);
    else
      config.join.push_back(entry);
  config.expect = options.expect;
  config.roles = options.roles;
  config.labels = labels_of(options);
  config.weight = options.weight;
  boot::disk_state disk;
  if (self.node)
    disk.identity = boot::identity{
        {bytes_as<decltype(boot::cluster_id::bytes)>(self.cluster)}, self.node};
  if (!self.founding.empty())
    disk.founding_set = self.founding;
  auto warn_at = boot_now() + std::chrono::seconds{3};
  {
    std::lock_guard guard{mutex_};
    boot_.emplace(std::move(config), std::move(disk));
    effects_ = boot_->start(boot_now());
  }
  for (bool done = false;; happened(boot::tick{})) {
    boot::effects effects;
    {
      std::unique_lock guard{mutex_};
      // A request to stop may come from a signal handler, and wakes nobody.
      auto patience = std::clamp<boot_time>(
          std::min(boot_->wake_at(), warn_at) - boot_now(),
          std::chrono::milliseconds{1}, std::chrono::milliseconds{100});
      changed_.wait_for(guard, patience, [&] { return !effects_.empty(); });
      effects.swap(effects_);
    }
    if (auto why = perform(effects, done); why || done)
      return why;
    if (node_.stop_asked >= 0)
      return {errc::stopping, "stopped before it had found its cluster", ""};
    node_.meanwhile();
    if (boot_now() >= warn_at) {
      auto& [what, hint] = waits_for_; // changed by this thread alone
      logger().warn("{}: has no cluster yet: {}{}{}", self.name, what,
                    hint.empty() ? "" : "; ", hint);
      warn_at = boot_now() + std::chrono::minutes{1};
    }
  }
}

template <class Event>
void cluster_entry::happened(const Event& event) {
  std::lock_guard guard{mutex_};
  auto more = boot_->on(event, boot_now());
  std::move(more.begin(), more.end(), std::back_inserter(effects_));
  changed_.notify_all();
}

failure cluster_entry::perform(const boot::effects& effects, bool& done) {
  disk::identity_file file{node_.directory};
  auto& self = node_.self;
  for (auto& effect : effects) {
    if (auto* x = std::get_if<boot::introduce>(&effect)) {
      ask(x->to, x->name, x->request);
    } else if (auto* x = std::get_if<boot::ask_to_join>(&effect)) {
      ask(x->to, x->name, x->request);
    } else if (auto* x = std::get_if<boot::look_up>(&effect)) {
      look_up(x->name);
    } else if (auto* x = std::get_if<boot::persist_founding_set>(&effect)) {
      self.change([&](auto& id) { id.founding = x->bytes; });
      if (auto stored = file.store(self); !stored)
        return from_disk(stored.error());
      happened(boot::founding_set_persisted{});
    } else if (std::get_if<boot::resumed>(&effect)) {
      done = true;
    } else if (auto* x = std::get_if<boot::founded>(&effect)) {
      self.change([&](auto& id) {
        id.cluster = bytes_as<disk::uuid>(x->founding.cluster.bytes);
        id.node = x->own;
      });
      done = true;
    } else if (auto* x = std::get_if<boot::admitted>(&effect)) {
      self.change([&](auto& id) {
        id.cluster = bytes_as<disk::uuid>(x->cluster.bytes);
        id.node = x->node;
        // `start` below counts one up.
        id.self = incarnation{x->first_incarnation.value - 1};
      });
      admitted_ = *x;
      done = true;
    } else if (auto* x = std::get_if<boot::refused>(&effect)) {
      bool setting = x->refusal.code == boot::refusal_code::bad_config;
      return {setting ? errc::invalid_setting : errc::foreign_node,
              x->refusal.sentence, ""};
    } else if (auto* x = std::get_if<boot::progress>(&effect)) {
      logger().info("{}: {}", self.name, x->sentence);
      std::lock_guard guard{mutex_};
      waits_for_ = *x;
    }
  }
  if (!done)
    return {};
  if (auto stored = file.store(self); !stored)
    return from_disk(stored.error());
  auto counted = file.start();
  if (!counted)
    return from_disk(counted.error());
  self.change([&](auto& id) { id.self = counted->self; });
  std::lock_guard guard{mutex_};
  waits_for_ = {};
  is_new_ = admitted_.has_value();
  return {};
}

void cluster_entry::ask(const boot::address& to, const boot::address& name,
                        const std::string& request) {
  auto done = [this](const std::string& from,
                     link::transport::introduction_result result) {
    if (auto* bytes = std::get_if<std::string>(&result))
      return happened(boot::replied{from, std::move(*bytes)});
    auto& why = std::get<link::refusal>(result);
    // `on_refused` has told of it.
    bool told = why.code == link::refusal_code::malformed;
    happened(boot::failed{from, told ? "" : std::move(why.text)});
  };
  if (auto by = name.empty() ? found_by(to) : name; !by.empty())
    introduce(to, by, request, done);
  else
    ask_each(to, request, done);
}

// Who has answered is asked again at its address, for which its certificate
// need not be.
std::string cluster_entry::found_by(const std::string& address) {
  std::lock_guard guard{found_mutex_};
  auto found = found_.find(address);
  return found == found_.end() ? "" : found->second;
}

void cluster_entry::look_up(const boot::address& name) {
  node_.links.look_up(name, [=, this](const auto& found) {
    happened(
        boot::looked_up{name, {found.all.begin(), found.all.end()}, found.why});
  });
}

// Even without dns+ a name may stand for all nodes of a cluster, this one among
// them.
void cluster_entry::ask_each(const std::string& entry,
                             const std::string& request,
                             const introduced& done) {
  auto name = boot::name_in(entry);
  auto to = name.value_or(entry);
  node_.links.look_up(to, [=, this, turn = ++turn_](const auto& found) {
    if (!name && found.all.size() <= 1)
      return introduce(to, "", request, done);
    std::set<std::string> all{found.all.begin(), found.all.end()};
    for (auto& one : boot::some_of(all, boot::asked_by_name_max, turn)) {
      if (std::lock_guard guard{found_mutex_}; !name)
        found_[one] = to;
      introduce(one, to, request, done);
    }
  });
}

void cluster_entry::introduce(const std::string& to, const std::string& name,
                              const std::string& request,
                              const introduced& done) {
  node_.links.introduce_found(to, name, request, std::chrono::seconds{5},
                              [=](link::transport::introduction_result result) {
                                done(to, std::move(result));
                              });
}

boot::progress cluster_entry::waits_for() const {
  std::lock_guard guard{mutex_};
  return waits_for_;
}

// -- until it is up -----------------------------------------------------------

// A node that comes back is a member whatever its join list says. If that leads
// to its own cluster, that may be where the map does not look for it.
failure cluster_entry::ask_neighbours(boot_time waited) {
  {
    // Others of its cluster do not know a node that left long ago, and its id
    // may be another's. One of them may be behind for a moment, so it takes two
    // rounds.
    std::lock_guard guard{mutex_};
    bool unknown = std::exchange(unknown_, false);
    bool known = std::exchange(known_, false);
    unknown_rounds_ = known ? 0 : unknown_rounds_ + unknown;
  }
  if (unknown_rounds_ >= 2)
    return {
        errc::foreign_node,
        "this node left its cluster, and so many nodes have left since that "
        "the cluster has no record of it",
        "start with an empty data directory to join as a new node, and keep "
        "the old directory until troupectl health reports no problems"};
  ask_join_list([this](const std::string& from, const boot::reply& said) {
    on_neighbour(from, said);
  });
  if (waited >= std::chrono::seconds{30} && !std::exchange(warned_, true))
    warn_of_strangers();
  return {};
}

// Others dial it from wherever they are, unless it cannot be dialled. Nothing
// that is said here ends a node that has run.
void cluster_entry::seek_members(boot_time now) {
  if (now < next_search_)
    return;
  next_search_ = now + std::chrono::seconds{3};
  ask_join_list([this](const std::string&, const boot::reply& said) {
    auto* member = std::get_if<boot::member_introduction>(&said);
    if (member
        && bytes_as<disk::uuid>(member->cluster.bytes) == node_.self.cluster
        && bytes_as<disk::uuid>(member->uuid.bytes) != node_.self.node_uuid)
      node_.actors.post([member = *member](coordinator_actor& c) {
        hear_addresses(c, member);
      });
  });
}

void cluster_entry::ask_join_list(const answered& done) {
  boot::candidate question;
  question.who = introduction();
  auto request = boot::encode_request(question);
  for (auto& to : node_.options.join)
    if (to != node_.address)
      ask_each(to, request,
               [done](const std::string& from,
                      link::transport::introduction_result result) {
                 if (auto* bytes = std::get_if<std::string>(&result))
                   done(from, boot::decode_reply(*bytes));
               });
}

void cluster_entry::on_neighbour(const std::string& from,
                                 const boot::reply& said) {
  using boot::refusal_code;
  auto* no = std::get_if<boot::refusal>(&said);
  if (no && no->code == refusal_code::copied_data_directory)
    return node_.is_copy({errc::foreign_node, no->sentence, ""});
  if (no && no->code == refusal_code::removed_member)
    return node_.give_up({errc::foreign_node, no->sentence, ""});
  auto* member = std::get_if<boot::member_introduction>(&said);
  if (member
      && bytes_as<disk::uuid>(member->uuid.bytes) != node_.self.node_uuid)
    node_.actors.post([=, this, member = *member](coordinator_actor& c) {
      on_member(c, from, member);
    }); // else it is itself, by another name
}

void cluster_entry::on_member(coordinator_actor& c, const std::string& from,
                              const boot::member_introduction& member) {
  auto& self = node_.self;
  auto& nodes = c.core().map().nodes();
  bool own = bytes_as<disk::uuid>(member.cluster.bytes) == self.cluster;
  // Who joins another cluster gets a new uuid: only `raft recover` keeps it.
  bool anew = !own && std::any_of(nodes.begin(), nodes.end(), [&](auto& row) {
    return row.second.uuid
           == std::string{member.uuid.bytes.begin(), member.uuid.bytes.end()};
  });
  bool listed = std::ranges::any_of(member.members, [&](auto& m) {
    return bytes_as<disk::uuid>(m.uuid.bytes) == self.node_uuid;
  });
  {
    std::lock_guard guard{mutex_};
    friends_ = friends_ || own;
    outlived_ = outlived_ || anew;
    if (own && member.can_forward_joins) {
      (listed ? known_ : unknown_) = true;
      led_[{member.uuid.bytes.begin(), member.uuid.bytes.end()}] = member.name;
    }
    if (!own && !strangers_.insert(from).second)
      return;
  }
  if (own) {
    hear_addresses(c, member);
    return end_if_outgrown(c.core());
  }
  auto text = "'" + member.name + "' at " + from + " belongs to cluster "
              + disk::to_string(bytes_as<disk::uuid>(member.cluster.bytes))
              + ", this node to " + disk::to_string(self.cluster);
  bool is_first =
      bytes_as<disk::uuid>(member.cluster.bytes) == self.events_cluster();
  if (is_first || (listed && !anew))
    return logger().warn("{}: {}, which was recovered from that cluster; to "
                         "join, '{}' needs an empty data directory",
                         self.name, text, member.name);
  logger().warn("{}: {}; {}", self.name, text,
                anew ? way_out() : "correct its join list");
  // Others may have an address that a member had. Where this node is all of its
  // cluster, and none ever was there, somebody started it with the wrong list
  // or directory.
  for (auto& [id, node] : nodes)
    if (node.address == from || (id != self.node && node.is_member()))
      return;
  node_.give_up({errc::foreign_node, text,
                 "correct its join list, or use the data directory that "
                 "belongs to that cluster"});
}

// None of the own cluster has answered for long, and others have.
void cluster_entry::warn_of_strangers() {
  std::string list;
  {
    std::lock_guard guard{mutex_};
    if (friends_ || strangers_.empty())
      return;
    for (auto& one : strangers_)
      list += (list.empty() ? "" : ", ") + one;
  }
  logger().error("{}: only nodes of other clusters answer, at {}: start the "
                 "other nodes of its own cluster, or correct its join list",
                 node_.self.name, list);
}

// The only voter has all entries, so it knows each member. And it would not
// wait for those that could tell it better.
void cluster_entry::end_if_outgrown(const node_core& core) {
  if (!core.joined()
      || core.members().voters != std::vector{core.config().self})
    return;
  std::unique_lock guard{mutex_};
  auto others = std::exchange(led_, {});
  guard.unlock();
  for (auto& [id, node] : core.map().nodes())
    others.erase(node.uuid);
  if (!others.empty())
    node_.stop({errc::foreign_node,
                "its cluster has a leader and members that this node does not "
                "know, such as '"
                    + others.begin()->second
                    + "': this data directory is a copy from when it was the "
                      "only node",
                "restore the newest copy, or start with an empty data "
                "directory to join as a new node"});
}

void cluster_entry::is_up() {
  node_.actors.post(
      [this](coordinator_actor& c) { end_if_outgrown(c.core()); });
  std::lock_guard guard{mutex_};
  is_new_ = false;
  outlived_ = false; // most of the others were there after all
}

std::string cluster_entry::way_out(const std::string& directory) const {
  {
    std::lock_guard guard{mutex_};
    if (outlived_)
      return "its cluster was recovered without it: to rejoin, start it with "
             "an empty data directory; keep the old directory until troupectl "
             "health reports no problems there";
    if (is_new_) // its directory has nothing to begin anew from
      return "check that they are running and reachable from this node";
  }
  return health::quorum_hint(node_.map.voters_out_of_reach(node_.self.node),
                             directory);
}

} // namespace troupe
