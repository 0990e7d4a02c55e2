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

/// One call of a job. A finished one has its reply or rejection, if any.
struct job_call {
  TROUPE_MESSAGE(job_call, "JobCall");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, key){};
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(std::string, reply_type, .if_default = omit){};
  TROUPE_FIELD(json_text<>, reply){};
  TROUPE_FIELD(std::optional<std::string>, rejection, .if_default = omit){};
  TROUPE_FIELD(std::string, detail, .if_default = omit){};
};

struct job_progress {
  TROUPE_MESSAGE(job_progress, "JobProgress");
  TROUPE_FIELD(std::string, started_by){}; // a key
  TROUPE_FIELD(std::uint64_t, idle_ms){};
  TROUPE_FIELD(std::string, waits_for){};
  TROUPE_FIELD(std::string, error, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, finished_count){};
  TROUPE_FIELD(std::vector<job_call>, finished){}; // the latest ones
  TROUPE_FIELD(std::vector<job_call>, open){};
};

/// The arguments of `perform`. A job without a journal has no progress.
struct job_view {
  TROUPE_MESSAGE(job_view, "Job");
  TROUPE_FIELD(std::string, id){};
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, key){};
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(json_text<>, message){};
  TROUPE_FIELD(std::string, detail, .if_default = omit){};
  TROUPE_FIELD(std::optional<job_progress>, progress, .if_default = omit){};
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
  TROUPE_FIELD(std::optional<job_view>, job, .if_default = omit){};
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

inline constexpr std::string_view decisions[] = {"abort", "commit"};

/// A hold or a receipt.
struct entity_hold {
  TROUPE_MESSAGE(entity_hold, "EntityHold");
  TROUPE_FIELD(std::string, transaction){};
  TROUPE_FIELD(std::uint64_t, age_ms){};
  TROUPE_FIELD(std::vector<entity_address>, entities){}; // the last one decides
  /// That of an operator.
  TROUPE_FIELD(std::string, decision, .if_default = omit,
               .values = decisions){};
  /// Why a later step cannot be reached.
  TROUPE_FIELD(std::string, obstacle, .if_default = omit){};
  /// Only the first entity knows all entities, and so all obstacles.
  TROUPE_FIELD(bool, partial, .if_default = omit){};
};

struct stored_decision {
  TROUPE_MESSAGE(stored_decision, "StoredDecision");
  /// The decision waits until this is gone.
  TROUPE_FIELD(std::string, obstacle, .if_default = omit){};
};

struct entity_object {
  TROUPE_MESSAGE(entity_object, "EntityObject");
  TROUPE_FIELD(std::uint64_t, snapshot_bytes){};
  TROUPE_FIELD(std::uint64_t, event_bytes){};  // since the snapshot
  TROUPE_FIELD(std::uint64_t, memory_bytes){}; // 0: it is not in memory
};

struct entity_view {
  TROUPE_MESSAGE(entity_view, "Entity");
  TROUPE_FIELD(bool, stored){};
  TROUPE_FIELD(entity_item, state){};
  /// If `state` is the saved form of an object.
  TROUPE_FIELD(std::optional<entity_object>, object, .if_default = omit){};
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
  /// Some of those that are overdue.
  TROUPE_FIELD(std::vector<entity_hold>, receipts, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, receipt_count, .if_default = omit){};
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
  // Of the counted effects.
  TROUPE_FIELD(std::uint64_t, jobs, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, unjournalled_jobs, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, calls_in_transit, .if_default = omit){};
  /// The undos that a drop without a type keeps. Only its own `count` lacks
  /// them.
  TROUPE_FIELD(std::uint64_t, spared_undos, .if_default = omit){};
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

struct contended_entity {
  TROUPE_MESSAGE(contended_entity, "ContendedEntity");
  TROUPE_FIELD(std::string, key){};
  /// By all work behind its holds together, in the last 30 to 60 s.
  TROUPE_FIELD(std::uint64_t, waited_ms){};
};

struct pending_page {
  TROUPE_MESSAGE(pending_page, "PendingPage");
  TROUPE_FIELD(std::vector<pending_group>, groups){};
  TROUPE_FIELD(std::vector<pending_group>, largest){};
  TROUPE_FIELD(std::vector<pending_pause>, pauses){};
  /// The partition that did not answer, which ends the page.
  TROUPE_FIELD(std::optional<std::uint32_t>, missed, .if_default = omit){};
  TROUPE_FIELD(std::string, next, .if_default = null){}; // a cursor
  /// Some that have made no progress for long.
  TROUPE_FIELD(std::vector<job_view>, jobs, .if_default = omit){};
  TROUPE_FIELD(std::vector<contended_entity>, contended, .if_default = omit){};
};

/// The first line of an export's page.
struct export_header {
  TROUPE_MESSAGE(export_header, "ExportHeader");
  TROUPE_FIELD(std::string, next, .if_default = null){};
  TROUPE_FIELD(std::uint64_t, omitted_messages, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, omitted_effects, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint32_t>, missed, .if_default = omit){};
  /// The objects that the page lacks: each key, and why it cannot be loaded.
  TROUPE_FIELD(std::vector<std::string>, unreadable, .if_default = omit){};
};

struct records_imported {
  TROUPE_MESSAGE(records_imported, "Imported");
  TROUPE_FIELD(std::size_t, records){};
};

} // namespace troupe::management
