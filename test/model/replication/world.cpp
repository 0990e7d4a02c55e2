#include "world.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/node/replica_supervisor.hpp>

namespace troupe::model {

namespace {

// No log is that long that comes to an end.
constexpr log_index log_end{100};

node_id id_of(std::size_t i) {
  return node_id{i + 1};
}

std::string name(std::size_t i) {
  return name_of(id_of(i));
}

std::uint8_t pair_of(std::size_t i, std::size_t j) {
  return static_cast<std::uint8_t>(1u << (i + j - 1)); // of three nodes
}

bool is_restored(std::uint8_t nodes, node_id one) {
  return (nodes >> (one.value - 1) & 1) != 0;
}

std::string in_quotes(const std::string& events) {
  return "[" + events + "]";
}

void set_row(proto::PartitionRow& to, const assignment& a, node_id node) {
  to.set_region(the_key.region.value);
  to.set_partition(the_key.partition);
  to.set_epoch(a.epoch.value);
  to.set_node(node.value);
}

proto::MapEntry keep_entry(const assignment& a, const replica_set& next) {
  proto::MapEntry out;
  auto& row = *out.add_commands()->mutable_keep()->add_rows();
  row.set_region(the_key.region.value);
  row.set_partition(the_key.partition);
  row.set_epoch(a.epoch.value);
  to_proto(next, *row.mutable_keepers());
  return out;
}

void add_up(proto::MapEntry& to, node_id id, incarnation started) {
  auto& up = *to.add_commands()->mutable_node_up();
  up.set_node(id.value);
  up.set_incarnation(started.value);
  up.set_boot_id(started.value);
  up.set_weight(100);
  up.set_keeps_disk(true);
}

void add_down(proto::MapEntry& to, const node_record& node) {
  auto& down = *to.add_commands()->mutable_node_down();
  down.set_node(node.id.value);
  down.set_incarnation(node.incarnation.value);
}

} // namespace

/// Makes the states that follow one.
class world::stepper {
public:
  stepper(world& of, const state& from, sink to)
      : of_(of), from_(from), to_(to) {}

