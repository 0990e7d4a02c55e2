#pragma once

#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/make_message.hpp>

#include <troupe/actors/router/router.hpp>

namespace troupe {

/// A node's handle for a region. Cheap to copy. It may outlive its node, and
/// then refuses messages with `stopping`.
class region {
public:
  region() = default;
  region(std::string name, caf::actor router)
      : name_(std::move(name)), router_(std::move(router)) {}

  const std::string& name() const { return name_; }

  /// Takes `(key, payload...)` from any actor; see `troupe::router`.
  const caf::actor& router() const { return router_; }

  /// Sends `(key, payload...)` from any thread, as nobody; `key` is a text or a
  /// `to_partition`. `none`: it is on its way, or waits for its owner; an
  /// answer goes nowhere. Else it is refused, and a dead letter.
  template <class Key, class... Ts>
  errc send(Key&& key, Ts&&... payload) const {
    return at().send(
        message_of(std::forward<Key>(key), std::forward<Ts>(payload)...));
  }

  /// The same, but waits for room up to `limit` where `send` says `overloaded`.
  /// Blocks its thread, which must not be one that actors share. What waits
  /// for the events of a durable partition does not wait for room.
  template <class Key, class... Ts>
  errc send_within(std::chrono::milliseconds limit, Key&& key,
                   Ts&&... payload) const {
    return at().send_within(limit, message_of(std::forward<Key>(key),
                                              std::forward<Ts>(payload)...));
  }

  /// Names the keys for which there is work without messages, and how much each
  /// of them is: partitions of this node hear of theirs by partition::on_keys.
  /// Call it on every node that hosts the region, whenever the list changes,
  /// with all keys. Where nodes know different lists for a moment, a key begins
  /// or ends late; two nodes never work on it. Five seconds after the last
  /// change, the region is balanced by what partitions have to do.
  /// `overloaded`: there are more than a million.
  errc set_keys(key_weights all) const { return at().set_keys(std::move(all)); }

  partition_id partition_of(std::string_view key) const {
    return at().partition_of(key);
  }
  /// The name of the node that has the key's partition, as far as this node
  /// knows. None while it has no owner.
  std::optional<std::string> owner(std::string_view key) const {
    return at().owner(partition_of(key));
  }

  /// As in `node`.
  Address address_of(const any_actor& actor) const {
    return at().address_of(actor.pointer);
  }
  caf::actor resolve(const Address& address) const {
    return at().resolve(address);
  }

protected:
  troupe::router& at() const {
    if (!router_)
      throw std::logic_error{"this troupe::region is empty: it was copied or "
                             "used before spawn_region gave it a value"};
    return *caf::actor_cast<troupe::router*>(router_);
  }

private:
  template <class... Ts>
  static caf::message message_of(to_partition where, Ts&&... payload) {
    return caf::make_message(std::move(where), std::forward<Ts>(payload)...);
  }
  template <class... Ts>
  static caf::message message_of(std::string key, Ts&&... payload) {
    return caf::make_message(std::move(key), std::forward<Ts>(payload)...);
  }

  std::string name_;
  caf::actor router_;
};

} // namespace troupe
