#include <troupe/runtime/store/gap_reader.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

using gap_cursor = replication::gap::cursor;

bool needs_snapshot(const replication::log_summary& log, const gap_cursor& at) {
  return log.snapshot_index() > 0 && log.common_index(at.epoch_ends) == 0;
}

std::vector<std::string> read_snapshot(gap_cursor& at, std::size_t bytes) {
  std::vector<std::string> parts;
  auto piece = at.snapshot(bytes);
  while (!piece.done())
    replication::write(piece.take(), parts.emplace_back());
  if (piece.place().is_last)
    at = {nullptr, {piece.last()}};
  return parts;
}

} // namespace

std::vector<std::string>
read_gap(const disk::event_log& log, replication::gap& missing,
         std::size_t bytes, const std::function<partition_image()>& image) {
  if (!missing.rest)
    missing.rest =
        std::make_shared<gap_cursor>(gap_cursor{nullptr, missing.epoch_ends});
  auto& at = *missing.rest;
  if (!at.snapshot && needs_snapshot(log.summary_of(missing.key), at))
    if (auto from = image(); from.is_in_store())
      at.snapshot = from.stream(from.snapshot_index(), true);
  std::vector<std::string> parts;
  if (at.snapshot)
    parts = read_snapshot(at, bytes);
  if (at.snapshot)
    return parts;

  if (!parts.empty() && at.epoch_ends.back().index >= missing.last_index) {
    missing.rest = nullptr;
    return parts;
  }

  auto files = log.pin_files();
  auto stored = log.locate(missing.key);
  auto& summary = stored.summary;
  if (needs_snapshot(summary, at)
      && value_or_throw(log.checkpoint_base(missing.key, stored)) > 0) {
    if (parts.empty() && !image().is_in_store())
      throw storage_error{not_in_store_text};
    return parts; // a checkpoint has overtaken the copy, which begins again
  }
  auto last = std::min(missing.last_index, summary.last().index);
  auto end =
      std::max(summary.common_index(at.epoch_ends), summary.snapshot_index());
  for (std::size_t sum = 0; end < last && sum < bytes; ++end)
    sum += stored.entries[end - summary.snapshot_index()].bytes;
  for (auto& part : value_or_throw(
           log.read_missing(missing.key, stored, at.epoch_ends, end)))
    if (!part.empty() || parts.empty())
      parts.push_back(std::move(part));
  at.epoch_ends = {{summary.epoch_of(end), end}};
  if (end >= last)
    missing.rest = nullptr;
  return parts;
}

} // namespace troupe::storage
