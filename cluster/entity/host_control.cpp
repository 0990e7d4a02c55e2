// The calls that a host answers itself: see proto/entity.proto.
#include <algorithm>

#include <troupe/cluster/entity/control.hpp>
#include <troupe/cluster/entity/host.hpp>
#include <troupe/cluster/entity/pages.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

bool is_job_of(const outgoing& entry, std::string_view key) {
  return entry.is_job() && entry.sender == key;
}

/// Fills one list of an EntityDetails up to its limits.
class item_list {
public:
  using item = proto::EntityDetails::Item;

  explicit item_list(google::protobuf::RepeatedPtrField<item>* items)
      : items_(*items) {}

  /// Null if the list is full.
  template <class Record>
  item* add(const std::string& name, const Record& record) {
    if (items_.size() >= 100 || bytes_ >= value_bytes_max)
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

} // namespace

bool host::is_query(const batch_item& item) {
  return item.kind == item_kind::control
         && (item.type == scan_type || item.type == inspect_type);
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
  } else if (proto::ScrubReplies scrub; is(scrub_type, scrub)) {
    if (!splitter_.is_settled()) // it may have copies of erased entities
      return is_being_split;
    data_.scrub_clients(now_.wall);
    scrub.set_from(data_.recorded().scrub(scrub.from(), data_.states()));
    control_reply_ = scrub.SerializeAsString();
  } else if (item.type == import_type) {
    static constexpr method import{.request_type = import_type,
                                   .reply_type = {},
                                   .handler = import_record};
    return executor_.call(item, &import);
  } else if (proto::RetryParked retry; is(retry_type, retry)) {
    if (!retry.skip_id().empty())
      return skip_job(item.key, retry.skip_id());
    if (retry.skip() == 0 ? !data_.inbox_of(item.key)
                          : !data_.erase_parked(item.key, retry.skip()))
      return {errc::conflict, {}, "the entity has no such parked message"};
    executor_.retry_now(item.key);
  } else if (item.type != claim_type) {
    return {errc::unknown_type, {}, "the owner's release lacks this command"};
  }
  return {errc::none, {}, control_reply_};
}

outcome host::skip_job(std::string_view key, std::string_view id) {
  for (auto& [number, entry] : data_.outbox())
    if (is_job_of(*entry, key) && id_of(source_, *entry) == id) {
      data_.erase_outgoing(number);
      return {};
    }
  return {
      errc::conflict, {}, "the entity has no unfinished effect with this id"};
}

std::string host::inspect(std::string_view key) {
  proto::EntityDetails details;
  details.mutable_state()->set_type(std::string{type_.state_type});
  if (auto state = data_.states().find(key)) {
    details.set_stored(true);
    details.mutable_state()->set_payload(std::string{*state});
  }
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
  for (auto& [number, entry] : data_.outbox())
    if (is_job_of(*entry, key))
      effects.add(id_of(source_, *entry), *entry);
  if (auto* waiting = data_.inbox_of(key)) {
    details.set_parked_count(waiting->messages.size());
    item_list parked{details.mutable_parked()};
    for (auto& [number, message] : waiting->messages)
      if (auto* added = parked.add(message.timer_name, message))
        added->set_number(number);
    if (auto* retry = executor_.retries().find(key)) {
      details.set_attempts(retry->attempts);
      details.set_error(retry->error);
    }
  }
  return details.SerializeAsString();
}

} // namespace troupe::entities
