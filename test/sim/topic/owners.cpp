// The partitions, and what happens to them.
#include "world.hpp"

#include <troupe/cluster/map/partitioning.hpp>

namespace topic_sim {

static bool all_keys(std::string_view) {
  return true;
}

void world::start(partition& at, const std::string& saved) {
  for (auto& [ticket, done] : std::exchange(at.open, {}))
    done(errc::outcome_unknown, {});
  at.table = std::make_unique<topics::topic_table>(
      "cluster",
      [this](node_start one) { return one.started <= ended_[one.node]; },
      limits_);
  at.table->subscribers().report_changes_of("Follow");
  at.table->set_epoch(epoch{++last_number_});
  at.table->load(saved);
  at.table->set_modulus(at.modulus);
}

auto world::owner_of(const std::string& key) -> partition* {
  for (auto& [number, one] : partitions_)
    if (one.modulus > 0 && hash_of(key) % one.modulus == number)
      return one.is_paused ? nullptr : &one;
  return nullptr;
}

void world::receive(const topics::hub_request& request, const responder& done) {
  auto found = partitions_.find(request.to.second);
  if (found == partitions_.end())
    return done(errc::partition_out_of_range, {});
  auto& at = found->second;
  if (at.is_paused) // its router holds the request
    return after(20ms, [=, this] { receive(request, done); });
  if (request.joining)
    return join(at, request, done);
  at.open[++last_number_] = done;
  at.table->handle(last_number_, request.bytes);
  flush(at);
}

// Some handlers wait, so that joins end in any order.
void world::join(partition& at, const topics::hub_request& request,
                 const responder& done) {
  proto::TopicJoin header;
  std::ignore = header.ParseFromString(request.bytes);
  if (auto refusal = at.table->check_join(header, request.key))
    return done(errc::none, *refusal);
  auto ticket = ++last_number_;
  at.open[ticket] = done;
  after(delay(), [=, this, &at, key = request.key] {
    if (auto open = at.open.extract(ticket)) {
      open.mapped()(errc::none,
                    at.table->add(header, key, {"Follow", "r"},
                                  {"Welcome", std::to_string(at.state[key])}));
      flush(at);
    }
  });
}

void world::flush(partition& at) {
  if (at.table->has_answers() || at.is_paused)
    for (auto& one : at.table->take_answers(at.is_paused))
      at.open.extract(one.ticket).mapped()(errc::none, std::move(one.bytes));
  auto& table = at.table->subscribers();
  while (at.modulus > 0 && table.change_count() > 0 && chance(80)) {
    auto change = table.take_change();
    auto name = name_of(change.key(), change.address().actor());
    bool has_joined = change.kind() == proto::PresenceChange::JOINED;
    if (has_joined ? !at.present.insert(name).second
                   : at.present.erase(name) == 0)
      fail(name + (has_joined ? " joins twice" : " leaves without joining"));
    bool is_calm = !plan_.crashes && !plan_.cuts && !plan_.small_limits;
    if (is_calm && change.kind() == proto::PresenceChange::LOST && !plan_.churn)
      fail(name + " is lost without a cause");
  }
}

void world::move(partition& at) {
  if (std::exchange(at.is_paused, true))
    return;
  flush(at);
  at.old_copy = {at.table->save(all_keys), at.state, at.present, at.modulus};
  start(at, at.old_copy.table);
  after(random_.below(500) * 1ms, [&at] { at.is_paused = false; });
}

// A start from an old copy also brings back the state of that time.
void world::crash(partition& at) {
  if (at.modulus > 0 && at.old_copy.modulus == at.modulus && chance(40)) {
    at.state = at.old_copy.state;
    at.present = at.old_copy.present;
    return start(at, at.old_copy.table);
  }
  at.present.clear();
  start(at, {});
}

// The parent seals at once, and the child gets its table in slow pieces.
void world::split() {
  region_growth growth{layout_};
  auto& parent = partitions_.at(growth.parent());
  if (parent.is_paused || std::exchange(is_splitting_, true))
    return;
  auto number = growth.child();
  auto modulus = 2 * growth.old_modulus();
  auto moves = [=](std::string_view key) {
    return hash_of(key) % modulus == number;
  };
  ++layout_.count;
  auto& child = partitions_[number];
  start(child, {});
  auto saved = parent.table->save(moves);
  parent.table->erase(moves);
  parent.table->set_modulus(parent.modulus = modulus);
  flush(parent);
  std::set<std::string> present;
  for (auto& name : std::exchange(parent.present, {}))
    (moves(name.substr(0, name.find('/'))) ? present : parent.present)
        .insert(name);
  child.state = parent.state;
  time wait{};
  for (std::size_t offset = 0; offset < saved.size(); offset += 64)
    after(wait += 50ms, [=, &child] {
      child.table->receive_piece(offset, saved.substr(offset, 64));
    });
  after(wait + 50ms, [=, this, &child] {
    child.table->load_pieces(saved.size());
    if (!child.table->is_idle())
      child.present = present;
    child.table->set_modulus(child.modulus = modulus);
    is_splitting_ = false;
  });
}

} // namespace topic_sim
