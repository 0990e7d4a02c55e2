#pragma once

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>

#include <test/catch.hpp>
#include <test/protos/topics.pb.h>
#include <test/stream_check.hpp>
#include <troupe/entity.hpp>
#include <troupe/testing.hpp>

/// The same publisher as a partition actor and as an entity.
namespace beats {

using namespace std::chrono_literals;
using troupe::errc;
using troupe::reply;
using troupe::task;
using troupe::test::has_text;
using names = std::vector<std::string>;

/// Ids stay unique when a state is lost.
inline std::uint64_t last_tick = 0;
inline bool fails_to_stop = false;
inline bool fails_to_start = false;

inline Follow follow(const std::string& name) {
  Follow out;
  out.set_name(name);
  return out;
}

inline Beat beat(std::uint32_t count = 1, std::uint32_t ballast_bytes = 0,
                 Beat::Ending ending = Beat::REPLY) {
  Beat out;
  out.set_count(count);
  out.set_ballast_bytes(ballast_bytes);
  out.set_ending(ending);
  return out;
}

inline Tick tick_after(const Board& board, const Beat& cause) {
  Tick out;
  out.set_previous(board.last());
  out.set_id(++last_tick);
  out.mutable_ballast()->resize(cause.ballast_bytes());
  return out;
}

inline reply<Welcome> welcome_for(const Board& board, const Follow& m) {
  if (m.name() == "banned")
    return troupe::reject{"banned"};
  if (m.name() == "broken")
    throw std::runtime_error{"broken"};
  Welcome out;
  out.set_last(board.last());
  out.mutable_ballast()->resize(m.welcome_bytes());
  return out;
}

inline reply<void> end_as(Beat::Ending ending) {
  if (ending == Beat::THROW)
    throw std::runtime_error{"as asked"};
  return ending == Beat::REJECT ? troupe::reject{"as asked"} : reply<void>{};
}

inline std::string text_of(const troupe::left<Follow>& m) {
  using enum troupe::leave_reason;
  return '-' + m.request.name()
         + (m.reason == exited ? " exited"
            : m.reason == lost ? " lost"
                               : "");
}

struct drum {
  static constexpr auto name = "drum";
  using api = troupe::messages<void(Beat), Board(Look), void(Whisper)>;
  using subscriptions = troupe::messages<Welcome(Follow), Welcome(FollowLater)>;
  using publishes = troupe::messages<Tick, Whisper>;
};

struct drum_actor : troupe::typed_partition<drum, Boards> {
  using typed_partition::typed_partition;

  const Board& board(const std::string& key) const {
    auto found = state.by_key().find(key);
    return found == state.by_key().end() ? Board::default_instance()
                                         : found->second;
  }

  caf::behavior make_behavior() override {
    on_event([this](const std::string& key, const Tick& m) {
      (*state.mutable_by_key())[key].set_last(m.id());
    });
    on_event([this](const std::string& key, const Whisper& change) {
      (*state.mutable_by_key())[key].add_changes(change.name());
    });
    once([](const Follow& m) { return m.name(); });
    on_start([](troupe::epoch) {
      if (std::exchange(fails_to_start, false))
        throw std::runtime_error{"not now"};
    });
    before_stop([] {
      if (fails_to_stop)
        throw std::runtime_error{"not now"};
    });
    return {};
  }

  reply<Welcome> on(const std::string& key, const Follow& m) {
    return welcome_for(board(key), m);
  }
  task<Welcome> on(const std::string& key, const FollowLater& m) {
    *co_await ask<drum>(key + "'s neighbour", Look{});
    co_return welcome_for(board(key), follow(m.name()));
  }
  void on(const std::string& key, const troupe::joined<Follow>& m) {
    note(key, '+' + m.request.name());
  }
  void on(const std::string& key, const troupe::left<Follow>& m) {
    note(key, text_of(m));
  }
  // It publishes before it persists, which must make no difference.
  reply<void> on(const std::string& key, const Beat& m) {
    for (std::uint32_t i = 0; i < m.count(); ++i) {
      auto next = tick_after(board(key), m);
      publish(key, next);
      next.clear_ballast();
      persist(key, next);
    }
    return end_as(m.ending());
  }
  void on(const std::string& key, const Whisper& m) {
    for (auto& one : subscribers<Follow>(key))
      if (one.request.name() == m.name())
        publish_to(key, one.address, m);
  }
  Board on(const std::string& key, const Look&) {
    auto out = board(key);
    for (auto& one : subscribers<Follow>(key))
      out.add_members(one.request.name());
    return out;
  }

private:
  void note(const std::string& key, const std::string& change) {
    Whisper event;
    event.set_name(change);
    persist(key, event);
  }
};

struct gong : troupe::publishing_entity<gong, Board> {
  static constexpr auto name = "gong";
  using api = troupe::messages<Beat, Look, Whisper, BeatBoth>;
  using subscriptions = troupe::messages<Follow>;
  using publishes = troupe::messages<Tick, Whisper>;

