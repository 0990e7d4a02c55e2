#pragma once

#include <atomic>
#include <stdexcept>
#include <vector>

#include <test/catch.hpp>
#include <test/protos/rooms.pb.h>
#include <troupe/entity.hpp>
#include <troupe/testing.hpp>

namespace rooms {

using namespace std::chrono_literals;
using troupe::errc;
using troupe::reply;
using troupe::task;
using troupe::test::has_text;

struct room {
  static constexpr auto name = "room";
  using api = troupe::messages<Total(Add), Total(Read), void(Bump), Total(Hang),
                               Echo(Echo), Total(Relay)>;
};

struct matchmaker {
  static constexpr auto name = "matchmaker";
  static constexpr bool singleton = true;
  using api = troupe::messages<Match(Seek), Total(Read), void(Bump)>;
};

inline Add add(std::int64_t amount) {
  Add out;
  out.set_amount(amount);
  return out;
}

inline Seek seek(const std::string& player) {
  Seek out;
  out.set_player(player);
  return out;
}

inline Relay relay(const std::vector<std::string>& others, std::int64_t amount,
                   Relay::Way way = Relay::IN_TURN,
                   Relay::Ending ending = Relay::REPLY) {
  Relay out;
  out.mutable_others()->Assign(others.begin(), others.end());
  out.set_amount(amount);
  out.set_way(way);
  out.set_ending(ending);
  return out;
}

inline Echo nested(std::uint32_t depth) {
  Echo out;
  for (auto* at = &out; depth > 1; --depth)
    at = at->mutable_inner();
  return out;
}

/// An entity, whose procedure asks rooms.
struct vault : troupe::entity<vault, Total> {
  static constexpr auto name = "vault";
  using api = troupe::messages<Add, Read, Relay, Bump, Seek>;

  reply<Total> on(const Add& m) {
    if (m.amount() < 0)
      return troupe::reject{"negative"};
    edit().set_value(state().value() + m.amount());
    return state();
  }
  Total on(const Read&) const { return state(); }
  /// Sends a room two messages that it rejects, and one that it accepts.
  void on(const Seek& m) {
    send_to(room::name, m.player(), add(-1));
    send_to(room::name, m.player(),
            relay({key()}, 10, Relay::IN_TURN, Relay::REJECT));
    send_to(room::name, m.player(), add(1));
  }

  static task<Total> on(troupe::context cx, Relay m) {
    Total sum;
    if (m.way() == Relay::HANG)
      co_return co_await cx.ask<room>(m.others(0), Hang{});
    if (m.way() == Relay::ALL_PARTITIONS) {
      sum.set_value(std::ssize(*co_await cx.ask_all<room>(Read{})));
      co_return sum;
    }
    for (auto& key : m.others()) {
      auto total = co_await cx.ask<room>(key, add(m.amount()));
      sum.set_value(sum.value() + total->value());
    }
    co_return sum;
  }
  static task<void> on(troupe::context cx, Bump m) {
    cx.tell<room>(cx.key(), m);
    co_return;
  }
};

/// Counts the frames of `Relay` handlers that exist.
inline std::atomic<int> open_frames{0};

struct room_actor : troupe::typed_partition<room, Totals> {
  using typed_partition::typed_partition;

  caf::behavior make_behavior() override {
    on_event([this](const std::string& key, const Add& m) {
      (*state.mutable_by_key())[key] += m.amount();
    });
    on_pause([this] {
      for (auto& one : std::exchange(hanging, {}))
        one.deliver(troupe::make_error(errc::moved));
    });
    return {};
  }

  reply<Total> on(const std::string& key, const Add& m) {
    if (m.amount() < 0)
      return troupe::reject{"negative"};
    persist(key, m);
    return on(key, Read{});
  }
  Total on(const std::string& key, const Read&) const {
    Total out;
    if (auto found = state.by_key().find(key); found != state.by_key().end())
      out.set_value(found->second);
    out.set_partition(number());
    return out;
  }
  void on(const std::string& key, const Bump&) { persist(key, add(1)); }
  caf::typed_response_promise<Total> on(const std::string&, const Hang&) {
    return hanging.emplace_back(make_response_promise<Total>());
  }
  caf::result<Echo> on(const std::string&, const Echo& m) {
    if (m.reply_bytes() + m.reply_depth() == 0)
      return m;
    auto out = nested(m.reply_depth());
    out.mutable_text()->resize(m.reply_bytes());
    return out;
  }

