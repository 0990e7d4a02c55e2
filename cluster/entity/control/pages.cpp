#include <troupe/cluster/entity/control/pages.hpp>

#include <algorithm>
#include <set>

#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/store/map_changes.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

namespace {

std::string about_key(std::string_view key, std::string_view text) {
  return "key '" + for_people(key, 200) + "': " + for_people(text, 500);
}

std::string_view plain_state(std::string_view key, std::string_view state) {
  if (object_head::is_head(state))
    throw handler_refusal{
        {errc::conflict,
         about_key(key, "another release has stored it as an object"),
         {}}};
  return state;
}

class page_builder {
public:
  page_builder(store& data, key_range own, const proto::ScanEntities& request)
      : data_(data),
        own_(own),
        request_(request),
        left_(std::clamp(request.limit(), 1u, page_keys_max)) {}

  void list_keys() {
    auto& from = std::max(request_.prefix(), request_.from());
    auto add = [&](std::string_view key, std::string_view state) {
      if (!key.starts_with(request_.prefix()) || !has_room({}, key))
        return false;
      if (!own_.has(key))
        return true;
      bytes_ += page.add_keys()->assign(key).size();
      if (request_.with_states())
        bytes_ += page.add_states()->assign(plain_state(key, state)).size();
      return true;
    };
    if (request_.held())
      return list_held(from, add);
    if (!request_.parked())
      return data_.states().scan(from, prefix_end(request_.prefix()), add);
    list_parked();
  }

  // Timers come last, so that an imported timer finds its entity complete.
  void export_records(std::string_view state_type, object_transfers* objects) {
    if (request_.from().empty())
      count_omitted();
    if (!objects)
      export_table("1", table::states, [&](auto key, auto state) {
        add_record(key, state_type, plain_state(key, state));
      });
    else if (request_.from().starts_with('0'))
      export_large_object(state_type, *objects);
    else if (request_.from() < "2")
      export_objects(state_type, *objects);
    export_table("2", table::map_entries,
                 [&](auto key, auto value) { add_map_entry(key, value); });
    export_timers();
  }

  proto::EntityPage page;

private:
  // A busy entity always has some young receipts.
  void list_held(std::string_view from, const record_visitor& add) {
    std::set<std::string_view> keys;
    for (auto* steps : data_.holds_and_receipts())
      for (auto& [key, one] : steps->keys())
        if (steps == &data_.holds() || steps->is_overdue(one))
          keys.insert(steps->entity_of(key));
    for (auto next = keys.lower_bound(from);
         next != keys.end() && add(*next, {});)
      ++next;
  }

  // The keys are ordered by length first.
  void list_parked() {
    auto& queues = data_.queues();
    if (queues.total_of().parked_queues == 0)
      return;
    auto all = queues.list({}, joined_fields(request_.from()), page_keys_max);
    for (auto& one : all) {
      auto& key = one.id.key;
      if (!one.is_parked || !key.starts_with(request_.prefix())
          || !own_.has(key))
        continue;
      if (!has_room({}, key))
        return;
      bytes_ += page.add_keys()->assign(key).size();
    }
    if (all.size() < page_keys_max)
      return;
    for (auto& next :
         queues.list({}, prefix_end(joined_fields(all.back().id.key)), 1))
      page.set_next(next.id.key);
  }

  void count_omitted() {
    auto& queues = data_.queues();
    auto messages = queues.total_of(queue_kind::inbox).items
                    + queues.total_of(queue_kind::unsent).items;
    auto effects = queues.total_of(queue_kind::external).items;
    for (auto& [number, entry] : data_.window().entries()) {
      if (!entry->origin.empty())
        continue; // its first source counts it
      messages += entry->to.kind == target_kind::entity
                  && entry->type != job_call_type
                  && entry->type != job_reply_type;
      effects += entry->is_unqueued_external();
    }
    page.set_omitted_messages(messages);
    page.set_omitted_effects(effects);
  }

  bool has_room(std::string_view section, std::string_view key) {
    if (left_-- > 0 && bytes_ < value_bytes_max)
      return true;
    page.mutable_next()->assign(section).append(key);
    return false;
  }

  template <class F>
  void export_table(std::string_view section, table in, F add) {
    std::string_view from = request_.from();
    if (!page.next().empty() || from.substr(0, 1) > section)
      return;
    data_.paged(in).scan(from.starts_with(section) ? from.substr(1) : "", {},
                         [&](auto key, auto value) {
                           if (!has_room(section, key))
                             return false;
                           if (own_.has_hash(entity_hash(in, key)))
                             add(key, value);
                           return true;
                         });
  }