  reply<Welcome> on(const Follow& m) const { return welcome_for(state(), m); }
  void on(const troupe::joined<Follow>& m) {
    edit().add_changes('+' + m.request.name());
  }
  void on(const troupe::left<Follow>& m) { edit().add_changes(text_of(m)); }
  reply<void> on(const Beat& m) {
    for (std::uint32_t i = 0; i < m.count(); ++i) {
      auto next = tick_after(state(), m);
      publish(next);
      edit().set_last(next.id());
    }
    return end_as(m.ending());
  }
  void on(const Whisper& m) {
    for (auto& one : subscribers<Follow>())
      if (one.request.name() == m.name())
        publish_to(one.address, m);
  }
  Board on(const Look&) const {
    auto out = state();
    for (auto& one : subscribers<Follow>())
      out.add_members(one.request.name());
    return out;
  }
  static task<void> on(troupe::context cx, BeatBoth m) {
    *co_await troupe::atomically(
        cx.call<gong>(cx.key(), beat()),
        cx.call<gong>(m.other(), beat(1, 0, m.ending())));
  }
};

/// What one subscribing actor has got.
struct heard : troupe::test::stream_check {
  caf::actor_addr actor;
  std::string key;
  std::size_t node = 0;
  int whispers = 0;
  troupe::unsubscribed ending;
  bool reads = true; // otherwise it leaves its ticks in its mailbox

  caf::actor handle() const { return caf::actor_cast<caf::actor>(actor); }
};
using heard_ptr = std::shared_ptr<heard>;

inline caf::behavior listener(caf::event_based_actor* self,
                              const heard_ptr& to) {
  return {
      [=](const std::string&, const Welcome& m) { to->welcome(m.last()); },
      [=](const std::string&, const Tick& m) -> caf::result<void> {
        if (!to->reads)
          return caf::skip();
        to->publication(m.previous(), m.id());
        return caf::unit;
      },
      [=](const std::string&, const Whisper&) { ++to->whispers; },
      [=](const std::string&, const troupe::gap&) { to->gap(); },
      [=](const std::string&, const troupe::unsubscribed& m) {
        to->end();
        to->ending = m;
      },
      [=](caf::close_atom) { self->quit(); },
      [](caf::ok_atom) {},
  };
}

enum class kind { memory, durable, standby, entity, memory_entity };
inline auto all_kinds() {
  return Catch::Generators::values({kind::memory, kind::durable, kind::standby,
                                    kind::entity, kind::memory_entity});
}

/// Three simulated nodes with one of the publishers.
struct band : troupe::testing::cluster {
  explicit band(kind which, std::uint32_t partitions = 1,
                troupe::testing::cluster_options how = {})
      : cluster(3, std::move(how)),
        is_entity(which == kind::entity || which == kind::memory_entity),
        is_durable(which != kind::memory && which != kind::memory_entity),
        region(spawn(which, partitions)) {
    fails_to_stop = fails_to_start = false;
    settle();
  }

  const bool is_entity;
  const bool is_durable;
  const troupe::testing::region region;

  /// Counted from the owner of partition 0.
  std::size_t node(std::size_t offset) const {
    return (region.owner(0u).value() + offset) % 3;
  }
  /// Only its subscription keeps the actor alive.
  heard_ptr begin_listening(std::size_t node, const std::string& key,
                            const Follow& request) {
    auto out = std::make_shared<heard>();
    auto actor = system(node).spawn(listener, out);
    out->actor = actor.address();
    out->key = key;
    out->node = node;
    is_entity ? via(node).subscribe<gong>(actor, key, request)
              : via(node).subscribe<drum>(actor, key, request);
    return out;
  }
  heard_ptr listen(std::size_t node, const std::string& name = "ann",
                   const std::string& key = "k") {
    auto out = begin_listening(node, key, follow(name));
    run_until([&] { return out->is_live || out->has_ended; });
    return out;
  }
  void leave(const heard& who) {
    is_entity ? via(who.node).unsubscribe<gong>(who.handle(), who.key)
              : via(who.node).unsubscribe<drum>(who.handle(), who.key);
  }

  template <class M>
  auto send(const M& message, const std::string& key = "k") {
    return is_entity ? call<gong>(key, message).get()
                     : ask<drum>(key, message).get();
  }
  /// Does not wait.
  void post(std::size_t node, const Beat& message,
            const std::string& key = "k") {
    is_entity ? via(node).tell<gong>(key, message)
              : via(node).tell<drum>(key, message);
  }
  names members(const std::string& key = "k") {
    auto board = *send(Look{}, key);
    names out{board.members().begin(), board.members().end()};
    std::ranges::sort(out);
    return out;
  }
  names changes() {
    run_for(100ms);
    auto board = *send(Look{});
    return {board.changes().begin(), board.changes().end()};
  }
  void check_complete(const heard& who) {
    CAPTURE(who.key, who.node);
    auto last = send(Look{}, who.key)->last();
    run_until([&] {
      return !who.violation.empty() || (who.is_live && who.last == last);
    });
    CHECK(who.violation == "");
  }

private:
  troupe::testing::region spawn(kind which, std::uint32_t partitions) {
    auto durability =
        is_durable ? troupe::durability::replicated : troupe::durability::none;
    if (is_entity)
      return host<gong>({.partitions = partitions, .durability = durability});
    return spawn_region<drum_actor>({.partitions = partitions,
                                     .durability = durability,
                                     .standby = which == kind::standby});
  }
};

} // namespace beats
