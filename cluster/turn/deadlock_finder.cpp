#include <troupe/cluster/turn/deadlock_finder.hpp>

#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

// Stands for the partition's stop, where a turn is expected.
constexpr turn_id the_stop{};
constexpr std::uint32_t probe_hops_max = 1024;
constexpr int keys_named_max = 8;

partition_key origin_of(const proto::DeadlockProbe& probe) {
  return {region_id{probe.region()}, probe.partition()};
}

} // namespace

auto deadlock_finder::tick(boot_time now) -> effects {
  effects out;
  proto::DeadlockProbe probe;
  probe.set_region(self_.region.value);
  probe.set_partition(self_.partition);
  if (turns_.has_waiting())
    pass_on(probe, the_stop, out);
  if (now < next_round_)
    return out;
  next_round_ = now + period;
  for (auto holder : turns_.blocking_since(now - patience)) {
    probe.set_origin(holder.value);
    pass_on(probe, holder, out);
  }
  return out;
}

auto deadlock_finder::on(const proto::DeadlockProbe& probe, boot_time now)
    -> effects {
  if (now - visits_since_ >= period / 2) {
    visits_.clear();
    visits_since_ = now;
  }
  effects out;
  turn_id origin{probe.origin()};
  auto next = probe;
  next.clear_waiters();
  next.set_hops(probe.hops() + 1);
  for (auto number : probe.waiters()) {
    turn_id waiter{number};
    if (!turns_.is_waiting(waiter) || probe.hops() >= probe_hops_max)
      continue;
    auto first = probe.hops() == 0 ? waiter : turn_id{probe.first_waiter()};
    next.set_first_waiter(first.value);
    if (origin == the_stop && origin_of(probe) == self_) {
      turns_.admit_held(first);
    } else if (waiter == origin) {
      break_cycle(probe, first, out);
    } else if (is_first_visit(probe, waiter)) {
      pass_on(next, waiter, out);
      if (origin == the_stop && is_first_visit(probe, the_stop))
        pass_on(next, the_stop, out);
    }
  }
  return out;
}

bool deadlock_finder::is_first_visit(const proto::DeadlockProbe& probe,
                                     turn_id turn) {
  return visits_.emplace(origin_of(probe), turn_id{probe.origin()}, turn)
      .second;
}

// To the handlers that wait for `from`.
void deadlock_finder::pass_on(proto::DeadlockProbe probe, turn_id from,
                              effects& out) const {
  turn_id origin{probe.origin()};
  waiters all;
  auto collect = [&](const ask_chain& chain) {
    for (std::size_t i = 0; i < chain.size(); ++i)
      if (auto [at, turn] = chain[i]; origin == the_stop || turn <= origin)
        all[at].insert(turn);
  };
  if (from == the_stop)
    turns_.each_held(collect);
  else
    turns_.each_behind(from, collect);
  if (origin != the_stop && probe.keys_size() < keys_named_max)
    probe.add_keys(region_ + " '" + for_people(turns_.key_of(from), 80) + "'");
  for (auto& [at, turns] : all) {
    auto& sent = out.probes.emplace_back(at, probe).second;
    for (auto turn : turns)
      sent.add_waiters(turn.value);
  }
}

void deadlock_finder::break_cycle(const proto::DeadlockProbe& probe,
                                  turn_id waiter, effects& out) {
  auto why = "the request has not run, because these keys wait for each other: "
             + for_people(list_of({probe.keys().begin(), probe.keys().end()}))
             + (probe.hops() >= keys_named_max ? ", and more" : "");
  for (auto& one : turns_.take_behind(turn_id{probe.origin()}, waiter))
    out.victims.push_back({std::move(one), why});
}

} // namespace troupe
