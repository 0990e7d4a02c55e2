#pragma once

/// `troupe::client` calls a cluster from a program that is not a member. This
/// header includes no CAF, Boost or spdlog header. See
/// runtime/docs/reference/clients.md.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/runtime/client/client_options.hpp>
#include <troupe/runtime/client/client_port.hpp>
#include <troupe/runtime/client/item_handlers.hpp>
#include <troupe/runtime/entity/objects.hpp>
#include <troupe/runtime/entity/traits.hpp>

namespace troupe {

/// An open watch or subscription. After `cancel` or the destructor has
/// returned, its callback is not called again.
class [[nodiscard("destroying the result ends the watch")]] watch_handle {
public:
  watch_handle() = default;
  explicit watch_handle(std::shared_ptr<const std::atomic<bool>> watch)
      : watch_(std::move(watch)) {
  }
  watch_handle(watch_handle &&) = default;
  watch_handle& operator=(watch_handle&&) = default;

  void cancel() {
    watch_.reset();
  }

  /// No state has arrived yet, or later changes may be missing because of an
  /// outage. A subscription is stale until its welcome, and after a gap.
  bool is_stale() const {
    return !watch_ || *watch_;
  }

private:
  std::shared_ptr<const std::atomic<bool>> watch_;
};

/// One client serves a whole program. It connects in the background, and again
/// whenever that is necessary.
///
/// Each function has two forms. One takes an entity class `E`, and checks the
/// message at compile time. The other takes the name of any region. `ask`,
/// `ask_all` and `tell` also take the declaration of a typed region.
///
/// Errors:  the constructor throws `std::invalid_argument` for unusable
///          options. All later errors are replies.
/// Threads: any. Callbacks run on the client's own thread, and must not block.
class client : public calls::ask_access<client> {
public:
  explicit client(client_options options)
      : port_(clients::start(std::move(options))) {}
  /// Takes "host:port" or "https://host:port", or several with commas.
  explicit client(std::string addresses)
      : client(client_options{.addresses = std::move(addresses)}) {}
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  /// Ends the watches, and waits until all calls have finished or timed out.
  ~client() { port_->close(); }

  /// Prepares a call; see `pending_call`.
  template <class E, class M>
  auto call(std::string_view key, const M& message) {
    check_public<E, M>();
    return pending_call<typename entities::result_of<E, M>::value>{
        *port_, make_call(E::name, key, message)};
  }
  template <class Reply = void, entities::protobuf_message M>
  pending_call<Reply> call(std::string_view region, std::string_view key,
                           const M& message) {
    return {*port_, make_call(port_->intern(region), key, message)};
  }

  /// A call whose reply is not needed. It waits while the client is full.
  /// Returns an error code if it is refused at once. All failures also go to
  /// `client_options::on_failure`.
  using ask_access::tell;
  template <clients::entity_class E, class M>
  errc tell(std::string_view key, const M& message) {
    check_public<E, M>();
    return port_->start(make_call(E::name, key, message));
  }
  template <entities::protobuf_message M>
  errc tell(std::string_view region, std::string_view key, const M& message) {
    return port_->start(make_call(port_->intern(region), key, message));
  }

  /// Reads one `scan_page` of the stored keys that start with `prefix`.
  template <clients::entity_class E>
  auto scan(std::string_view prefix = {}, std::string_view cursor = {}) {
    return pending_call<scan_page<entities::scanned_state<E>>>{
        *port_,
        clients::scan_call(E::name, prefix, cursor, !entities::has_objects<E>)};
  }
  template <entities::protobuf_message State>
  pending_call<scan_page<State>> scan(std::string_view region,
                                      std::string_view prefix = {},
                                      std::string_view cursor = {}) {
    return {*port_, clients::scan_call(port_->intern(region), prefix, cursor)};
  }

  /// Reads one `scan_page` of the entities that match an `index_query`.
  template <clients::entity_class E>
  auto find(const entities::find_request& query, std::string_view cursor = {}) {
    entities::check_plain<E>();
    return find<typename E::state_type>(E::name, query, cursor);
  }
  template <entities::protobuf_message State>
  pending_call<scan_page<State>> find(std::string_view region,
                                      const entities::find_request& query,
                                      std::string_view cursor = {}) {
    return {*port_, entities::find_call(port_->intern(region), query, cursor)};
  }

  /// Deletes the state, maps and timers of one entity.
  template <class E>
  pending_call<void> erase(std::string_view key) {
    return erase(E::name, key);
  }
  pending_call<void> erase(std::string_view region, std::string_view key) {
    return {*port_, clients::erase_call(port_->intern(region), key)};
  }

  /// Calls `f(reply<std::optional<State>>)` with the entity's committed state,
  /// and then after changes. The optional is empty while no state is stored.
  /// An error ends the watch.
  template <clients::entity_class E, class F>
  watch_handle watch(std::string_view key, F f) {
    entities::check_plain<E>();
    return watch<typename E::state_type>(E::name, key, std::move(f));
  }
  template <entities::protobuf_message State,
            std::invocable<reply<std::optional<State>>> F>
  watch_handle watch(std::string_view region, std::string_view key, F f) {
    using update = reply<std::optional<State>>;
    return watch_handle{port_->watch(
        region, key,
        [f = std::move(f)](bool stored,
                           const entities::outcome& result) mutable {
          auto state = entities::decode_reply<State>(result);
          if (!state)
            f(update{state.error()});
          else
            f(stored ? update{std::optional{*std::move(state)}} : update{});
        })};
  }

  /// Subscribes to a key of a typed region or a `publishing_entity`. The
  /// handlers take the welcome, each type in `publishes`, `gap` and
  /// `unsubscribed`. A lost connection is a gap, and a new welcome follows.
  template <class R, entities::protobuf_message M, class... Handlers>
  watch_handle subscribe(std::string_view key, const M& request,
                         Handlers... handlers) {
    calls::check_subscription<R, M>();
    using welcome = calls::welcome_of<R, M>;
    clients::item_handlers<R, welcome, Handlers...> all{std::move(handlers)...};
    return watch_handle{
        port_->subscribe(make_call(R::name, key, request), std::move(all))};
  }
  template <calls::singleton R, entities::protobuf_message M, class... Handlers>
  watch_handle subscribe(const M& request, Handlers... handlers) {
    return subscribe<R>("", request, std::move(handlers)...);
  }

private:
  friend ask_access;
  calls::ask_origin asks() { return {*port_}; }

  template <class E, class M>
  static void check_public() {
    entities::check_accepts<E, M>();
    entities::check_public<E, M>();
  }

  template <class M>
  static entities::call make_call(std::string_view region, std::string_view key,
                                  const M& message) {
    entities::call request{entities::item_kind::call, region, std::string{key},
                           entities::name_of<M>()};
    entities::encode_unchecked(message, request.payload);
    return request;
  }

  std::shared_ptr<clients::client_port> port_;
};

} // namespace troupe