  /// `change` gets the next state and what is broken in it.
  template <class Change, class Label>
  void go(Change change, Label label) {
    auto next = from_;
    std::string broken;
    change(next, broken);
    of_.skip(next);
    if (broken.empty())
      broken = of_.check(next);
    to_(next, broken, label);
  }
  /// The same for what has to happen some time.
  template <class Change, class Label>
  void must(Change change, Label label) {
    quiet_ = false;
    go(change, label);
  }
  bool quiet() const { return quiet_; }

private:
  world& of_;
  const state& from_;
  sink to_;
  bool quiet_ = true;
};

world::world(scenario what) : scenario_(std::move(what)) {
  (void)text("");
  state s;
  s.log = logs_.first();
  s.cut = 7;
  std::string broken;
  for (std::size_t i = 0; i < node_count; ++i) {
    s.applied[i] = s.log;
    s.members[i] = known_.keep(member{
        id_of(i), incarnation{1}, {}, scenario_.wanted, scenario_.gives_way});
    act(s, i, input::open, logs_.at(s.log).row, broken);
  }
  // All that has to happen until there are so many keepers.
  auto limits = std::exchange(scenario_, {});
  scenario_.replicas = limits.replicas;
  scenario_.learners = limits.replicas > 1;
  for (bool quiet = false; !quiet && logs_.at(s.log).at <= log_end;) {
    auto next = s;
    bool first = true;
    quiet =
        visit(s, [&](const state& to, const std::string&, const label_ref&) {
          if (std::exchange(first, false))
            next = to;
        });
    s = next;
  }
  scenario_ = std::move(limits);
  scenario_.replicas = node_count;
  initial_ = s;
}

std::uint32_t world::text(const std::string& x) {
  auto [i, fresh] =
      text_numbers_.insert({x, static_cast<std::uint32_t>(texts_.size())});
  if (fresh)
    texts_.push_back(x);
  return i->second;
}

// -- what a node does ---------------------------------------------------------

void world::act(state& s, std::size_t i, input what, std::uint32_t with,
                std::string& broken) {
  auto& done = known_.take(s.members[i], what, with);
  s.members[i] = done.next;
  for (auto [to, f] : done.sent)
    if ((s.cut & pair_of(i, to)) == 0)
      s.links[i][to] = known_.push(s.links[i][to], f);
  for (auto& x : done.notes)
    if (auto why = write(s, id_of(i), x); broken.empty())
      broken = why;
}

// What clients have seen is there for ever, in its order.
std::string world::write(state& s, node_id by, const note& x) {
  auto seen = texts_[s.seen];
  if (x.what == note::kind::undone)
    return "UNDONE: a saved state of " + x.events;
  if (x.what == note::kind::senseless)
    return "SENSELESS: " + x.events;
  // Who was replaced before it began never runs, nor who is about to be.
  if (x.what == note::kind::began)
    return x.events.starts_with(seen) || logs_.row(s.log).epoch > x.epoch
                   || is_restored(s.restored, by)
               ? ""
               : "LOST: clients saw " + in_quotes(seen) + ", and epoch "
                     + std::to_string(x.epoch.value) + " begins with "
                     + in_quotes(x.events);
  if (!x.events.starts_with(seen) && !seen.starts_with(x.events))
    return "FORK: clients saw " + in_quotes(seen) + " and "
           + in_quotes(x.events);
  for (std::size_t i = 0; i < node_count; ++i)
    if (auto& later = node(s, i); later.actor() > x.epoch
                                  && !is_restored(s.restored, id_of(i))
                                  && !later.events().starts_with(x.events))
      return "LOST: clients see " + in_quotes(x.events)
             + ", but a later owner has " + in_quotes(later.events());
  if (x.events.size() > seen.size())
    s.seen = text(x.events);
  return {};
}

std::string world::check(const state& s) {
  if (logs_.at(s.log).at > log_end)
    return "ENDLESS: the map changes for ever";
  auto& row = logs_.row(s.log);
  if (!row.replicas || s.seen == 0)
    return {};
  auto& seen = texts_[s.seen];
  for (auto id : row.replicas->nodes) {
    if (is_restored(s.restored, id))
      continue;
    auto who = s.members[id.value - 1];
    if (on_disk_.size() <= who)
      on_disk_.resize(2 * who + 1);
    if (on_disk_[who] == 0)
      on_disk_[who] = text(known_.at(who).disk().events()) + 1;
    if (auto& has = texts_[on_disk_[who] - 1]; !has.starts_with(seen))
      return "LOST: the disk of keeper " + name_of(id) + " has "
             + in_quotes(has) + ", clients saw " + in_quotes(seen);
  }
  return {};
}

void world::cut(state& s, std::size_t i, std::size_t j, std::string& broken) {
  s.cut |= pair_of(i, j);
  s.links[i][j] = s.links[j][i] = 0;
  act(s, i, input::ended, static_cast<std::uint32_t>(j + 1), broken);
  act(s, j, input::ended, static_cast<std::uint32_t>(i + 1), broken);
}

// -- steps --------------------------------------------------------------------

bool world::add(state& s, const proto::MapEntry& what) {
  auto next = logs_.append(s.log, what);
  if (next != 0)
    s.log = next;
  return next != 0;
}

// An entry that changes nothing for a node now changes nothing later either.
void world::skip(state& s) {
  for (std::size_t i = 0; i < node_count; ++i)
    while (node(s, i).is_open() && s.applied[i] != s.log) {
      auto next = logs_.next(s.log, s.applied[i]);
      auto row = logs_.at(next).row;
      if (row != logs_.at(s.applied[i]).row) {
        auto& done = known_.take(s.members[i], input::learn, row);
        if (done.next != s.members[i] || !done.sent.empty())
          break;
      }
      s.applied[i] = next;
    }
}

bool world::visit(const state& s, sink to) {
  stepper out{*this, s, to};
  for (std::size_t i = 0; i < node_count; ++i)
    visit_node(s, i, out);
  visit_map(s, out);
  visit_moves(s, out);
  visit_keepers(s, out);
  for (std::size_t i = 0; i < node_count; ++i) {
    visit_wishes(s, i, out);
    visit_faults(s, i, out);
  }
  return out.quiet();
}

void world::visit_node(const state& s, std::size_t i, stepper& to) {
  auto& me = node(s, i);
  if (me.is_writing())
    to.must(
        [&](state& n, std::string& broken) {
          act(n, i, input::disk_done, 0, broken);
        },
        [&] { return "the disk of " + name(i) + " has all until now"; });
  if (me.is_open() && s.applied[i] != s.log)
    to.must(
        [&](state& n, std::string& broken) {
          n.applied[i] = logs_.next(s.log, s.applied[i]);
          act(n, i, input::learn, logs_.at(n.applied[i]).row, broken);
        },
        [&] {
          return name(i) + " learns: "
                 + logs_.at(logs_.next(s.log, s.applied[i])).label;
        });
  // What it reads until it is up is history.
  if (!me.is_open() && logs_.node(s.log, id_of(i)).incarnation == me.started())
    to.must(
        [&](state& n, std::string& broken) {
          while (logs_.node(n.applied[i], id_of(i)).incarnation != me.started())
            n.applied[i] = logs_.next(s.log, n.applied[i]);
          act(n, i, input::open, logs_.at(n.applied[i]).row, broken);
        },
        [&] { return name(i) + " learns that it is up"; });
  for (std::size_t j = 0; j < node_count; ++j) {
    if (s.links[j][i] != 0)
      to.must(
          [&](state& n, std::string& broken) {
            auto what = known_.front(s.links[j][i]);
            n.links[j][i] = known_.rest(s.links[j][i]);
            act(n, i,
                static_cast<input>(static_cast<std::size_t>(input::from_a) + j),
                what, broken);
          },
          [&] {
            return name(i) + " gets from " + name(j) + ": "
                   + to_text(known_.at_frame(known_.front(s.links[j][i])));
          });
    if (j > i && (s.cut & pair_of(i, j)) != 0)
      to.must(
          [&](state& n, std::string& broken) {
            n.cut &= static_cast<std::uint8_t>(~pair_of(i, j));
            act(n, i, input::connected, static_cast<std::uint32_t>(j + 1),
                broken);
            act(n, j, input::connected, static_cast<std::uint32_t>(i + 1),
                broken);
          },
          [&] { return name(i) + " and " + name(j) + " are linked"; });
  }
}

// The leader's entries, one at a time.
void world::visit_map(const state& s, stepper& to) {
  auto decide = [&](const proto::MapEntry& what) {
    to.must([&](state& n, std::string&) { add(n, what); },
            [&] {
              return "the map: " + logs_.at(logs_.append(s.log, what)).label;
            });
  };
  auto& a = logs_.row(s.log);
  for (std::size_t i = 0; i < node_count; ++i) {
    auto& known = logs_.node(s.log, id_of(i));
    auto& me = node(s, i);
    proto::MapEntry up;
    if (known.incarnation != me.started() && known.liveness == liveness::up)
      add_down(up, known);
    if (known.incarnation != me.started() || known.liveness != liveness::up) {
      add_up(up, id_of(i), me.started());
      decide(up);
    }
    proto::MapEntry next;
    if (a.stage == stage::starting && a.owner == id_of(i)
        && me.has_begun(a.epoch)) {
      set_row(*next.add_commands()->mutable_started()->add_rows(), a, a.owner);
      decide(next);
    }
    // As coordinator::add_replica_ahead.
    if (auto found = a.stage == stage::starting && a.owner == id_of(i)
                             && me.actor() == a.epoch
                         ? me.look()
                         : std::nullopt;
        found && found->is_ahead) {
      auto& row = *next.add_commands()->mutable_assign()->add_rows();
      set_row(row, a, found->refused_by);
      row.set_source(found->refused_by.value);
      row.set_source_epoch(a.source_epoch.value);
      if (logs_.append(s.log, next) != 0)
        decide(next);
    }
    // It says that it has the partition, and is one of the keepers.
    bool sees =
        me.is_open() && logs_.at(s.applied[i]).row == logs_.at(s.log).row;
    bool holds = a.source_epoch
                     ? a.replicas && a.replicas->has(id_of(i)) && sees
                           && me.disk().names().last().epoch >= a.source_epoch
                     : i == 0;
    if (a.stage == stage::unassigned && known.liveness == liveness::up
        && holds) {
      auto& row = *next.add_commands()->mutable_assign()->add_rows();
      set_row(row, a, id_of(i));
      if (a.source_epoch) {
        row.set_source(id_of(i).value);
        row.set_source_epoch(a.source_epoch.value);
      }
      decide(next);
    }
  }
  if (s.losses < scenario_.losses && a.owner) {
    proto::MapEntry lost;
    add_down(lost, logs_.node(s.log, a.owner));
    // Of three keepers it is dropped unless it is up again in time.
    if (!a.replicas || a.replicas->nodes.size() < node_count)
      add_up(lost, a.owner, logs_.node(s.log, a.owner).incarnation);
    to.go(
        [&](state& n, std::string&) {
          ++n.losses;
          add(n, lost);
        },
        [&] { return "the map: " + name_of(a.owner) + " was lost"; });
  }
}

// The old owner stays a keeper, and need not even have stopped. [INV-KEEP-11]
void world::visit_moves(const state& s, stepper& to) {
  auto& a = logs_.row(s.log);
  if (s.moves == scenario_.moves || a.stage != stage::running)
    return;
  for (auto heir : a.replicas->nodes) {
    if (heir == a.owner || logs_.node(s.log, heir).liveness != liveness::up)
      continue;
    proto::MapEntry move;
    auto& row = *move.add_commands()->mutable_assign()->add_rows();
    set_row(row, a, heir);
    row.set_source(heir.value);
    row.set_source_epoch(a.epoch.value);
    to.go(
        [&](state& n, std::string&) {
          ++n.moves;
          add(n, move);
        },
        [&] { return "the map: it moves to " + name_of(heir); });
  }
}

void world::visit_keepers(const state& s, stepper& to) {
  auto& a = logs_.row(s.log);
  if (s.wish != 0)
    to.must(
        [&](state& n, std::string&) {
          add(n, wishes_[s.wish]);
          n.wish = 0;
        },
        [&] {
          auto done = logs_.append(s.log, wishes_[s.wish]);
          return "the map: "
                 + (done ? logs_.at(done).label : "a wish that comes too late");
        });
  bool owned = a.stage == stage::running || a.stage == stage::starting;
  if (!scenario_.learners || !owned || !a.replicas || a.replicas->learner
      || a.replicas->nodes.size() >= scenario_.replicas)
    return;
  for (std::size_t i = 0; i < node_count; ++i) {
    if (a.replicas->has(id_of(i))
        || logs_.node(s.log, id_of(i)).liveness != liveness::up)
      continue;
    auto next = *a.replicas;
    next.learner = id_of(i);
    auto what = keep_entry(a, next);
    to.must([&](state& n, std::string&) { add(n, what); },
            [&] { return "the map: " + name(i) + " is to learn"; });
  }
}

// Without a clock, the owner may time out any replica that it waits for.
void world::visit_wishes(const state& s, std::size_t i, stepper& to) {
  auto& map = logs_.at(s.applied[i]).map;
  auto& a = logs_.row(s.applied[i]);
  bool starts = a.stage == stage::starting;
  if (!node(s, i).actor() || !a.replicas || a.owner != id_of(i)
      || (!starts && a.stage != stage::running))
    return;
  auto found = node(s, i).look();
  if (!found)
    return;
  auto wish = [&](const replication::finding& what, bool drops) {
    auto next = replication::propose_replicas(map, what);
    if (!next)
      return;
    auto entry = keep_entry(a, *next);
    auto [known, fresh] =
        wish_numbers_.insert({entry.SerializeAsString(),
                              static_cast<std::uint32_t>(wishes_.size())});
    if (fresh)
      wishes_.push_back(entry);
    auto number = known->second;
    if (number == s.wish || (!drops && logs_.append(s.log, entry) == 0))
      return;
    auto change = [&](state& n, std::string&) {
      n.wish = number;
      n.drops = static_cast<std::uint8_t>(n.drops + drops);
    };
    auto label = [&] {
      std::string out = name(i) + " wishes to be kept by";
      for (auto id : next->nodes)
        out += " " + name_of(id);
      return out;
    };
    if (drops)
      to.go(change, label);
    else
      to.must(change, label);
  };
  if (found->learner_caught_up || !a.replicas->has(a.owner))
    wish({found->key, {}, found->learner_caught_up}, false);
  if (s.drops < scenario_.drops && !(starts && found->refused_by))
    for (auto id : found->lagging)
      wish({found->key, {id}, false}, true);
}

void world::visit_faults(const state& s, std::size_t i, stepper& to) {
  auto& me = node(s, i);
  auto may = [&](std::uint8_t state::*done, std::uint8_t most, input what,
                 std::uint32_t with, const char* says) {
    if (s.*done < most)
      to.go(
          [&](state& n, std::string& broken) {
            ++(n.*done);
            act(n, i, what, with, broken);
          },
          [&] {
            auto out = name(i) + " " + says;
            if (what == input::record)
              out += std::string{" "} + static_cast<char>(with);
            return what == input::offered ? out + " " + name(with - 1) : out;
          });
  };
  if (me.runs()) {
    may(&state::events, scenario_.events, input::record,
        static_cast<std::uint32_t>('a' + s.events), "records");
    may(&state::saves, scenario_.saves, input::save, 0, "saves its state");
    may(&state::rests, scenario_.rests, input::rest, 0, "rests");
  }
  for (std::uint32_t j = 0; j < node_count; ++j)
    if (j != i && me.actor())
      may(&state::offers, scenario_.offers, input::offered, j + 1,
          "hears of a spare copy on");
  if (!me.disk().cleaned().empty())
    may(&state::cleans, scenario_.cleans, input::clean, 0, "cleans its disk");
  auto crash = [&](state& n, std::uint32_t lacks, std::string& broken) {
    for (std::size_t j = 0; j < node_count; ++j)
      if (j != i)
        cut(n, i, j, broken);
    act(n, i, input::restart, lacks, broken);
  };
  if (s.crashes < scenario_.crashes)
    to.go(
        [&](state& n, std::string& broken) {
          ++n.crashes;
          crash(n, 0, broken);
        },
        [&] { return name(i) + " is killed and started again"; });
  if (std::popcount(s.restored) < scenario_.restored
      && !is_restored(s.restored, id_of(i)))
    for (std::uint32_t lacks = 1; lacks <= me.disk().last_events(); ++lacks)
      to.go(
          [&](state& n, std::string& broken) {
            n.restored |= static_cast<std::uint8_t>(1u << i);
            crash(n, lacks, broken);
          },
          [&] {
            return name(i) + " is started again without its last "
                   + std::to_string(lacks) + " events";
          });
  if (s.cuts < scenario_.cuts)
    for (auto j = i + 1; j < node_count; ++j)
      if ((s.cut & pair_of(i, j)) == 0)
        to.go(
            [&](state& n, std::string& broken) {
              ++n.cuts;
              cut(n, i, j, broken);
            },
            [&] { return name(i) + " and " + name(j) + " are cut"; });
}

// -- what a state is ----------------------------------------------------------

digest world::digest_of(const state& s) const {
  digester d;
  auto from = logs_.at(s.log).at;
  for (std::size_t i = 0; i < node_count; ++i) {
    auto at = logs_.at(s.applied[i]).at;
    from = std::min(from, at);
    d.add(std::uint64_t{s.members[i]} << 32 | at.value);
    for (std::size_t j = i + 1; j < node_count; ++j)
      d.add(std::uint64_t{s.links[i][j]} << 32 | s.links[j][i]);
  }
  for (auto log = s.log;; log = logs_.at(log).before) {
    d.add(logs_.at(log).shown);
    if (logs_.at(log).at <= from)
      break;
  }
  auto bytes = [&](auto... xs) {
    static_assert(sizeof...(xs) <= 8);
    std::uint64_t word = 0;
    ((word = word << 8 | xs), ...);
    d.add(word);
  };
  bytes(s.events, s.losses, s.crashes, s.cuts, s.drops, s.saves, s.cleans,
        s.rests);
  bytes(s.moves, s.offers, s.restored);
  d.add(std::uint64_t{s.wish} << 32 | s.seen, s.cut);
  return d.get();
}

std::string world::unsettled(const state& s) const {
  auto& a = logs_.row(s.log);
  if (a.stage != stage::running)
    return "STUCK: the partition is " + std::string{to_string(a.stage)}
           + " for ever";
  auto& owner = node(s, a.owner.value - 1);
  if (owner.runs() != a.epoch)
    return "STUCK: its owner does not run it";
  if (!owner.is_settled())
    return "STUCK: nobody hears of " + in_quotes(owner.events());
  if (a.replicas->learner)
    return "STUCK: " + name_of(a.replicas->learner) + " learns for ever";
  return {};
}

} // namespace troupe::model
