#pragma once

#include <troupe/runtime/management/fields.hpp>

/// Messages about calls: their callers, their types and their replies.
namespace troupe::management {

inline constexpr std::string_view send_modes[] = {"ask", "tell"};
inline constexpr std::string_view region_kinds[] = {"entities",
                                                    "partition_actors"};

struct caller_view {
  TROUPE_MESSAGE(caller_view, "Caller");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(names, roles){};
  // The regions for which it has these roles.
  TROUPE_FIELD(names, send){};
  TROUPE_FIELD(names, data){};
};

struct ping_reply {
  TROUPE_MESSAGE(ping_reply, "Ping");
  TROUPE_FIELD(partition_id, partition){};
  TROUPE_FIELD(std::string, node){}; // the owner
  TROUPE_FIELD(troupe::epoch, epoch, .if_default = null){};
  TROUPE_FIELD(std::uint32_t, hops){};
  TROUPE_FIELD(names, path){}; // from the node that was asked
};

struct send_body {
  TROUPE_MESSAGE(send_body, "SendRequest");
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(json_text<>, message){};
  TROUPE_FIELD(json_text<int>, timeout_ms, .if_default = omit){};
  TROUPE_FIELD(std::string, mode, .if_default = omit, .values = send_modes,
               .hint = R"(write "ask" or "tell")"){};
};

/// For a one-way message, only the partition is certain to be set.
struct send_reply {
  TROUPE_MESSAGE(send_reply, "SendReply");
  TROUPE_FIELD(std::string, type, .if_default = null){};
  TROUPE_FIELD(json_text<>, message){}; // the route converts `payload`
  TROUPE_FIELD(std::string, node, .if_default = null){};
  TROUPE_FIELD(partition_id, partition){};
  TROUPE_FIELD(troupe::epoch, epoch, .if_default = null){};
  TROUPE_FIELD(names, path){};
  TROUPE_FIELD(std::string, detail, .if_default = omit){};
  std::string payload = {};
};

struct method_view {
  TROUPE_MESSAGE(method_view, "Method");
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(std::string, reply, .if_default = null){};
  TROUPE_FIELD(bool, read_only){};
  TROUPE_FIELD(bool, procedure){};
};

struct field_view {
  TROUPE_MESSAGE(field_view, "Field");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(std::string, json_name){};
  TROUPE_FIELD(int, number){};
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(std::string, oneof, .if_default = omit){};
};

/// A protobuf message has fields, and an enum has values.
struct type_definition {
  TROUPE_MESSAGE(type_definition, "TypeDefinition");
  TROUPE_FIELD(std::optional<std::vector<field_view>>, fields,
               .if_default = omit){};
  TROUPE_FIELD(names, values, .if_default = omit){};
};

struct index_view {
  TROUPE_MESSAGE(index_view, "Index");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(names, fields){};
};

struct subscription_view {
  TROUPE_MESSAGE(subscription_view, "Subscription");
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(std::string, welcome){};
};

struct region_schema {
  TROUPE_MESSAGE(region_schema, "RegionSchema");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, kind, .values = region_kinds){};
  TROUPE_FIELD(std::string, state, .if_default = null){};
  TROUPE_FIELD(std::vector<method_view>, messages){};
  TROUPE_FIELD(std::vector<named<type_definition>>, types){};
  TROUPE_FIELD(std::vector<index_view>, indexes, .if_default = omit){};
  // Of partition actors.
  TROUPE_FIELD(bool, typed, .if_default = omit){};
  TROUPE_FIELD(bool, singleton, .if_default = omit){};
  // Of publishers.
  TROUPE_FIELD(std::vector<subscription_view>, subscriptions,
               .if_default = omit){};
  TROUPE_FIELD(names, publishes, .if_default = omit){};
};

struct key_subscribers {
  TROUPE_MESSAGE(key_subscribers, "KeySubscribers");
  TROUPE_FIELD(std::string, key){};
  TROUPE_FIELD(std::uint64_t, subscribers){};
};

struct subscriber_count {
  TROUPE_MESSAGE(subscriber_count, "SubscriberCount");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(bool, publishes){}; // otherwise all numbers are 0
  TROUPE_FIELD(std::uint64_t, subscribers){};
  TROUPE_FIELD(std::uint64_t, keys){};
  TROUPE_FIELD(std::uint64_t, queued_bytes){};
  TROUPE_FIELD(std::vector<key_subscribers>, largest){};
  TROUPE_FIELD(std::uint32_t, unanswered_partitions){};
};

} // namespace troupe::management
