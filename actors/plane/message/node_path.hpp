#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <troupe/cluster/rare.hpp>

namespace troupe {

/// The ids of the nodes that a message has passed, the first router's first. A
/// few small ones need no memory, and are kept as protobuf packs them.
class node_path {
public:
  static constexpr std::size_t packed_max = 7;

  /// Whether these bytes of a packed field are such ids.
  static bool is_short(std::string_view packed) {
    return packed.size() <= packed_max
           && std::ranges::all_of(
               packed, [](unsigned char id) { return id <= small_max; });
  }

  bool is_short() const { return !long_; }
  /// Of one that is short.
  std::string_view packed() const { return {short_.data(), size_}; }

  std::size_t size() const { return long_ ? long_->size() : size_; }
  bool empty() const { return size() == 0; }
  std::uint64_t operator[](std::size_t i) const {
    return long_ ? (*long_)[i] : static_cast<unsigned char>(short_[i]);
  }
  std::uint64_t back() const { return (*this)[size() - 1]; }

  void push_back(std::uint64_t id) {
    if (!long_ && size_ < packed_max && id <= small_max) {
      short_[size_++] = static_cast<char>(id);
      return;
    }
    if (!long_)
      long_.own().assign(short_.begin(), short_.begin() + size_);
    long_->push_back(id);
  }

private:
  static constexpr std::uint64_t small_max = 127; // a varint of one byte

  rare<std::vector<std::uint64_t>> long_; // all of them, if it is there
  std::array<char, packed_max> short_{};
  std::uint8_t size_ = 0; // of `short_`
};

} // namespace troupe
