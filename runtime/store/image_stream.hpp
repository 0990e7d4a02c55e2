#pragma once

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/record_store.hpp>

namespace troupe::storage {

/// Serializes one partition as a KeptState, in pieces. It has a store's
/// records, a log's snapshot and entries, or the records followed by entries.
///
/// The records come in short lists. The first is the state's `saved`, and each
/// further one has the form of an entry, so readers need no large buffer
/// either.
///
/// Invariants: [INV-STORE-7] in README.md.
/// Errors:     throws `storage_error`.
class image_stream {
public:
  /// `replaces_all`: as in `chunked_snapshot`.
  explicit image_stream(partition_key key, bool replaces_all = false)
      : key_(key), replaces_all_(replaces_all) {}

  /// Without the paged tables, the state is valid only beside that store.
  image_stream& add_records(std::shared_ptr<const ordered_view> from,
                            bool with_paged = true);
  /// The log's files must stay while they are read.
  image_stream& add_log(const disk::event_log& log,
                        replication::partition_log stored,
                        std::uint64_t last_index);

  /// As `replication::state_stream`.
  replication::chunked_snapshot operator()(std::size_t bytes_max);
  std::string read_all();

private:
  void fill(std::size_t bytes);
  void read_records(std::size_t bytes);
  void end_records();
  void read_log(std::size_t bytes);

  partition_key key_;
  bool replaces_all_;
  entry_id last_;
  std::shared_ptr<const ordered_view> view_; // null once it has been read
  entry_id applied_;
  bool with_paged_ = true;
  std::vector<entities::table> tables_; // the last is being read
  std::string next_key_;
  const disk::event_log* log_ = nullptr; // null once it has been read
  disk::event_log::snapshot_builder entries_;
  std::string buffer_;
  std::size_t taken_ = 0; // from the buffer
  std::uint64_t offset_ = 0;
};

/// Calls `use(chunked_snapshot)` for all pieces.
template <class F>
void each_piece(const replication::state_stream& stream, F use,
                std::size_t bytes = replication::piece_bytes) {
  for (bool is_last = false; !is_last;) {
    auto piece = stream(bytes);
    is_last = piece.place().is_last;
    use(piece);
  }
}

template <class T>
T value_or_throw(disk::result<T> read) {
  if (!read)
    throw storage_error{read.error().what};
  return std::move(*read);
}

} // namespace troupe::storage
