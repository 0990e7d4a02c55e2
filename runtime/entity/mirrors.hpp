#pragma once

#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/runtime/entity/codec.hpp>
#include <troupe/runtime/entity/mirror_guard.hpp>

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

/// A mirror with this member can remove the rows that a cluster no longer has.
/// It erases one page of the rows whose version is lower, and returns the
/// cursor of the next page. The cursor is empty at both ends.
template <class F>
concept erasing_mirror = requires(const F& f, std::int64_t version,
                                  const std::string& cursor) {
  { f.erase_older(version, cursor) } -> std::convertible_to<std::string>;
};

template <class F>
std::string erase_obsolete_rows(const F& f, std::string_view request) {
  std::int64_t version = 0;
  std::string cursor;
  read_fields(request, version, cursor);
  if constexpr (erasing_mirror<F>)
    return result_text(mirror_result::erased, f.erase_older(version, cursor));
  else
    return result_text(mirror_result::cannot_erase);
}

template <class State, class F>
std::string store_rows(const F& f, std::uint64_t version,
                       std::string_view rows) {
  mirror_batch<State> batch{{}, static_cast<std::int64_t>(version)};
  auto result = result_text(mirror_result::stored);
  for (mirror_row row; row.read(rows);) {
    auto& added = batch.rows.emplace_back();
    added.key = row.key;
    if (row.is_stored)
      decode(row.state, added.state.emplace());
    if (row.is_stored && has_unknown_fields(*added.state))
      put_fields(result, row.key);
  }
  f(std::as_const(batch));
  return result;
}

template <class State, class F>
effect_function mirror_function(F f) {
  static_assert(
      std::invocable<const F&, const mirror_batch<State>&>,
      "a mirror has the form void f(const troupe::mirror_batch<State>&), and "
      "must not be mutable, because several threads call it");
  return [f = std::move(f)](const attempt&, std::string_view bytes) {
    auto header = mirror_header::take(bytes);
    return mirror_guard::run(header, [&] {
      return header.version == 0 ? erase_obsolete_rows(f, bytes)
                                 : store_rows<State>(f, header.version, bytes);
    });
  };
}

} // namespace entities

} // namespace troupe
