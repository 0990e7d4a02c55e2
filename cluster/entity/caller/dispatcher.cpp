#include <troupe/cluster/entity/caller/dispatcher.hpp>

#include <algorithm>
#include <utility>

namespace troupe::entities {

dispatcher::dispatcher(std::string client, directory& regions,
                       std::size_t batch_bytes, wave_config waves)
    : client_(std::move(client)),
      directory_(regions),
      batch_bytes_(batch_bytes),
      waves_(waves) {
}

// Messages to an unknown region wait in a single channel until it is known.
auto dispatcher::region_of(std::string_view name) -> region_entry& {
  auto found = regions_.find(name);
  if (found == regions_.end()) {
    auto layout = directory_.layout_of(name);
    layout.count = std::max(layout.count, 1u);
    found = regions_.emplace(name, region_routes{layout}).first;
  }
  return *found;
}

auto dispatcher::route_of(region_entry& region, const call& request,
                          const outgoing* message) -> route& {
  auto& [layout, is_durable, calls, messages, transfers] = region.second;
  if (message && message->to.kind == target_kind::child) {
    auto& found = transfers[message->to.partition];
    if (!found)
      found.reset(new route{
          region.first, message->to.partition, 0, {last_order_, batch_bytes_}});
    return *found;
  }
  auto p = request.partition
               ? layout.partition_for_hash(*request.partition)
               : layout.partition_for(message ? message->key : request.key);
  auto& routes = message ? messages : calls;
  routes.resize(layout.count);
  auto& found = routes[p];
  if (!found)
    found.reset(new route{
        region.first, p, layout.modulus_of(p), {last_order_, batch_bytes_}});
  // The number of messages varies, so a wave would often wait in vain.
  found->has_durable_calls = is_durable && !message;
  return *found;
}

// Only the channels whose keys have changed are divided.
void dispatcher::regroup(region_entry& region, key_layout next) {
  auto items = take_routes(region, [&](route& to) {
    return to.modulus == 0 ? to.queue.empty()
                           : to.partition >= next.count
                                 || to.modulus != next.modulus_of(to.partition);
  });
  region.second.layout = next;
  for (auto& item : items) {
    auto& to = route_of(region, item->request, item->message.get());
    push(to, std::move(item));
  }
}

void dispatcher::push(route& to, queued_item_ptr item) {
  bool was_ready = to.queue.can_send();
  to.queue.push(std::move(item));
  if (was_ready)
    waves_.became_ready(1);
  else
    add_ready(to);
  if (!std::exchange(to.is_active, true))
    active_.push_back(&to);
}

void dispatcher::add_ready(route& to) {
  if (!to.queue.can_send())
    return;
  ready_.push_back(&to);
  if (to.is_paced())
    waves_.became_ready(to.queue.size());
  else
    waves_.hurry();
}

failure dispatcher::add_call(moment now, call& request) {
  auto known = regions_.find(request.region);
  if (known == regions_.end()
      && directory_.layout_of(request.region).count == 0)
    return {errc::unknown_region,
            "no node hosts the entity '" + std::string{request.region} + "'",
            {}};
  auto& to =
      route_of(known != regions_.end() ? *known : region_of(request.region),
               request, nullptr);
  auto bytes = request.bytes();
  // Each partition leaves as much as it takes. [INV-TURN-6]
  if (call_bytes_ + std::max(bytes, to.queue.call_bytes()) > queued_bytes_max
      || !to.queue.has_room(request))
    return {errc::overloaded, "too many calls of this node are waiting", {}};
  call_bytes_ += bytes;
  auto deadline = now.steady + request.timeout;
  push(to,
       queued_item_ptr{new queued_item{++last_order_, bytes, now.wall, deadline,
                                       false, std::move(request)}});
  return {};
}

void dispatcher::add_message(std::shared_ptr<message_source> source,
                             outgoing_ptr entry) {
  auto item = std::make_unique<queued_item>();
  auto& to = route_of(region_of(entry->to.name), item->request, entry.get());
  item->number = item->order = ++last_order_;
  item->message = std::move(entry);
  item->source = std::move(source);
  push(to, std::move(item));
}

auto dispatcher::take_batches(moment now) -> std::vector<batch> {
  std::vector<batch> batches;
  batches.reserve(ready_.size());
  auto first_batch = last_batch_ + 1;
  std::size_t paced_items = 0;
  bool with_deadlines = directory_.takes_deadlines();
  for (auto* to : ready_) {
    if (!to->queue.can_send())
      continue;
    auto bytes = to->queue.take_batch(
        now.steady, {to->modulus, client_, {}, now.wall}, with_deadlines);
    if (bytes.empty())
      continue;
    to->batch_id = ++last_batch_;
    auto items = to->is_paced() ? to->queue.items_in_flight() : 0;
    in_flight_.emplace_hint(in_flight_.end(), to->batch_id, flight{to, items});
    paced_items += items;
    batches.push_back({to->batch_id, to->region, to->partition,
                       std::move(bytes),
                       to->has_durable_calls && to->queue.can_reorder()
                           ? request_kind::impatient_batch
                           : request_kind::batch});
  }
  ready_.clear();
  waves_.sent(now.steady, first_batch, paced_items);
  return batches;
}

auto dispatcher::take_flight(std::uint64_t id) -> route* {
  auto found = in_flight_.extract(id);
  if (!found)
    return nullptr;
  waves_.ended(id, found.mapped().paced_items);
  return found.mapped().to;
}

void dispatcher::release(const finished_calls& calls) {
  for (auto& one : calls)
    call_bytes_ -= one.item->bytes;
}

finished_calls dispatcher::answered(moment now, std::uint64_t id,
                                    std::string_view reply) {
  finished_calls out;
  if (auto* to = take_flight(id)) {
    auto unsent = to->queue.size() - to->queue.items_in_flight();
    for (auto& one : to->queue.answered(now.steady, reply, out)) {
      std::string bytes;
      batch_header{to->modulus, client_, now.wall, now.wall}.write(bytes);
      reads_.push_back(
          {to->region, to->partition, bytes + one.item, std::move(one.key)});
    }
    to->is_slow = waves_.is_overtaken(id) || to->queue.size() > unsent;
    waves_.answered(now.steady);
    add_ready(*to);
  }
  release(out);
  return out;
}

void dispatcher::failed(moment now, std::uint64_t id, errc code,
                        std::string_view text) {
  if (auto* to = take_flight(id))
    to->queue.failed(now.steady, code, text);
}

// If the region has grown meanwhile, the key's calls no longer wait.
void dispatcher::read_ended(const read& request, bool has_succeeded) {
  auto& routes = region_of(request.region).second.calls;
  if (request.partition >= routes.size() || !routes[request.partition])
    return;
  auto& to = *routes[request.partition];
  bool was_ready = to.queue.can_send();
  to.queue.resume(request.key, has_succeeded);
  if (!was_ready)
    add_ready(to);
}

finished_calls dispatcher::tick(moment now) {
  for (auto& region : regions_) {
    region.second.is_durable = directory_.is_durable(region.first);
    if (auto next = directory_.layout_of(region.first);
        next.count > 0 && next != region.second.layout)
      regroup(region, next);
  }
  finished_calls out;
  for (auto* to : active_) {
    bool was_ready = to->queue.can_send();
    if (directory_.is_blocked_by_restart(to->region, to->partition))
      to->queue.give_up_calls(errc::stopping, "the calling node is restarting",
                              out);
    to->queue.tick(now.steady, out);
    if (!to->queue.awaits_reply())
      take_flight(to->batch_id);
    if (was_ready)
      ready_.push_back(to);
    else
      add_ready(*to);
    to->is_active = !to->queue.empty();
  }
  std::erase_if(active_, [](route* to) { return !to->is_active; });
  release(out);
  return out;
}

// Destroys these routes, and returns their items in the original order.
std::vector<queued_item_ptr>
dispatcher::take_routes(region_entry& region,
                        const std::function<bool(route&)>& which) {
  auto is_taken = [&](route* to) {
    return to->region == region.first && which(*to);
  };
  std::erase_if(ready_, is_taken);
  std::erase_if(active_, is_taken);
  std::vector<queued_item_ptr> items;
  auto take = [&](std::unique_ptr<route>& to) {
    if (!to || !which(*to))
      return;
    take_flight(to->batch_id);
    for (auto& item : to->queue.take_all())
      items.push_back(std::move(item));
    to.reset();
  };
  std::ranges::for_each(region.second.calls, take);
  std::ranges::for_each(region.second.messages, take);
  auto& transfers = region.second.transfers;
  for (auto& [child, to] : transfers)
    take(to);
  std::erase_if(transfers, [](auto& one) { return !one.second; });
  std::sort(items.begin(), items.end(),
            [](auto& x, auto& y) { return x->number < y->number; });
  return items;
}

finished_calls dispatcher::stop(errc code, const std::string& text) {
  finished_calls out;
  for (auto& region : regions_)
    for (auto& item : take_all(region))
      if (!item->message)
        out.push_back(give_up(std::move(item), code, text));
  release(out);
  return out;
}

std::vector<outgoing_ptr> dispatcher::discard(std::string_view region,
                                              finished_calls& out) {
  std::vector<outgoing_ptr> messages;
  for (auto& item : take_all(region_of(region)))
    if (item->message) {
      item->source->acknowledged(item->message->number);
      if (item->message->is_probe())
        item->source->reported(*item->message, {});
      else if (item->message->to.kind != target_kind::child)
        messages.push_back(item->message);
    } else {
      call_bytes_ -= item->bytes;
      item->may_have_run = false; // its effect is deleted too
      out.push_back(give_up(std::move(item), errc::unknown_region,
                            "the region was deleted"));
    }
  return messages;
}

bool dispatcher::has_call_up_to(std::uint64_t order) const {
  return std::any_of(active_.begin(), active_.end(),
                     [&](auto* to) { return to->queue.has_call_up_to(order); });
}

text_map<std::string> dispatcher::stalled_since(channel::time before) const {
  text_map<std::string> errors;
  for (auto* to : active_)
    if (auto error = to->queue.stalled_since(before); !error.empty())
      errors.emplace(to->region, error);
  return errors;
}

} // namespace troupe::entities
