#pragma once

#include <troupe/runtime/management/fields.hpp>

/// Messages about entities.
namespace troupe::management {

struct empty_body {
  TROUPE_MESSAGE(empty_body, "Empty");
};

struct entity_page {
  TROUPE_MESSAGE(entity_page, "EntityPage");
  TROUPE_FIELD(names, keys){};
  TROUPE_FIELD(std::string, next, .if_default = null){}; // a cursor
  TROUPE_FIELD(std::optional<std::uint32_t>, missed, .if_default = omit){};
};

struct parked_position {
  TROUPE_MESSAGE(parked_position, "ParkedPosition");
  TROUPE_FIELD(std::uint64_t, number){};
  TROUPE_FIELD(std::string, timer, .if_default = null){};
};

/// A state, timer, effect or parked message.
struct entity_item {
  TROUPE_MESSAGE(entity_item, "EntityItem");
  TROUPE_FIELD(std::optional<std::string>, name, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::int64_t>, due_ms, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::int64_t>, period_ms, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::string>, id, .if_default = omit){};
  TROUPE_FIELD(std::optional<parked_position>, parked, .is_inline = true){};
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(json_text<>, message){};
  TROUPE_FIELD(std::string, detail, .if_default = omit){};
};

struct entity_map {
  TROUPE_MESSAGE(entity_map, "EntityMap");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(std::uint64_t, size){};
};

struct entity_address {
  TROUPE_MESSAGE(entity_address, "EntityAddress");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, key){};
};

struct entity_hold {
  TROUPE_MESSAGE(entity_hold, "EntityHold");
  TROUPE_FIELD(std::string, transaction){};
  TROUPE_FIELD(std::uint64_t, age_ms){};
  TROUPE_FIELD(std::vector<entity_address>, entities){}; // the last one decides
};

struct entity_view {
  TROUPE_MESSAGE(entity_view, "Entity");
  TROUPE_FIELD(bool, stored){};
  TROUPE_FIELD(entity_item, state){};
  TROUPE_FIELD(std::vector<entity_map>, maps){};
  TROUPE_FIELD(std::vector<entity_item>, timers){};
  TROUPE_FIELD(std::vector<entity_item>, effects){};
  TROUPE_FIELD(std::vector<entity_item>, parked){};
  TROUPE_FIELD(std::uint64_t, parked_count){};
  TROUPE_FIELD(std::uint32_t, attempts){};
  TROUPE_FIELD(std::string, last_error, .if_default = null){};
  TROUPE_FIELD(std::uint64_t, waiting_count, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, unsent_count, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, effect_count, .if_default = omit){};
  TROUPE_FIELD(std::optional<entity_hold>, hold, .if_default = omit){};
};

/// In the order of `proto::PendingKind`, from 1 on.
inline constexpr std::string_view pending_kinds[] = {"messages", "unsent",
                                                     "effects", "timers"};

struct pending_group {
  TROUPE_MESSAGE(pending_group, "PendingGroup");
  TROUPE_FIELD(std::string, kind, .values = pending_kinds){};
  TROUPE_FIELD(std::string, type, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::string>, key, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, count){};
  TROUPE_FIELD(std::uint64_t, bytes){};
  TROUPE_FIELD(std::uint64_t, oldest_ms){};
  TROUPE_FIELD(std::uint64_t, not_due, .if_default = omit){}; // timers
};

/// An omitted field matches everything, except for a hidden key.
struct pending_pause {
  TROUPE_MESSAGE(pending_pause, "PendingPause");
  TROUPE_FIELD(std::string, kind, .if_default = omit,
               .values = pending_kinds){};
  TROUPE_FIELD(std::string, type, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::string>, key, .if_default = omit){};
  TROUPE_FIELD(bool, key_hidden, .if_default = omit){};
  TROUPE_FIELD(bool, partial, .if_default = omit){}; // some partitions lack it
};

struct pending_page {
  TROUPE_MESSAGE(pending_page, "PendingPage");
  TROUPE_FIELD(std::vector<pending_group>, groups){};
  TROUPE_FIELD(std::vector<pending_group>, largest){};
  TROUPE_FIELD(std::vector<pending_pause>, pauses){};
  /// The partition that did not answer, which ends the page.
  TROUPE_FIELD(std::optional<std::uint32_t>, missed, .if_default = omit){};
  TROUPE_FIELD(std::string, next, .if_default = null){}; // a cursor
};

/// The first line of an export's page.
struct export_header {
  TROUPE_MESSAGE(export_header, "ExportHeader");
  TROUPE_FIELD(std::string, next, .if_default = null){};
  TROUPE_FIELD(std::uint64_t, omitted_messages, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, omitted_effects, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint32_t>, missed, .if_default = omit){};
};

struct records_imported {
  TROUPE_MESSAGE(records_imported, "Imported");
  TROUPE_FIELD(std::size_t, records){};
};

} // namespace troupe::management