  task<Total> on(const std::string& key, const Relay& m) {
    ++open_frames;
    std::shared_ptr<void> counted{this, [](void*) { --open_frames; }};
    auto sum = *co_await ask_others(m);
    if (m.ending() == Relay::THROW)
      throw std::runtime_error{"boom"};
    persist(key, add(m.amount()));
    if (m.ending() == Relay::PERSIST_AND_THROW)
      throw std::runtime_error{"boom"};
    if (m.ending() == Relay::REJECT)
      co_return troupe::reject{"too late"};
    co_return sum;
  }

  task<Total> ask_others(const Relay& m) {
    std::vector<reply<Total>> totals;
    std::vector<troupe::pending_ask<Total>> asks;
    for (auto& other : m.others()) {
      if (!totals.empty() && !totals.back())
        break;
      if (m.way() == Relay::AT_ONCE)
        asks.push_back(ask<room>(other, add(m.amount())));
      else if (m.way() == Relay::ENTITY)
        totals.push_back(co_await call<vault>(other, add(m.amount())));
      else if (m.way() == Relay::HANG)
        totals.push_back(co_await ask<room>(other, Hang{}));
      else
        totals.push_back(co_await ask<room>(other, add(m.amount())));
    }
    if (m.way() == Relay::AT_ONCE)
      totals = co_await troupe::when_all(std::move(asks));
    if (m.way() == Relay::ALL_PARTITIONS)
      totals = *co_await ask_all<room>(add(m.amount()));
    Total sum;
    for (auto& one : totals)
      sum.set_value(sum.value() + one->value());
    co_return sum;
  }

  std::vector<caf::typed_response_promise<Total>> hanging;
};

/// Passes its waiting player on to the next owner.
struct matchmaker_actor : troupe::typed_partition<matchmaker, Total> {
  matchmaker_actor(caf::actor_config& cfg, troupe::partition_context context)
      : typed_partition(cfg, std::move(context)) {
    on_pause([this] {
      troupe::typed_region<matchmaker> next{region(matchmaker::name)};
      if (waiting.pending())
        waiting.delegate(next.handle(), seeker);
    });
  }

  caf::result<Match> on(const Seek& m) {
    if (!waiting.pending()) {
      seeker = m;
      return waiting = make_response_promise<Match>();
    }
    Match match;
    match.set_opponent(m.player());
    waiting.deliver(match);
    match.set_opponent(seeker.player());
    return match;
  }
  Total on(const Read&) const { return state; }
  void on(const Bump&) { state.set_value(state.value() + 1); }

  Seek seeker;
  caf::typed_response_promise<Match> waiting;
};

inline constexpr auto durable = troupe::durability::replicated;

/// Three simulated nodes with twelve partitions of rooms.
struct room_cluster : troupe::testing::cluster {
  explicit room_cluster(troupe::durability kind = troupe::durability::none,
                        troupe::testing::cluster_options how = {})
      : cluster(3, std::move(how)),
        rooms(
            spawn_region<room_actor>({.partitions = 12, .durability = kind})) {
    settle();
  }

  std::int64_t total(const std::string& key) {
    return ask<room>(key, Read{}).get()->value();
  }
  /// The first key of this form that the node owns.
  std::string key_on(std::size_t node, std::string key = "k") const {
    while (rooms.owner(key) != node)
      key += '+';
    return key;
  }
  /// The result gets the reply when it arrives.
  template <class T, bool IsRetried>
  static auto begin(troupe::pending_call<T, IsRetried> pending) {
    auto slot = std::make_shared<std::optional<reply<T>>>();
    std::move(pending).then([slot](reply<T> result) {
      CHECK_FALSE(*slot);
      *slot = std::move(result);
    });
    return slot;
  }
  template <class T>
  reply<T> await(const std::shared_ptr<std::optional<reply<T>>>& slot) {
    run_until([&] { return slot->has_value(); });
    return **slot;
  }
  std::size_t count_local(troupe::proto::EventKind kind) const {
    std::size_t count = 0;
    for (std::size_t node = 0; node < size(); ++node)
      for (auto& one : local_events(node))
        count += one.kind() == kind ? 1 : 0;
    return count;
  }

  troupe::testing::typed_region<room> rooms;
};

} // namespace rooms
