#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/map.pb.h>

/// The one place where the map's values meet their schema (map.proto).
namespace troupe {

using named_texts = google::protobuf::RepeatedPtrField<proto::NamedText>;

void to_proto(const std::map<std::string, std::string>& from, named_texts& to);
/// Of two with one name the last one holds.
std::map<std::string, std::string> from_proto(const named_texts& from);

/// A time that somebody says; none is longer than a year.
std::chrono::milliseconds time_of(std::uint64_t ms);
/// The same, but what is longer is `never_spills`.
std::chrono::milliseconds spill_of(std::uint64_t ms);

using wish_rows = google::protobuf::RepeatedPtrField<proto::Wish>;

void to_proto(const partition_wishes& from, wish_rows& to);
partition_wishes from_proto(const wish_rows& from);

void to_proto(const region_settings& from, proto::RegionSettings& to);
region_settings from_proto(const proto::RegionSettings& from);

/// Without its hosts and partitions.
void to_proto(const region_record& from, proto::Region& to);

void to_proto(const node_record& from, proto::NodeRecord& to);
std::optional<node_record> from_proto(const proto::NodeRecord& from);

void to_proto(const region_growth& from, proto::Growth& to);
/// None: the numbers contradict each other.
std::optional<region_growth> from_proto(const proto::Growth& from);

void to_proto(const replica_set& from, proto::Keepers& to);
replica_set from_proto(const proto::Keepers& from);
crash_record from_proto(const proto::Crash& from);
void to_proto(const assignment& from, proto::Assignment& to);
std::optional<assignment> from_proto(const proto::Assignment& from);

/// What of an entry this release does not know: "a command", "a field of
/// troupe.proto.NodeUp". Empty: it knows all of it.
std::string unknown_part(const proto::MapEntry& entry);

} // namespace troupe
