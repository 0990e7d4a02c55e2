#pragma once

#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/runtime/entity/codec.hpp>

namespace troupe {

/// The latest states of some entities, for a mirror function.
template <class State>
struct mirror_batch {
  struct row {
    std::string key;
    std::optional<State> state; // none: the entity was erased
  };

  /// Each key appears once.
  std::vector<row> rows;
  /// A later state of a key has a higher version. Batches can arrive late, so
  /// ignore a row if the destination has a higher version for its key.
  std::int64_t version = 0;
};

namespace entities {

template <class State, class F>
effect_function mirror_function(F f) {
  static_assert(
      std::invocable<const F&, const mirror_batch<State>&>,
      "a mirror has the form void f(const troupe::mirror_batch<State>&), and "
      "must not be mutable, because several threads call it");
  return [f = std::move(f)](const attempt&, std::string_view bytes) {
    mirror_batch<State> batch;
    read_fields(bytes, batch.version);
    for (mirror_row row; row.read(bytes);) {
      batch.rows.push_back({std::string{row.key}, {}});
      if (row.is_stored)
        decode(row.state, batch.rows.back().state.emplace());
    }
    f(std::as_const(batch));
    return std::string{};
  };
}

} // namespace entities

} // namespace troupe
