// With -DMISTAKE=N, the compiler must give one short error with the words in
// the comment of that mistake. Without it, the file is valid. Run by
// check_mistakes.py.
#include <test/protos/rooms.pb.h>
#include <troupe/client.hpp>
#include <troupe/entity.hpp>
#include <troupe/troupe.hpp>

using namespace rooms;

struct plain {
  caf::actor who;
};

struct room {
  static constexpr auto name = "room";
#if MISTAKE == 1 // plain; must be Reply(Message)
  using api = troupe::messages<Total(Add), void(plain)>;
#elif MISTAKE == 2 // Bump; must be Reply(Message)
  using api = troupe::messages<Total(Add), Bump>;
#else
  using api = troupe::messages<Total(Add), void(Bump)>;
#endif
};

struct lobby {
  static constexpr auto name = "lobby";
  static constexpr bool singleton = true;
  using api = troupe::messages<Total(Read), Total(plain)>;
};

struct room_actor : troupe::typed_partition<room> {
  using typed_partition::typed_partition;

#if MISTAKE == 3 // Bump; needs a public on(
  void on(const Bump&) {
  }
#elif MISTAKE == 4 // Bump; must return the reply
  Total on(const std::string&, const Bump&) {
    return {};
  }
#else
  void on(const std::string&, const Bump&) {
  }
#endif

  troupe::task<Total> on(const std::string& key, const Add& m) {
#if MISTAKE == 5 // Seek; does not accept
    auto unknown = co_await ask<room>(key, Seek{});
#endif
    co_return co_await ask<room>(key, m);
  }
};

struct vault {
  static constexpr auto name = "vault";
  using api = troupe::messages<Total(Add)>;
};

struct vault_actor : troupe::durable_partition<vault, Total> {
  using durable_partition::durable_partition;

  static Total& apply(Total& total, const Add&) { return total; }
  Total on(const std::string& key, const Add& m) {
#if MISTAKE == 18 // Total; const
    state.Clear();
#elif MISTAKE == 19 // Total; const
    persist(key, m).Clear();
#elif MISTAKE == 20 // Seek; with a public apply
    persist(key, Seek{});
#elif MISTAKE == 21 // Seek; message needs a public on(
    set_timer(key, "later", std::chrono::seconds{1}, Seek{});
#elif MISTAKE == 22 // task; a hook cannot be a coroutine
    every(std::chrono::seconds{1}, []() -> troupe::task<void> { co_return; });
#endif
    return persist(key, m);
  }
};

void use(troupe::node& node, caf::event_based_actor* self) {
  auto rooms = node.spawn_region<room_actor>();
  rooms.ask(self, "k", Add{}).then([](troupe::reply<Total>) {});
  node.spawn_region<vault_actor>();
#if MISTAKE == 6 // Seek; does not accept
  rooms.ask(self, "k", Seek{}).then([](troupe::reply<Total>) {});
#elif MISTAKE == 7  // Total; the callback must take
  rooms.ask(self, "k", Add{}).then([](troupe::reply<Match>) {});
#elif MISTAKE == 8  // Total; Match
  Match match = *node.ask<room>("k", Add{}).get();
#elif MISTAKE == 9  // plain; does not accept
  node.tell<room>("k", plain{});
#elif MISTAKE == 10 // plain; must be protobuf messages
  node.tell<lobby>(plain{});
#elif MISTAKE == 11 // lobby; a singleton takes no key
  node.tell<lobby>("k", Read{});
#elif MISTAKE == 12 // Total; takes no idempotency key
  rooms.ask("k", Add{}).idempotency_key("x").get().ignore();
#elif MISTAKE == 13 // Seek; does not accept
  rooms.send("k", Seek{});
#endif
}

struct feed {
  static constexpr auto name = "feed";
  using api = troupe::messages<void(Bump)>;
  using subscriptions = troupe::messages<Total(Read)>;
  using publishes = troupe::messages<Bump>;
};

struct feed_actor : troupe::typed_partition<feed> {
  using typed_partition::typed_partition;

#if MISTAKE == 14 // Read; must return the reply
  void on(const std::string&, const Read&) {
  }
#else
  static Total on(const std::string&, const Read&) {
    return {};
  }
#endif
  void on(const std::string& key, const Bump& m) {
    publish(key, m);
#if MISTAKE == 15 // Seek; add it to `publishes`
    publish(key, Seek{});
#endif
  }
};

void subscribe(troupe::node& node, caf::event_based_actor* self,
               troupe::client& client) {
  node.spawn_region<feed_actor>().subscribe(self, "k", Read{});
  auto ignores_all = client.subscribe<feed>("k", Read{}, [](const auto&) {});
#if MISTAKE == 16 // Seek; add it to `subscriptions`
  node.subscribe<feed>(self, "k", Seek{});
#elif MISTAKE == 17 // needs handlers for troupe::gap
  auto without_gaps = client.subscribe<feed>(
      "k", Read{}, [](const Total&) {}, [](const Bump&) {});
#endif
}
