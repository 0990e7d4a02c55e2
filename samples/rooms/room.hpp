// A durable chat with presence.
#pragma once

#include <algorithm>

#include <troupe/troupe.hpp>

#include "rooms.pb.h"

namespace rooms {

struct room {
  static constexpr auto name = "room";
  using api = troupe::messages<void(Line)>;
  using subscriptions = troupe::messages<History(Join)>;
  using publishes = troupe::messages<Line, Members>;
};

struct room_actor : troupe::durable_partition<room, Histories> {
  room_actor(caf::actor_config& config, troupe::partition_context context)
      : durable_partition(config, std::move(context)) {
    once([](const Line& line) { return line.id(); });
  }

  static void apply(Histories& all, const std::string& key, const Line& line) {
    auto& lines = *(*all.mutable_by_room())[key].mutable_lines();
    *lines.Add() = line;
    if (lines.size() > 50)
      lines.erase(lines.begin());
  }

  troupe::reply<History> on(const std::string& key, const Join& m) {
    if (m.name().empty() || m.name().size() > 32)
      return troupe::reject{"a name has 1 to 32 bytes"};
    // Each member gets each list of members. After a gap, a member asks again.
    auto is_caller = [&](auto& one) { return one.request.name() == m.name(); };
    if (subscriber_count(key) >= 200
        && std::ranges::none_of(subscribers<Join>(key), is_caller))
      return troupe::reject{"the room is full"};
    auto found = state.by_room().find(key);
    return found == state.by_room().end() ? History{} : found->second;
  }

  troupe::reply<void> on(const std::string& key, const Line& line) {
    if (line.ByteSizeLong() > 1000)
      return troupe::reject{"the line is too long"};
    persist(key, line);
    publish(key, line);
    return {};
  }

  void on(const std::string& key, const troupe::joined<Join>&) { count(key); }
  void on(const std::string& key, const troupe::left<Join>&) { count(key); }

  void count(const std::string& key) {
    Members members;
    for (auto& one : subscribers<Join>(key))
      members.add_names(one.request.name());
    publish(key, members);
  }
};

} // namespace rooms
