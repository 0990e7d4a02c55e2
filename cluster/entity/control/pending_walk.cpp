#include <troupe/cluster/entity/control/pending_walk.hpp>

#include <algorithm>

namespace troupe::entities {

// A cursor is one of these, the key of a record, and a position in a queue.
static constexpr char in_queues = 'q';
static constexpr char in_timers = 't';

static std::string walk_cursor(char section, std::string_view key,
                               item_position at = {}) {
  return joined_fields(section, key, at.at, at.number);
}

proto::EntityPage pending_walk::run(std::string_view from) {
  char section = in_queues;
  std::string key;
  item_position at;
  if (from.empty())
    walk_window();
  else if (!take_fields(from, section, key, at.at, at.number))
    return {};
  if (section == in_queues && filter_.kind() != proto::PENDING_KIND_TIMERS)
    walk_queues(std::exchange(key, {}), at);
  if (page_.next().empty() && selects(filter_, queue_kind::timers))
    walk_timers(key);
  return std::move(page_);
}

void pending_walk::spend(std::size_t bytes) {
  left_ -= std::min(left_, 1 + bytes / 2048);
}

bool pending_walk::take(queue_kind kind, std::string_view key,
                        const std::string& type, std::size_t bytes,
                        wall_time since) {
  spend(bytes);
  if (!selects(filter_, kind, key, type))
    return false;
  auto now = context_.now.wall;
  auto group =
      pending_group(kind, 1, bytes,
                    now - (since == wall_time{} ? now : std::min(since, now)));
  group.set_type(type);
  group.set_not_due(kind == queue_kind::timers && since > now);
  add_group(*page_.mutable_pending(), group);
  return drops_;
}

void pending_walk::walk_window() {
  std::vector<sequence> dropped;
  for (auto& [number, x] : data_.window().entries())
    if (x->is_unqueued_external()
        && (context_.own().has(
                x->sender) // otherwise the other half of a split counts it
                ? take(queue_kind::external, x->sender,
                       x->to.shown_type(x->type), x->bytes(), x->since)
                : drops_
                      && selects(filter_, queue_kind::external, x->sender,
                                 x->to.shown_type(x->type))))
      dropped.push_back(number);
  for (auto number : dropped)
    outbox_.withdraw(number);
}

// Returns whether it has reached the end.
bool pending_walk::walk_items(queue& in, item_position& at) {
  if (in.id.kind >= queue_kind::timers || !selects(filter_, in.id.kind)
      || !context_.own().has(in.id.key))
    return true;
  auto& queues = data_.queues();
  bool has_more = true;
  while (has_more && left_ > 0) {
    auto items = queues.read(in, left_, at);
    has_more = !items.empty();
    for (auto& item : items) {
      at = item.position.next();
      if (!take(in.id.kind, in.id.key, in.id.to.shown_type(item.type),
                item.bytes, item.since))
        continue;
      if (in.id.kind == queue_kind::inbox)
        inboxes_.discard(in, item);
      else
        outbox_.discard(in, item);
    }
  }
  if (drops_)
    queues.save(in);
  return !has_more;
}

void pending_walk::walk_queues(std::string id, item_position at) {
  auto prefix = filter_.has_key() ? joined_fields(filter_.key()) : "";
  while (left_ > 0) {
    auto found = data_.queues().list(prefix, id, 1);
    if (found.empty())
      return;
    if (auto next = found[0].id.text(); std::exchange(id, next) != next)
      at = {};
    if (walk_items(found[0], at))
      id += '\0';
    spend(0);
  }
  page_.set_next(walk_cursor(in_queues, id, at));
}

void pending_walk::walk_timers(const std::string& from) {
  auto& timers = data_.timers();
  std::vector<std::pair<std::string, std::string>> dropped;
  auto visit = [&](std::string_view key, std::string_view names) {
    if (left_ == 0) {
      page_.set_next(walk_cursor(in_timers, key));
      return false;
    }
    spend(0);
    if (context_.own().has(key))
      for (auto& [name, fires_at] : timer_table::decode_names(names))
        if (auto one = timers.get(key, name, fires_at); take(
                queue_kind::timers, key, one.type, one.payload.size(), one.due))
          dropped.emplace_back(key, name);
    return true;
  };
  timers.names.scan(std::max(from, filter_.key()),
                    filter_.has_key() ? filter_.key() + '\0' : "", visit);
  for (auto& [key, name] : dropped) {
    timers.erase(key, name);
    data_.forget_waiting_timers(key);
  }
}

} // namespace troupe::entities
