#include <troupe/runtime/store/state_format.hpp>

#include <troupe/proto/entity.pb.h>
#include <troupe/proto/keep.pb.h>

namespace troupe::storage {

namespace {

constexpr std::string_view writes_type = "troupe.proto.EntityWrites";

std::string_view field_of(std::string_view message, std::uint64_t id) {
  std::string_view last;
  each_field(message,
             [&](auto& field) { last = field.id == id ? field.bytes : last; });
  return last;
}

void visit_offset(std::string_view offset, const write_visitor& visit) {
  visit(entities::table::places,
        field_of(offset, proto::StreamPlace::kStreamFieldNumber), {offset});
}

void visit_entry(std::string_view entry, const write_visitor& visit) {
  std::optional<std::string_view> offset;
  each_field(entry, [&](auto& field) {
    if (field.id == proto::KeptEvents::kPlaceFieldNumber)
      offset = field.bytes;
    if (field.id == proto::KeptEvents::kTopicsFieldNumber)
      visit(entities::table::topics, {},
            {field.bytes.empty() ? entities::record_value{} : field.bytes});
    if (field.id != proto::KeptEvents::kEventsFieldNumber)
      return;
    if (field_of(field.bytes, proto::KeptEvent::kTypeFieldNumber)
        != writes_type)
      throw entities::malformed_data{};
    auto data = field_of(field.bytes, proto::KeptEvent::kDataFieldNumber);
    entities::each_write(
        field_of(data, proto::EntityWrites::kWritesFieldNumber),
        std::cref(visit));
  });
  if (offset)
    visit_offset(*offset, visit);
}

} // namespace

void each_write_in(const replication::wire_field& field,
                   const write_visitor& visit) {
  if (field.id == proto::KeptState::kSavedFieldNumber)
    entities::each_write(field.bytes, std::cref(visit));
  else if (field.id == proto::KeptState::kEventsFieldNumber)
    visit_entry(field.bytes, visit);
  else if (field.id == proto::KeptState::kPlacesFieldNumber)
    visit_offset(field.bytes, visit);
}

// Builds the nested messages from the inside, without copies of the list.
void put_entry(std::string& state, std::string_view list) {
  std::string head;
  auto wrap = [&](std::uint64_t id, std::string before = {}) {
    replication::begin_bytes_field(before, id, head.size() + list.size());
    head.insert(0, before);
  };
  std::string type;
  replication::begin_bytes_field(type, proto::KeptEvent::kTypeFieldNumber,
                                 writes_type.size());
  wrap(proto::EntityWrites::kWritesFieldNumber);
  wrap(proto::KeptEvent::kDataFieldNumber, type.append(writes_type));
  wrap(proto::KeptEvents::kEventsFieldNumber);
  wrap(proto::KeptState::kEventsFieldNumber);
  state.append(head).append(list);
}

} // namespace troupe::storage
