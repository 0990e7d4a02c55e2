#pragma once

#include <array>
#include <cstdint>
#include <iterator>
#include <memory>

namespace troupe {

/// An immutable sparse array. A changed copy shares all other elements with the
/// original, so a change costs time in the logarithm of the largest index.
///
/// Threads: any number may read and copy it.
template <class T>
class shared_array {
public:
  /// `T{}` for an index that was never set.
  const T& operator[](std::uint32_t index) const {
    static const T none{};
    const void* at = fits(index) ? root_.get() : nullptr;
    for (auto shift = shift_; at && shift > 0; shift -= bits)
      at = (*static_cast<const branch*>(at))[digit(index, shift)].get();
    return at ? (*static_cast<const leaf*>(at))[digit(index, 0)] : none;
  }

  /// A copy with `value_of(index)` at each of the ascending `indexes`.
  template <class Indexes, class F>
  shared_array with(const Indexes& indexes, F value_of) const {
    auto out = *this;
    auto next = std::begin(indexes);
    auto end = std::end(indexes);
    while (next != end) {
      for (; !out.fits(*next); out.shift_ += bits)
        out.root_ = std::make_shared<const branch>(branch{out.root_});
      out.root_ = changed(out.root_, out.shift_, next, end, value_of);
    }
    return out;
  }

private:
  static constexpr unsigned bits = 3;
  using node = std::shared_ptr<const void>; // a leaf if its shift is 0
  using branch = std::array<node, 1u << bits>;
  using leaf = std::array<T, 1u << bits>;

  static std::uint32_t digit(std::uint32_t index, unsigned shift) {
    return index >> shift & ((1u << bits) - 1);
  }
  bool fits(std::uint64_t index) const { return index >> (shift_ + bits) == 0; }

  template <class Node>
  static std::shared_ptr<Node> copy_of(const node& old) {
    return old ? std::make_shared<Node>(*static_cast<const Node*>(old.get()))
               : std::make_shared<Node>();
  }

  // Takes the indexes that belong below this node.
  template <class Iterator, class F>
  static node changed(const node& old, unsigned shift, Iterator& next,
                      const Iterator& end, F& value_of) {
    auto prefix = [shift](std::uint64_t x) { return x >> (shift + bits); };
    auto is_below = [&, own = prefix(*next)] {
      return next != end && prefix(*next) == own;
    };
    if (shift == 0) {
      auto values = copy_of<leaf>(old);
      for (; is_below(); ++next)
        (*values)[digit(*next, 0)] = value_of(*next);
      return values;
    }
    auto children = copy_of<branch>(old);
    while (is_below()) {
      auto& child = (*children)[digit(*next, shift)];
      child = changed(child, shift - bits, next, end, value_of);
    }
    return children;
  }

  node root_;
  unsigned shift_ = 0; // of the root
};

} // namespace troupe
