// The calls that a host answers itself: see proto/entity.proto.
#include <algorithm>

#include <troupe/cluster/entity/control/pages.hpp>
#include <troupe/cluster/entity/control/pending_walk.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/host.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

bool is_effect_of(const outgoing& entry, std::string_view key) {
  return entry.is_external() && !entry.queued_at && entry.sender == key;
}

/// Fills one list of an EntityDetails up to its limits.
class item_list {
public:
  using item = proto::EntityDetails::Item;

  explicit item_list(google::protobuf::RepeatedPtrField<item>* items)
      : items_(*items) {}

  bool is_full() const {
    return items_.size() >= 100 || bytes_ >= value_bytes_max;
  }

  /// Null if the list is full.
  template <class Record>
  item* add(const std::string& name, const Record& record) {
    if (is_full())
      return nullptr;
    bytes_ += record.payload.size();
    auto* added = items_.Add();
    added->set_name(name);
    added->set_type(record.type);
    added->set_payload(record.payload);
    return added;
  }

private:
  google::protobuf::RepeatedPtrField<item>& items_;
  std::size_t bytes_ = 0;
};

void list_items(queue_table& queues, queue& from, item_list& to) {
  queues.each(from, [&](queue_item& item) {
    queues.load(from, item);
    if (auto* added = to.add(item.name, item); added && from.is_parked)
      added->set_number(item.position.number);
    return !to.is_full();
  });
}

} // namespace

bool host::is_query(const batch_item& item) {
  return item.kind == item_kind::control
         && (item.type == scan_type || item.type == inspect_type
             || item.type == read_pending_type || item.type == read_map_type
             || item.type == read_views_type);
}

outcome host::run_control(const batch_item& item) {
  auto is = [&](std::string_view type, auto& request) {
    return item.type == type
           && request.ParseFromString(std::string{item.payload});
  };
  control_reply_.clear();
  if (item.type == erase_type) {
    executor_.erase(item.key);
  } else if (item.type == inspect_type) {
    control_reply_ = inspect(item.key);
  } else if (proto::ScanEntities scan; is(scan_type, scan)) {
    if (scan.modulus() > splitter_.modulus())
      return is_being_split;
    control_reply_ =
        page_of(data_, type_, {config_.partition, splitter_.modulus()}, scan)
            .SerializeAsString();
  } else if (is(change_pending_type, scan)
             || (is(read_pending_type, scan)
                 && scan.pending().action()
                        <= proto::PendingCommand::ACTION_COUNT)) {
    return run_pending(scan);
  } else if (proto::ReadMap map; is(read_map_type, map)) {
    proto::EntityPage page;
    return control_result(read_map(data_, item.key, map, page), page);
  } else if (proto::ViewCommand views;
             is(change_views_type, views)
             || (is(read_views_type, views)
                 && views.action() == views.ACTION_UNSPECIFIED)) {
    return run_view_command(views);
  } else if (proto::ScrubReplies scrub; is(scrub_type, scrub)) {
    if (!splitter_.is_settled()) // it may have copies of erased entities
      return is_being_split;
    // The cursors come first, and all their pages have the least key.
    const std::string least(1, '\0');
    scrub.set_from(scrub.from() <= least
                           && data_.clients().scrub(now_.wall, data_.running)
                       ? least
                       : data_.recorded().scrub(scrub.from(), data_.states()));
    control_reply_ = scrub.SerializeAsString();
  } else if (item.type == import_type) {
    static constexpr method import{.request_type = import_type,
                                   .reply_type = {},
                                   .handler = import_record};
    return executor_.call(item, &import);
  } else if (proto::ResolveHold decision; is(resolve_hold_type, decision)) {
    return gate_.resolve(item.key, decision);
  } else if (proto::RetryParked retry; is(retry_type, retry)) {
    return retry.skip_id().empty() ? retry_parked(item.key, retry.skip())
                                   : skip_effect(item.key, retry.skip_id());
  } else if (item.type != claim_type) {
    return {errc::unknown_type, {}, "the owner's release lacks this command"};
  }
  return {errc::none, {}, control_reply_};
}

outcome host::control_result(failure why,
                             const google::protobuf::Message& reply) {
  control_reply_ = why ? std::move(why.detail) : reply.SerializeAsString();
  return {why.code, {}, control_reply_};
}

// The report of a change has only the views of that name.
outcome host::run_view_command(const proto::ViewCommand& command) {
  proto::ViewReport report;
  if (command.modulus() > splitter_.modulus())
    return is_being_split;
  report.set_is_split(command.modulus() < splitter_.modulus());
  if (report.is_split())
    return control_result({}, report);
  auto why = command.action() == command.ACTION_UNSPECIFIED
                 ? failure{}
                 : views_.obey(command);
  return control_result(why,
                        report_views(data_, now_.wall, command.view().name()));
}