  // A large object ends the page, and continues in the section "0".
  void export_objects(std::string_view type, object_transfers& objects) {
    constexpr std::size_t effort = 4; // of a replay, beside that of a copy
    auto from = request_.from().empty() ? "" : request_.from().substr(1);
    for (std::optional<std::string> key;; from = *key + '\0') {
      std::size_t cost = 0;
      key.reset();
      data_.states().scan(from, {}, [&](auto name, auto state) {
        key = name;
        cost = object_head::from(state).cost();
        return false;
      });
      if (!key || !has_room("1", *key))
        return;
      if (!own_.has(*key))
        continue;
      auto form =
          objects.small_form(*key, effort * data_.limits.small_object_bytes);
      if (!form)
        page.add_unreadable(about_key(*key, form.error()));
      else if (*form)
        add_record(*key, type, **form);
      else
        return page.set_next(joined_fields('0', *key, 0, 0));
      bytes_ += (effort - 1) * cost;
    }
  }

  void export_large_object(std::string_view type, object_transfers& objects) {
    object_transfers::position at;
    if (auto from = std::string_view{request_.from()}.substr(1);
        !take_fields(from, at.key, at.id, at.offset))
      throw handler_refusal{
          {errc::malformed_message, "the scan's cursor is not valid", {}}};
    page.set_next('1' + at.key + '\0');
    if (!own_.has(at.key))
      return;
    auto found = objects.read(at);
    if (!found)
      return page.add_unreadable(about_key(at.key, found.error()));
    if (auto& record = found->record) {
      record->set_key(at.key);
      record->mutable_type()->assign(type);
      *page.add_records() = *std::move(record);
    }
    if (auto& next = found->next)
      page.set_next(joined_fields('0', next->key, next->id, next->offset));
  }

  proto::EntityRecord& add_record(std::string_view key, std::string_view type,
                                  std::string_view value) {
    bytes_ += key.size() + value.size();
    auto& record = *page.add_records();
    record.mutable_key()->assign(key);
    record.mutable_type()->assign(type);
    record.mutable_value()->assign(value);
    return record;
  }

  void add_map_entry(std::string_view key, std::string_view value) {
    std::string entity, name;
    read_fields(key, entity, name);
    auto summary = maps_of(data_, entity).at(name);
    auto& entry =
        *add_record(entity, summary.value_type, value).mutable_entry();
    entry.set_map(name);
    entry.set_key_kind(static_cast<std::uint32_t>(summary.keys));
    entry.mutable_key()->assign(key);
  }

  // The section "4" continues within the timers of one entity.
  void export_timers() {
    std::string_view from = request_.from(), first_key, first_name;
    if (!page.next().empty())
      return;
    if (from.starts_with('3'))
      first_key = from.substr(1);
    else if (char section = 0;
             from.starts_with('4')
             && !take_fields(from, section, first_key, first_name))
      return;
    data_.timers().names.scan(first_key, {}, [&](auto key, auto names) {
      return has_room("3", key)
             && (!own_.has(key)
                 || add_timers(key, names, key == first_key ? first_name : ""));
    });
  }

  // Returns false if the page has ended.
  bool add_timers(std::string_view key, std::string_view names,
                  std::string_view first_name) {
    for (auto& [name, fires_at] : timer_table::decode_names(names)) {
      if (name < first_name)
        continue;
      if (bytes_ >= value_bytes_max) {
        page.set_next(joined_fields('4', key, name));
        return false;
      }
      auto stored = data_.timers().get(key, name, fires_at);
      auto& added =
          *add_record(key, stored.type, stored.payload).mutable_timer();
      added.set_name(name);
      added.set_due_ms(
          std::min(stored.due, fires_at).time_since_epoch().count());
      added.set_period_ms(stored.period.count());
    }
    return true;
  }

  store& data_;
  key_range own_;
  const proto::ScanEntities& request_;
  std::uint32_t left_;
  std::size_t bytes_ = 0;
};

} // namespace

proto::EntityPage page_of(store& data, const entity_type& type, key_range own,
                          const proto::ScanEntities& request,
                          object_transfers* objects) {
  if (objects && request.with_states())
    throw handler_refusal{{errc::conflict,
                           "the states of entity '" + std::string{type.name}
                               + "' are objects, so a scan lists only its keys",
                           {}}};
  page_builder builder{data, own, request};
  if (request.modulus() < own.modulus) // [INV-SPLIT-7]
    builder.page.set_is_split(true);
  else if (request.records())
    builder.export_records(type.state_type, objects);
  else
    builder.list_keys();
  return std::move(builder.page);
}

control_reply scan_entities(host_parts& host, const batch_item& call) try {
  auto request = request_of<proto::ScanEntities>(call);
  if (!request)
    return unknown_command;
  key_range own{host.config.partition, host.splits.modulus()};
  if (request->modulus() > own.modulus)
    return is_being_split;
  return page_of(host.data, host.context.type, own, *request,
                 host.transfers ? &*host.transfers : nullptr);
} catch (const handler_refusal& error) {
  return {error.code, error.what()};
}

} // namespace troupe::entities
