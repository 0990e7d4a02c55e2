// Shows one entity with its timers, maps, hold and pending work.
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/jobs/job_report.hpp>
#include <troupe/cluster/entity/store/map_changes.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

namespace {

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

  void add(item described) {
    bytes_ += described.ByteSizeLong();
    *items_.Add() = std::move(described);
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

void list_jobs(host_parts& host, queue& from, item_list& to) {
  host.data.queues().each(from, [&](const queue_item& item) {
    if (!to.is_full())
      to.add(
          describe_job(host.context, host.job_calls,
                       host.data.jobs().find({from.id.key, item.name}).value(),
                       value_bytes_max));
    return !to.is_full();
  });
}

void describe_step(host_parts& host, const open_step& step,
                   proto::EntityDetails::Hold& to) {
  to.mutable_transaction()->assign(step.plan.id);
  to.set_age_ms(
      std::max(host.context.now.wall - step.record.since, uptime{}).count());
  for (auto& one : step.plan.steps)
    if (one.region.empty()) {
      to.set_lacks_entities(true);
    } else {
      auto& party = *to.add_entities();
      party.mutable_region()->assign(one.region);
      party.mutable_key()->assign(one.key);
    }
  if (step.record.decided != decision::none)
    to.set_commits(step.record.decided == decision::commit);
  to.set_obstacle(host.steps.check_later_steps(step.plan).detail);
}

void inspect_steps(host_parts& host, std::string_view key,
                   proto::EntityDetails& to) {
  if (auto& holds = host.data.holds(); holds.has(key))
    describe_step(host, {holds, std::string{key}}, *to.mutable_hold());
  auto& receipts = host.data.receipts();
  auto prefix = joined_fields(key);
  for (auto next = receipts.keys().lower_bound(prefix);
       next != receipts.keys().end() && next->first.starts_with(prefix);
       ++next) {
    to.set_receipt_count(to.receipt_count() + 1);
    if (receipts.is_overdue(next->second)
        && std::cmp_less(to.receipts_size(), listed_receipts_max))
      describe_step(host, {receipts, next->first}, *to.add_receipts());
  }
}

void inspect_object(host_parts& host, std::string_view key,
                    proto::EntityDetails& to) {
  auto head = host.context.object_records.head_of(key);
  auto& shown = *to.mutable_object();
  shown.set_snapshot_bytes(head.snapshot_bytes);
  shown.set_event_bytes(head.event_bytes);
  if (!host.transfers)
    return shown.set_remark("another release has stored it as an object");
  if (auto* cached = host.context.objects->cache().find(key))
    shown.set_memory_bytes(cached->bytes);
  auto form = host.transfers->small_form(key, shown_object_bytes);
  if (!form)
    shown.set_remark("this program cannot read it: "
                     + for_people(form.error()));
  else if (!*form)
    shown.set_remark("it is too large to show; troupectl export has it");
  else
    to.mutable_state()->set_payload(**std::move(form));
}

} // namespace

control_reply inspect_entity(host_parts& host, const batch_item& call) {
  auto key = call.key;
  proto::EntityDetails details;
  details.mutable_state()->set_type(std::string{host.context.type.state_type});
  auto state = host.data.states().find(key);
  details.set_stored(state.has_value());
  if (host.transfers || (state && object_head::is_head(*state)))
    inspect_object(host, key, details);
  else if (state)
    details.mutable_state()->set_payload(std::string{*state});
  inspect_steps(host, key, details);
  item_list timers{details.mutable_timers()};
  for (auto& [name, fires_at] : host.data.timers().of(key)) {
    auto one = host.data.timers().get(key, name, fires_at);
    if (auto* added = timers.add(name, one)) {
      added->set_due_ms(std::min(one.due, fires_at).time_since_epoch().count());
      added->set_period_ms(one.period.count());
    }
  }
  for (auto& [name, summary] : maps_of(host.data, key)) {
    auto& added = *details.add_maps();
    added.set_name(name);
    added.set_type(summary.value_type);
    added.set_number(summary.size);
  }
  item_list effects{details.mutable_effects()};
  for (auto& [number, entry] : host.data.window().entries())
    if (entry->is_unqueued_external() && entry->sender == key) {
      effects.add(id_of(host.context.source, *entry), *entry);
      details.set_effect_count(details.effect_count() + 1);
    } else if (!entry->is_external() && entry->flow == flow_of(key)
               && entry->type != job_call_type) {
      details.set_unsent_count(details.unsent_count() + 1); // in transit
    }
  auto& queues = host.data.queues();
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
      if (one.id.to.kind == target_kind::job)
        list_jobs(host, one, effects);
      else
        list_items(queues, one, effects);
      details.set_effect_count(details.effect_count() + one.count);
    }
  return details;
}

} // namespace troupe::entities
