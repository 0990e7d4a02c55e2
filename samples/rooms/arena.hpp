// A game in memory: each subscriber steers a piece towards a coin.
#pragma once

#include <algorithm>

#include <troupe/troupe.hpp>

#include "rooms.pb.h"

namespace rooms {

struct arena {
  static constexpr auto name = "arena";
  using api = troupe::messages<void(Steer)>;
  using subscriptions = troupe::messages<Frame(Join)>;
  using publishes = troupe::messages<Frame>;
};

struct arena_actor : troupe::typed_partition<arena, Frames> {
  static constexpr int size = 17;

  arena_actor(caf::actor_config& config, troupe::partition_context context)
      : typed_partition(config, std::move(context)) {
    every(std::chrono::milliseconds{200}, [this] {
      auto before = std::exchange(state, {}); // an empty arena is forgotten
      for (auto& key : subscribed_keys())
        publish(key, game(key) = step(key, (*before.mutable_by_room())[key]));
    });
  }

  Frame on(const std::string& key, const Join&) { return game(key); }

  void on(const std::string& key, const Steer& m) {
    auto& pieces = *game(key).mutable_pieces();
    if (auto found = pieces.find(m.name()); found != pieces.end())
      *found->second.mutable_goal() = m.goal();
  }

  Frame& game(const std::string& key) {
    return (*state.mutable_by_room())[key];
  }

  Frame step(const std::string& key, Frame& last) {
    auto towards = [](int at, int goal) {
      return std::clamp(std::clamp(goal, 0, size - 1), at - 1, at + 1);
    };
    Frame next;
    next.set_tick(last.tick() + 1);
    auto& coin = *next.mutable_coin() = last.coin();
    for (auto& one : subscribers<Join>(key)) {
      auto piece = (*last.mutable_pieces())[one.request.name()];
      auto& at = *piece.mutable_at();
      at.set_x(towards(at.x(), piece.goal().x()));
      at.set_y(towards(at.y(), piece.goal().y()));
      if (at.x() == coin.x() && at.y() == coin.y()) {
        piece.set_score(piece.score() + 1);
        coin.set_x((coin.x() + 7) % size);
        coin.set_y(static_cast<int>(next.tick() * 5 % size));
      }
      (*next.mutable_pieces())[one.request.name()] = piece;
    }
    return next;
  }
};

} // namespace rooms
