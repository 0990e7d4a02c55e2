#include <troupe/cluster/entity/execution/outbox.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

static std::string line_for(const destination& to) {
  return line_name(line_kind::destination, to.text());
}

void outbox::start(epoch owner_epoch) {
  last_sent_.epoch = owner_epoch.value; // [INV-ENTITY-5]
  if (!window_.empty())
    last_sent_ = std::max(last_sent_, window_.entries().rbegin()->first);
  released_ = {};
}

// -- new entries --------------------------------------------------------------

sequence outbox::enqueue(outgoing entry) {
  ++last_sent_.counter;
  TROUPE_ASSERT(window_.empty()
                    || window_.entries().rbegin()->first < last_sent_,
                "[INV-ENTITY-5] an outbox entry is numbered out of order");
  entry.number = last_sent_;
  window_.put(std::move(entry));
  return last_sent_;
}

destination outbox::destination_of(std::string_view region,
                                   std::string_view key) const {
  auto partition =
      context_.environment.locate(target_kind::entity, region, key);
  return {target_kind::entity, partition.value_or(0), std::string{region}};
}

bool outbox::may_enter(std::string_view sender, const outgoing& entry) {
  auto& queues = data_.queues();
  return window_.has_room(entry.to, entry.flow)
         && !data_.pauses().stops(kind_of(entry.to), sender,
                                  entry.to.shown_type(entry.type))
         && (queues.empty() || !queues.lines().contains(line_for(entry.to)));
}

// An external entry's id is fixed from its commit on. [INV-ENTITY-11]
queue_item outbox::to_item(outgoing entry) {
  if (entry.number == sequence{})
    entry.number = {last_sent_.epoch, ++last_sent_.counter};
  auto id = entry.is_external() ? id_of(context_.source, entry) : "";
  return {.type = std::move(entry.type),
          .payload = std::move(entry.payload),
          .name = std::move(id),
          .trace = std::move(entry.trace),
          .since = entry.since == wall_time{} ? context_.now.wall : entry.since,
          .receiver = std::move(entry.key),
          .partition = entry.to.partition,
          .position = {entry.to.kind == target_kind::effect ? context_.clock
                                                            : uptime{},
                       data_.next_item_number()}};
}

void outbox::send(std::string_view sender, std::vector<outgoing>& entries) {
  auto& queues = data_.queues();
  auto flow = flow_of(sender);
  text_map<queue> used;
  auto queue_of = [&](const outgoing& entry) -> queue& {
    auto id = queue_for(sender, entry);
    auto [found, is_new] = used.try_emplace(id.text());
    if (is_new)
      found->second = queues.get(std::move(id));
    return found->second;
  };
  int jobs = 0;
  for (auto& entry : entries) {
    entry.flow = flow;
    entry.since = context_.now.wall;
    if (entry.to.kind == target_kind::job) {
      auto& to = queue_of(entry);
      // Further ones take turns with other keys. [INV-ENTITY-14]
      data_.jobs().add(to, to_item(std::move(entry)), context_.release,
                       ++jobs <= 16);
      continue;
    }
    bool is_effect = entry.to.kind == target_kind::effect;
    bool enters = may_enter(sender, entry);
    if (enters && (is_effect || (queues.empty() && used.empty()))) {
      enqueue(std::move(entry));
      continue;
    }
    auto& earlier = queue_of(entry);
    if (enters && earlier.count == 0) {
      enqueue(std::move(entry));
      continue;
    }
    if (earlier.count == 0 || (is_effect && earlier.turn_at > context_.clock)
        || (is_effect && kind_of(earlier.line) == line_kind::in_flight))
      earlier.wait_in(line_name(line_kind::ready), context_.clock);
    queues.add(earlier, to_item(std::move(entry)));
  }
  for (auto& [id, one] : used)
    if (one.count > 0)
      queues.save(one);
}

std::vector<outgoing_ptr> outbox::release(sequence committed) {
  std::vector<outgoing_ptr> entries;
  auto& all = window_.entries();
  for (auto i = all.upper_bound(released_);
       i != all.end() && i->first <= committed; ++i) {
    entries.push_back(i->second);
    released_ = i->first;
  }
  return entries;
}

// -- from the queues to the window --------------------------------------------

void outbox::await_own_entries(queue& one) const {
  one.wait_in(line_name(line_kind::in_flight, context_.ownership), {});
}

