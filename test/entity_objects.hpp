// Turns an entity type with a plain state into one with objects, so that the
// same simulations and audits cover both.
#pragma once

#include <algorithm>
#include <list>
#include <stdexcept>
#include <utility>

#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::test {

/// Holds the bytes of a plain state. An event replaces their end, and fits only
/// the state that it was made for.
class bytes_object final : public entities::object {
public:
  /// The snapshots of every second key have so many bytes more.
  static inline std::size_t padding = 0;

  static std::unique_ptr<object> make() {
    return std::make_unique<bytes_object>();
  }

  void load(std::string_view snapshot) override {
    if (auto rest = snapshot; snapshot.starts_with(padding_tag)) {
      rest.remove_prefix(padding_tag.size());
      entities::read_fields(rest, padding_);
      snapshot = rest;
    }
    bytes = snapshot;
  }
  void apply(const std::string& key, std::string_view,
             std::string_view event) override {
    std::uint64_t before = 0;
    std::size_t kept = 0;
    entities::read_fields(event, before, kept);
    if (before != hash_of(bytes))
      throw std::runtime_error{"an event is applied to another state"};
    bytes.resize(kept);
    bytes += event;
    padding_.resize(hash_of(key) / 7 % 2 * padding);
  }
  std::string save() const override {
    return padding_.empty()
               ? bytes
               : padding_tag + entities::joined_fields(padding_) + bytes;
  }
  std::size_t memory(std::size_t estimate) const override { return estimate; }
  void* state() override { return this; }

  static void change(entities::turn& current, std::string_view next) {
    auto& access = current.own_object();
    auto& self = static_cast<bytes_object&>(access.get());
    auto kept = std::ranges::mismatch(self.bytes, next).in2 - next.begin();
    auto event = entities::joined_fields(hash_of(self.bytes), kept)
                     .append(next.substr(kept));
    access.begin_event("change", event);
    self.apply(current.key, "change", event);
    access.end_event();
  }

  std::string bytes;

private:
  /// A protobuf field that no state has, so the snapshot parses as the state.
  static inline const std::string padding_tag = "\xc2\x3e";

  std::string padding_;
};

namespace detail {

inline std::vector<decltype(entities::method::handler)> plain_handlers;

// A handler that fails leaves an object that no later one can parse.
template <std::size_t Index>
errc handle_with_object(entities::turn& current, std::string_view request) {
  auto state = static_cast<bytes_object&>(current.own_object().get()).bytes;
  current.state = state;
  current.edited = false;
  auto finish = [&](bool succeeds) {
    if (std::exchange(current.edited, false))
      bytes_object::change(current, succeeds ? current.new_state : "\xff");
  };
  auto code = errc::none;
  try {
    code = plain_handlers[Index](current, request);
  } catch (...) {
    finish(false);
    throw;
  }
  finish(code == errc::none);
  return code;
}

} // namespace detail

inline const entities::entity_type&
with_objects(const entities::entity_type& plain) {
  static constexpr auto wrappers =
      []<std::size_t... Is>(std::index_sequence<Is...>) {
    return std::array{detail::handle_with_object<Is>...};
  }
  (std::make_index_sequence<32>{});
  static std::list<std::pair<const void*, entities::entity_type>> all;
  for (auto& [original, type] : all)
    if (original == &plain)
      return type;
  auto& type = all.emplace_back(&plain, plain).second;
  type.make_object = bytes_object::make;
  auto& known = detail::plain_handlers;
  for (auto& one : type.methods) {
    if (!one.handler)
      continue;
    if (!std::ranges::contains(known, one.handler))
      known.push_back(one.handler);
    one.handler =
        wrappers.at(std::ranges::find(known, one.handler) - known.begin());
  }
  return type;
}

} // namespace troupe::test
