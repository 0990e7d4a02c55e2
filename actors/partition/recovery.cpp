#include <troupe/actors/partition/recovery.hpp>

#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/state_parts.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/replication/checkpoint.hpp>

namespace troupe::replication {

// Commands are remembered even if the program has not called `once`, because it
// may do so in `on_start` or in its next release.
void recovery::remember(const proto::KeptCommand& command) {
  self_.own_commands().load(command);
}

void recovery::replay(proto::KeptEvents& entry) {
  if (entry.has_command())
    remember(entry.command());
  if (entry.has_topics())
    topics_ = std::move(*entry.mutable_topics());
  self_.load_registrations(entry);
  self_.events().replay(entry);
  if (entry.has_place())
    self_.own_feeds().done(read(entry.place()));
}

void recovery::load(const partition_state& stored) {
  if (!stored.present)
    return;
  auto on_snapshot = [&](std::string_view bytes) {
    self_.own_hooks().run_load(bytes);
    sizes_.snapshot_bytes += bytes.size();
  };
  auto on_rest = [&](proto::KeptState& part) {
    for (auto& command : part.commands()) {
      sizes_.snapshot_bytes += command.ByteSizeLong();
      remember(command);
    }
    for (auto& timer : part.timers())
      sizes_.snapshot_bytes += timer.ByteSizeLong();
    for (auto& record : part.records())
      sizes_.snapshot_bytes += record.ByteSizeLong();
    self_.load_registrations(part);
    for (auto& place : part.places())
      self_.own_feeds().done(read(place));
    for (auto& entry : *part.mutable_events())
      replay(entry);
    if (part.number() > 0)
      last_.index = part.number();
    if (part.epoch() > 0)
      last_.epoch = epoch{part.epoch()};
  };
  if (!read_in_parts(*stored.bytes, on_snapshot, on_rest))
    throw std::runtime_error{"what was kept of the partition makes no sense"};
  sizes_.entry_bytes = stored.bytes->size() - sizes_.snapshot_bytes;
}

void recovery::load_reference(const state_store& store,
                              std::string_view reference) {
  auto found = store.resolve(self_.key());
  if (!found.state)
    throw std::runtime_error{found.problem};
  load(*found.state);
  if (last_ != last_entry_of(reference))
    throw std::runtime_error{
        "this node's replica is not the one to start from"};
}

void recovery::load_replica(const state_store& store) {
  auto found = store.load(self_.key());
  if (!found.state && found.problem.empty())
    throw entries_missing{"this node's replica was deleted"};
  if (!found.state)
    throw std::runtime_error{found.problem};
  load(*found.state);
  has_loaded_replica_ = true;
  for (auto& records : std::exchange(early_records_, {}))
    follow(std::move(records));
}

void recovery::follow(std::string records) {
  if (!has_loaded_replica_)
    return early_records_.push_back(std::move(records));
  proto::KeptEvents entry;
  std::string_view rest{records};
  while (auto record = take_record(rest)) {
    bool is_entry = record->type == log_record::kind::entry;
    if (is_entry && record->index <= last_.index
        && record->epoch <= last_.epoch)
      continue;
    if (record->type == log_record::kind::snapshot) {
      sizes_ = {.snapshot_bytes = record->total};
      continue;
    }
    if (!is_entry
        || entry_id{record->previous_epoch, record->index - 1} != last_
        || !parse_protobuf(record->body, entry))
      throw entries_missing{"the owner's entries do not follow this state"};
    replay(entry);
    last_ = {record->epoch, record->index};
    sizes_.entry_bytes += record->body.size();
  }
}

} // namespace troupe::replication
