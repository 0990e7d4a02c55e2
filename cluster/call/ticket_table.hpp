#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe {

/// Holds open requests, each at a constant cost. A ticket is a place and a
/// generation, so a late reply finds nothing rather than another request.
/// Tickets are never 0, and have at most `ticket_bits` bits.
///
/// Threads: none of its own.
template <class T>
class ticket_table {
public:
  using ticket = std::uint64_t;
  static constexpr unsigned ticket_bits = 58;

  std::size_t size() const { return places_.size() - free_.size(); }
  bool empty() const { return size() == 0; }

  ticket add(T value) {
    auto [name, room] = add();
    room = std::move(value);
    return name;
  }
  /// The same for a value that the caller then fills in.
  std::pair<ticket, T&> add() {
    if (free_.empty()) {
      TROUPE_ASSERT(places_.size() <= place_mask, "too many open requests");
      free_.push_back(static_cast<std::uint32_t>(places_.size()));
      places_.emplace_back();
    }
    auto index = free_.back();
    free_.pop_back();
    generation_ = generation_ == generation_max ? 1 : generation_ + 1;
    auto& at = places_[index];
    at.name = generation_ << place_bits | index;
    return {at.name, at.value};
  }

  std::optional<T> take(ticket name) {
    auto* found = find(name);
    if (!found)
      return std::nullopt;
    std::optional<T> out{std::exchange(*found, T{})};
    erase(name);
    return out;
  }
  /// For an open request whose value holds no resources any more.
  void erase(ticket name) {
    auto index = static_cast<std::uint32_t>(name & place_mask);
    places_[index].name = 0;
    free_.push_back(index);
    if (empty() && places_.size() > kept_max) {
      std::vector<place>{}.swap(places_);
      std::vector<std::uint32_t>{}.swap(free_);
    }
  }
  /// The request will be needed soon, if it is open.
  void warm(ticket name) const {
    if (auto index = name & place_mask; index < places_.size())
      prefetch(&places_[index], sizeof(place));
  }

  /// The tickets of the selected requests, the oldest first.
  template <class Predicate>
  std::vector<ticket> select(Predicate which) const {
    std::vector<ticket> out;
    for (auto& one : places_)
      if (one.name != 0 && which(one.value))
        out.push_back(one.name);
    std::ranges::sort(out);
    return out;
  }

  /// Null if the request is not open.
  const T* find(ticket name) const {
    auto index = name & place_mask;
    return name != 0 && index < places_.size() && places_[index].name == name
               ? &places_[index].value
               : nullptr;
  }
  T* find(ticket name) {
    return const_cast<T*>(std::as_const(*this).find(name));
  }

private:
  static constexpr unsigned place_bits = 26;
  static constexpr ticket place_mask = (ticket{1} << place_bits) - 1;
  static constexpr ticket generation_max =
      (ticket{1} << (ticket_bits - place_bits)) - 1;
  static constexpr std::size_t kept_max = 64; // places of an empty table

  struct place {
    ticket name = 0; // 0: free
    T value{};
  };

  std::vector<place> places_;
  std::vector<std::uint32_t> free_;
  ticket generation_ = 0;
};

} // namespace troupe
