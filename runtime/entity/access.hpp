#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/map/durability.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/call/ask_access.hpp>

namespace troupe {

/// The options of an entity type. Those without a comment mean the same as in
/// `region_options`.
struct entity_options {
  /// The initial number of partitions. 0: it starts with 16 and grows by
  /// itself.
  std::uint32_t partitions = 0;
  troupe::durability durability = troupe::durability::replicated;
  std::uint32_t copies_min = 2;
  std::vector<std::string> roles{};
  /// The most threads that each of its effect functions uses on a node.
  std::size_t effect_threads = 16;
  /// The region grows with its nodes and data up to this many partitions. 0:
  /// up to 1,024 if `partitions` is 0, and otherwise only on command.
  std::uint32_t grows_to = 0;
  std::string strategy = "balanced";
  std::map<std::string, std::string> strategy_options{};
};

} // namespace troupe

/// The member functions that nodes, programs and test clusters share. Using
/// them requires <troupe/entity.hpp>, which defines these two templates.
namespace troupe::entities {

template <class E>
struct typed_api;
template <auto Function>
struct typed_effect;

using calls::call_port;
struct effect;
struct entity_type;
struct find_request;

/// `Self` has `call_port& entity_port()`, and what `ask_access` needs.
template <class Self>
class caller_access : public calls::ask_access<Self> {
public:
  using calls::ask_access<Self>::tell;

  /// Prepares a call; see `pending_call`.
  template <class E, class M>
  auto call(std::string_view key, const M& message) {
    return typed_api<E>::call_public(port(), key, message);
  }
  /// A call whose reply is not needed. Returns an error code if it is refused
  /// at once. Any failure is reported as a dead letter.
  template <calls::entity_class E, class M>
  errc tell(std::string_view key, const M& message) {
    return typed_api<E>::tell(port(), key, message);
  }
  /// Reads one `scan_page` of the stored keys that start with `prefix`.
  template <class E>
  auto scan(std::string_view prefix = {}, std::string_view cursor = {}) {
    return typed_api<E>::scan(port(), prefix, cursor);
  }
  /// Reads one `scan_page` of the entities that match an `index_query`.
  template <class E>
  auto find(const find_request& query, std::string_view cursor = {}) {
    return typed_api<E>::find(port(), query, cursor);
  }

  /// Starts sending the message to every stored entity, unless the region has a
  /// migration of this name already. Yields its `migration_progress` at once.
  template <class E, class M>
  auto migrate(std::string_view name, const M& message) {
    return typed_api<E>::migrate(port(), name, message);
  }

  /// Deletes the state and the timers of one entity.
  template <class E>
  auto erase(std::string_view key) {
    return typed_api<E>::erase(port(), key);
  }

private:
  call_port& port() { return static_cast<Self*>(this)->entity_port(); }
};

enum class presence { host, proxy };

/// `Self` also has `add_entity`, `add_effect` and `add_mirror`.
template <class Self>
class host_access : public caller_access<Self> {
public:
  /// Hosts the entities of type `E`, as the region `E::name`.
  template <class E>
  auto host(const entity_options& options = {}) {
    return self().add_entity(typed_api<E>::type(), options, presence::host);
  }
  /// Lets HTTP callers and actors reach entities that other nodes host.
  template <class E>
  auto proxy(const entity_options& options = {}) {
    return self().add_entity(typed_api<E>::type(), options, presence::proxy);
  }
  /// Calls `f(const mirror_batch<State>&)` with all stored states of `E`, and
  /// then with each change. `f` may block, runs on several threads, and throws
  /// to get the keys again. Call this on every node that hosts `E`.
  template <class E, class F>
  void mirror(std::string_view name, F f) {
    self().add_mirror(E::name, name, typed_api<E>::mirror(std::move(f)));
  }

  /// Runs `f` instead of an effect function: a closure, or a fake in a test.
  template <auto Function, class F>
  void provide(F f) {
    self().add_effect(typed_effect<Function>::with(std::move(f)));
  }

private:
  Self& self() { return static_cast<Self&>(*this); }
};

} // namespace troupe::entities
