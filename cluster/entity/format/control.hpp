#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/call.hpp>

/// Calls that a host answers itself. The messages are in proto/entity.proto.
namespace troupe::entities {

inline constexpr std::string_view scan_type = "troupe.proto.ScanEntities";
inline constexpr std::string_view inspect_type = "troupe.proto.InspectEntity";
inline constexpr std::string_view erase_type = "troupe.proto.EraseEntity";
inline constexpr std::string_view claim_type = "troupe.proto.ClaimKey";
inline constexpr std::string_view retry_type = "troupe.proto.RetryParked";
inline constexpr std::string_view import_type = "troupe.proto.EntityRecord";
inline constexpr std::string_view scrub_type = "troupe.proto.ScrubReplies";
/// Takes a ScrubReplies, and yields QuotedEntities.
inline constexpr std::string_view list_quoted_type = "troupe.ListQuoted";
/// Has no payload. The reply is empty if the entity has no state.
inline constexpr std::string_view has_state_type = "troupe.HasState";
/// These two take a ScanEntities with a PendingCommand.
inline constexpr std::string_view read_pending_type = "troupe.ReadPending";
inline constexpr std::string_view change_pending_type = "troupe.ChangePending";
inline constexpr std::string_view resolve_hold_type =
    "troupe.proto.ResolveHold";
/// Takes the id of a transaction. The reply is empty unless the partition
/// remembers its commit.
inline constexpr std::string_view has_committed_type = "troupe.HasCommitted";
inline constexpr std::string_view read_map_type = "troupe.proto.ReadMap";
/// These two take a ViewCommand.
inline constexpr std::string_view read_views_type = "troupe.ReadViews";
inline constexpr std::string_view change_views_type =
    "troupe.proto.ViewCommand";
/// Takes a ViewCommand for a mirror.
inline constexpr std::string_view change_mirror_type = "troupe.ChangeMirror";
/// The message of a migration that stores a new snapshot of each object.
inline constexpr std::string_view renew_type = "troupe.RenewSnapshot";
/// Only for `start_find`.
inline constexpr std::string_view find_type = "troupe.v1.Find";
/// Not a call, but the type of a job in the output of a handler.
inline constexpr std::string_view job_type = "troupe.proto.Job";
/// The batch's client has closed, so its stored replies can go. It has no
/// number, key or payload.
inline constexpr std::string_view release_type = "troupe.ReleaseReplies";

/// Proceeds once this node knows the partitions of the procedure's region, or
/// ends the procedure.
void await_layout(node_port& port,
                  const std::function<void(key_layout)>& proceed);

/// Takes a ResolveHold. It refuses to abort a transaction that has committed.
procedure_function start_decision;

/// Takes a ViewCommand, and yields the ViewReport of the whole region.
procedure_function start_view_command;
call migration_call(std::string_view region, std::string_view name,
                    std::string_view type, std::string payload);

struct entity_type;
/// Takes a v1::Find, and yields an EntityPage. The type needs no methods.
std::shared_ptr<void> start_find(const entity_type& type, procedure_port& port,
                                 std::string_view request);

/// Takes a ScanEntities, and fills one page from as many partitions as
/// necessary.
procedure_function start_scan;

/// Takes a ScrubReplies with `partition` and `from`, scrubs that page, and
/// yields a ScrubResult.
procedure_function start_scrub;

/// `cursor` is empty or the `next` of the previous page.
call scan_call(std::string_view region, std::string_view prefix,
               std::string_view cursor, bool with_states = true);

} // namespace troupe::entities