outcome host::run_pending(const proto::ScanEntities& request) {
  using command = proto::PendingCommand;
  auto action = request.pending().action();
  auto& filter = request.pending().filter();
  proto::EntityPage page;
  if (request.modulus() > splitter_.modulus())
    return is_being_split;
  if (std::max(filter.key().size(), filter.type().size()) > key_bytes_max)
    return {errc::key_too_long, {}, "the key or type is longer than 1 KiB"};
  if (request.modulus() < splitter_.modulus()) { // [INV-SPLIT-7]
    page.set_is_split(true);
  } else if (action == command::ACTION_COUNT
             || action == command::ACTION_DROP) {
    page = pending_walk{context_, inboxes_, outbox_, request.pending()}.run(
        request.from());
  } else if (action == command::ACTION_PAUSE
             || action == command::ACTION_RESUME) {
    if (!data_.pages_queues())
      return {errc::wrong_state,
              {},
              "pauses need map level 15: upgrade all nodes, then run troupectl "
              "upgrade finish"};
    auto next = data_.pauses();
    if (action == command::ACTION_RESUME)
      next.resume(filter);
    else if ((!filter.has_key() || splitter_.owns(filter.key()))
             && !next.pause(filter))
      return {
          errc::wrong_state,
          {},
          "a partition has 64 pauses already: resume some, or pause by type"};
    data_.set_pauses(std::move(next));
  } else if (auto& found = survey_.result()) {
    *page.mutable_pending() = found->report;
  }
  *page.mutable_pending()->mutable_pauses() = data_.pauses().stored.filters();
  control_reply_ = page.SerializeAsString();
  return {errc::none, {}, control_reply_};
}

outcome host::retry_parked(std::string_view key, std::uint64_t skip) {
  auto& queues = data_.queues();
  auto inbox = queues.get({std::string{key}});
  auto skipped = queues.item_at(inbox, {{}, skip});
  if (queues.read(inbox, 1).empty() || (skip != 0 && !skipped))
    return {errc::conflict, {}, "the entity has no such parked message"};
  if (skipped)
    inboxes_.discard(inbox, *skipped);
  inbox.wait_in(line_name(line_kind::ready), context_.clock);
  queues.save(inbox);
  return {};
}

outcome host::skip_effect(std::string_view key, std::string_view id) {
  for (auto& [number, entry] : data_.window().entries())
    if (is_effect_of(*entry, key) && id_of(source(), *entry) == id) {
      if (context_.is_numbered(*entry) && number <= data_.split.last_shared)
        return {errc::conflict,
                {},
                "a split has copied this message; remove all copies: troupectl "
                "pending REGION --kind effects --key KEY --drop"};
      outbox_.withdraw(number);
      return {};
    }
  auto& queues = data_.queues();
  for (auto& one :
       queues.list(joined_fields(key, queue_kind::external), {}, SIZE_MAX))
    if (!queues.named(one, id).empty()) {
      queues.each(one, [&](const queue_item& item) {
        if (item.name == id)
          outbox_.discard(one, item);
        return item.name != id;
      });
      queues.save(one);
      return {};
    }
  return {
      errc::conflict, {}, "the entity has no unfinished effect with this id"};
}

void host::inspect_hold(std::string_view key, proto::EntityDetails& to) {
  if (!data_.holds().has(key))
    return;
  auto held = hold::from(data_.holds().records.find(key).value());
  auto plan = transaction_plan::from(held.plan);
  auto& shown = *to.mutable_hold();
  shown.mutable_transaction()->assign(plan.id);
  shown.set_age_ms(std::max(now_.wall - held.since, uptime{}).count());
  for (auto& step : plan.steps) {
    auto& party = *shown.add_entities();
    party.mutable_region()->assign(step.region);
    party.mutable_key()->assign(step.key);
  }
}

std::string host::inspect(std::string_view key) {
  proto::EntityDetails details;
  details.mutable_state()->set_type(std::string{type_.state_type});
  if (auto state = data_.states().find(key)) {
    details.set_stored(true);
    details.mutable_state()->set_payload(std::string{*state});
  }
  inspect_hold(key, details);
  item_list timers{details.mutable_timers()};
  for (auto& [name, fires_at] : data_.timers().of(key)) {
    auto one = data_.timers().get(key, name, fires_at);
    if (auto* added = timers.add(name, one)) {
      added->set_due_ms(std::min(one.due, fires_at).time_since_epoch().count());
      added->set_period_ms(one.period.count());
    }
  }
  for (auto& [name, summary] : maps_of(data_, key)) {
    auto& added = *details.add_maps();
    added.set_name(name);
    added.set_type(summary.value_type);
    added.set_number(summary.size);
  }
  item_list effects{details.mutable_effects()};
  for (auto& [number, entry] : data_.window().entries())
    if (is_effect_of(*entry, key)) {
      effects.add(id_of(source(), *entry), *entry);
      details.set_effect_count(details.effect_count() + 1);
    } else if (!entry->is_external() && entry->flow == flow_of(key)) {
      details.set_unsent_count(details.unsent_count() + 1); // in transit
    }
  auto& queues = data_.queues();
  for (auto& one : queues.list(joined_fields(key), {}, SIZE_MAX))
    if (one.is_parked) {
      item_list parked{details.mutable_parked()};
      list_items(queues, one, parked);
      details.set_parked_count(one.count);
      details.set_attempts(one.attempts);
      details.set_error(one.error);
    } else if (one.id.kind == queue_kind::inbox) {
      details.set_waiting_count(one.count);
    } else if (one.id.kind == queue_kind::unsent) {
      details.set_unsent_count(details.unsent_count() + one.count);
    } else if (one.id.kind == queue_kind::external) {
      list_items(queues, one, effects);
      details.set_effect_count(details.effect_count() + one.count);
    }
  return details.SerializeAsString();
}

} // namespace troupe::entities