// Returns false if the queue has to wait, and puts it in the right line.
bool outbox::admit_item(queue& from, queue_item& item,
                        std::string_view own_line) {
  auto& queues = data_.queues();
  auto& sender = from.id.key;
  auto to = from.id.to;
  bool is_effect = to.kind == target_kind::effect, is_retry = item.failures > 0;
  to.partition = is_retry ? destination::retry_partition : item.partition;
  auto flow = flow_of(sender);
  auto line = line_for(to);
  if (data_.pauses().stops(from.id.kind, sender, to.shown_type(item.type))) {
    from.wait_in(data_.pauses().line(), {});
    return false;
  }
  bool has_room = window_.has_room(to, flow);
  if (auto id = outbox_window::flow_id(to, flow);
      !has_room && window_.has_flow(id)) {
    sleeping_[id].insert(from.id.text());
    await_own_entries(from);
    return false;
  }
  auto due = is_retry ? item.position.at : uptime{};
  if (!has_room || due > context_.clock
      || (line != own_line && queues.lines().contains(line))) {
    bool keeps_place = from.line == line && line != own_line;
    from.wait_in(
        line, std::max(due, keeps_place ? std::min(from.turn_at, context_.clock)
                                        : context_.clock));
    return false;
  }
  TROUPE_ASSERT(from.id.kind != queue_kind::external || !item.name.empty(),
                "[INV-ENTITY-11] a queued effect or message has no id");
  queues.load(from, item);
  if (!is_effect)
    queues.remove(from, item);
  enqueue(
      {.to = std::move(to),
       .key = std::move(item.receiver),
       .type = std::move(item.type),
       .payload = std::move(item.payload),
       .sender = from.id.kind == queue_kind::external ? sender : "",
       .id = std::move(item.name),
       .trace = std::move(item.trace),
       .flow = flow,
       .failures = item.failures,
       .since = item.since,
       .queued_at = is_effect ? std::optional{item.position} : std::nullopt});
  return true;
}

void outbox::admit(queue from, bool is_first_in_line) {
  constexpr std::size_t running_max =
      256; // each turn passes over these effects
  auto& queues = data_.queues();
  auto own_line = is_first_in_line ? from.line : "";
  std::size_t running = 0, admitted = 0;
  for (item_position next; admitted == 0 && running < running_max;) {
    auto page = queues.read(from, data_.limits.page_records, next);
    if (page.empty())
      break;
    next = page.back().position.next();
    for (auto& item : page)
      if (window_.queued().contains(item.position.number))
        ++running;
      else if (admit_item(from, item, own_line))
        ++admitted;
      else
        return queues.save(from);
  }
  bool all_run = from.id.to.kind == target_kind::effect
                 && running + admitted == from.count;
  if (admitted == 0 || all_run)
    await_own_entries(from);
  else
    from.wait_in(line_name(line_kind::ready), context_.clock);
  queues.save(from);
}

bool outbox::admit_woken() {
  if (woken_.empty())
    return false;
  auto next = woken_.upper_bound(last_woken_);
  last_woken_ =
      woken_.extract(next == woken_.end() ? woken_.begin() : next).value();
  if (auto id = queue_id::from(last_woken_); context_.own().has(id.key))
    if (auto found = data_.queues().find(id))
      admit(std::move(*found), false);
  return true;
}

// -- leaving the window -------------------------------------------------------

outgoing_ptr outbox::withdraw(sequence number) {
  auto entry = window_.take(number);
  if (entry && !sleeping_.empty())
    if (auto waiting =
            sleeping_.extract(outbox_window::flow_id(entry->to, entry->flow)))
      woken_.merge(waiting.mapped());
  return entry;
}

void outbox::discard(queue& from, const queue_item& item) {
  if (auto found = window_.queued().find(item.position.number);
      found != window_.queued().end())
    withdraw(found->second);
  data_.queues().remove(from, item);
  if (from.count > 0)
    woken_.insert(from.id.text());
}

outgoing_ptr outbox::finish(sequence number) {
  auto entry = withdraw(number);
  if (entry)
    failures_in_a_row_.erase(entry->to.name);
  if (entry && entry->queued_at) {
    auto& queues = data_.queues();
    auto from = queues.get(queue_for(entry->sender, *entry));
    discard(from, queues.item_at(from, *entry->queued_at).value());
    queues.save(from);
  }
  return entry;
}

// If the effects of many keys fail and none succeeds, the service is down, and
// quick retries would only add load.
uptime outbox::retry_time(const queue& in, unsigned failures) {
  using namespace std::chrono_literals;
  auto keys =
      std::min({failures_in_a_row_[in.id.to.name]++,
                data_.queues().total_like(in.id).queues, std::uint64_t{3000}});
  return context_.clock
         + std::max<uptime>(std::chrono::ceil<uptime>(effect_backoff(failures)),
                            20ms * keys);
}

void outbox::put_back(sequence number, bool has_failed) {
  auto entry = withdraw(number);
  if (!entry)
    return;
  auto& queues = data_.queues();
  auto to = queues.get(queue_for(entry->sender, *entry));
  if (to.count == 0)
    await_own_entries(to);
  if (has_failed && entry->since != wall_time{})
    to.failed(entry->since);
  if (!entry->queued_at) {
    auto item = to_item(*entry);
    if (has_failed)
      item.position.at = retry_time(to, ++item.failures);
    queues.add(to, std::move(item));
  } else if (has_failed) {
    auto item = queues.item_at(to, *entry->queued_at).value();
    ++item.failures;
    queues.move(to, std::move(item), retry_time(to, entry->failures + 1));
  }
  if (to.count == 1)
    return admit(std::move(to), false);
  queues.save(to);
  woken_.insert(to.id.text());
}

} // namespace troupe::entities
