#include <troupe/runtime/store/state_writer.hpp>

#include <algorithm>
#include <unordered_map>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/keep.pb.h>

namespace troupe::storage {

namespace {

template <class F>
void each_field(std::string_view message, std::uint64_t id, F use) {
  for (replication::wire_field field; take_field(message, field);)
    if (field.id == id)
      use(field.bytes);
  if (!message.empty())
    throw entities::malformed_data{};
}

std::string_view field_of(std::string_view message, std::uint64_t id) {
  std::string_view last;
  each_field(message, id, [&](auto bytes) { last = bytes; });
  return last;
}

/// The last write to each record.
class coalesced_writes {
public:
  void add_offset(std::string_view offset) {
    add(entities::table::places,
        field_of(offset, proto::StreamPlace::kStreamFieldNumber), offset);
  }

  void add_entry(std::string_view entry) {
    each_field(entry, proto::KeptEvents::kEventsFieldNumber, [&](auto event) {
      if (field_of(event, proto::KeptEvent::kTypeFieldNumber)
          != "troupe.proto.EntityWrites")
        throw entities::malformed_data{};
      auto data = field_of(event, proto::KeptEvent::kDataFieldNumber);
      entities::each_write(
          field_of(data, proto::EntityWrites::kWritesFieldNumber),
          [&](auto... write) { add(write...); });
    });
    each_field(entry, proto::KeptEvents::kPlaceFieldNumber,
               [&](auto offset) { add_offset(offset); });
  }

  /// Sorted, which the store inserts fastest.
  std::vector<change> changes(partition_key key) const {
    std::vector<change> all;
    all.reserve(last_.size() + 1);
    for (auto& [name, value] : last_)
      all.push_back(
          {record_store::key_of(key, name.first, name.second), value});
    std::ranges::sort(all, {}, &change::key);
    return all;
  }

private:
  using record_name = std::pair<entities::table, std::string_view>;
  struct hash {
    std::size_t operator()(const record_name& name) const {
      return std::hash<std::string_view>{}(name.second);
    }
  };

  void add(entities::table in, std::string_view key, record_value value) {
    last_[{in, key}] = value;
  }

  std::unordered_map<record_name, record_value, hash> last_;
};

// The partition has no position until it is complete.
void write_snapshot(record_store& to, partition_key key, std::string_view list,
                    const std::function<void()>& before_batch) {
  constexpr std::size_t batch_bytes = 1u << 20;
  std::vector<change> batch;
  std::size_t bytes = 0;
  entities::each_write(list, [&](auto in, auto name, record_value value) {
    batch.push_back({record_store::key_of(key, in, name), value});
    bytes += sizeof(change) + name.size() + value.value_or("").size();
    if (bytes >= batch_bytes) {
      before_batch();
      to.write(key, std::exchange(batch, {}), {});
      bytes = 0;
    }
  });
  to.write(key, std::move(batch), {});
}

} // namespace

void write_state(record_store& to, partition_key key, std::string_view state,
                 const std::function<void()>& before_batch) {
  using fields = proto::KeptState;
  coalesced_writes writes;
  each_field(state, fields::kSavedFieldNumber,
             [&](auto list) { write_snapshot(to, key, list, before_batch); });
  each_field(state, fields::kPlacesFieldNumber,
             [&](auto offset) { writes.add_offset(offset); });
  each_field(state, fields::kEventsFieldNumber,
             [&](auto entry) { writes.add_entry(entry); });
  before_batch();
  to.write(key, writes.changes(key), replication::last_entry_of(state));
}

} // namespace troupe::storage
