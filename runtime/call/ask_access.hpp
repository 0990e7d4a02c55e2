#pragma once

#include <string_view>
#include <vector>

#include <troupe/runtime/call/declaration.hpp>

namespace troupe::calls {

/// Where the asks of one caller go.
struct ask_origin {
  call_port& port;
  void* actor = nullptr; // as `call::actor`
};

/// The asks that nodes, clients, procedures and partition actors share. `R` is
/// the declaration of a typed region.
///
/// `Self` has `ask_origin asks()`.
template <class Self>
class ask_access {
public:
  /// Prepares a request to the key's partition actor; see `pending_ask`.
  template <class R, class M>
  pending_ask<reply_of<R, M>> ask(std::string_view key,
                                  const M& message) const {
    auto [port, actor] = origin();
    return {port, [&] {
              return make_ask<R, receiver::partition_actor>(key, message,
                                                            actor);
            }};
  }
  /// The same for a singleton.
  template <class R, class M>
  pending_ask<reply_of<R, M>> ask(const M& message) const {
    auto [port, actor] = origin();
    return {port,
            make_ask<R, receiver::partition_actor>(no_key{}, message, actor)};
  }
  /// Asks each partition once, with an empty key. Yields their replies in the
  /// order of their numbers. These are no snapshot, and each can fail.
  template <class R, class M>
  pending_ask<std::vector<reply<reply_of<R, M>>>>
  ask_all(const M& message) const {
    auto [port, actor] = origin();
    return {port,
            make_ask<R, receiver::all_partitions>(no_key{}, message, actor)};
  }

  /// Sends a one-way message, at most once. Returns an error code if it is
  /// refused at once.
  template <class R, class M>
  requires(!entity_class<R>) errc tell(std::string_view key, const M& message)
  const {
    auto [port, actor] = origin();
    return port.start(
        make_ask<R, receiver::partition_actor>(key, message, actor));
  }
  /// The same for a singleton.
  template <class R, class M>
  errc tell(const M& message) const {
    auto [port, actor] = origin();
    return port.start(
        make_ask<R, receiver::partition_actor>(no_key{}, message, actor));
  }

private:
  ask_origin origin() const {
    return static_cast<Self*>(const_cast<ask_access*>(this))->asks();
  }
};

} // namespace troupe::calls
