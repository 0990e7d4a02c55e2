#include <troupe/runtime/store/image_stream.hpp>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::storage {

using entities::table;

image_stream&
image_stream::add_records(std::shared_ptr<const ordered_view> from,
                          bool with_paged) {
  last_ = applied_ = record_store::applied_in(*from, key_);
  view_ = std::move(from);
  with_paged_ = with_paged;
  if (with_paged)
    for (auto& row : entities::paged_tables)
      tables_.insert(tables_.begin(), row.letter);
  tables_.insert(tables_.end(), entities::resident_tables.rbegin(),
                 entities::resident_tables.rend());
  return *this;
}

image_stream& image_stream::add_log(const disk::event_log& log,
                                    replication::partition_log stored,
                                    std::uint64_t last_index) {
  last_ = {stored.summary.epoch_of(last_index), last_index};
  log_ = &log;
  entries_ = {
      .key = key_, .source = std::move(stored), .last_index = last_index};
  return *this;
}

replication::chunked_snapshot image_stream::operator()(std::size_t bytes_max) {
  fill(bytes_max);
  std::string bytes;
  if (taken_ == 0 && buffer_.size() <= bytes_max) {
    bytes.swap(buffer_);
  } else {
    bytes = buffer_.substr(taken_, bytes_max);
    taken_ += bytes.size();
  }
  replication::piece_place place{offset_, taken_ == buffer_.size()};
  offset_ += bytes.size();
  return {key_, last_, std::make_shared<const std::string>(std::move(bytes)),
          replaces_all_, place};
}

std::string image_stream::read_all() {
  fill(replication::whole_state);
  return std::exchange(buffer_, {});
}

// One byte more shows that a piece is not the last.
void image_stream::fill(std::size_t bytes) {
  while ((view_ || log_) && buffer_.size() - taken_ <= bytes) {
    buffer_.erase(0, std::exchange(taken_, 0));
    if (view_)
      read_records(bytes < replication::whole_state
                       ? std::min(bytes, replication::chunk_bytes)
                       : bytes);
    else
      read_log(bytes);
  }
}

void image_stream::read_records(std::size_t bytes) {
  std::string list{entities::list_header};
  while (!tables_.empty()) {
    record_store::scan(*view_, key_, tables_.back(),
                       std::exchange(next_key_, {}), {},
                       [&](auto key, auto value) {
                         entities::put_fields(list, tables_.back(), key, value);
                         if (list.size() >= bytes)
                           next_key_.assign(key).push_back('\0');
                         return next_key_.empty();
                       });
    if (!next_key_.empty())
      break;
    tables_.pop_back();
  }
  if (tables_.empty() && !with_paged_)
    entities::put_fields(
        list, table::base, std::string_view{},
        entities::joined_fields(applied_.epoch.value, applied_.index));
  if (offset_ + buffer_.size() == 0) {
    replication::begin_bytes_field(buffer_, proto::KeptState::kSavedFieldNumber,
                                   list.size());
    buffer_ += list;
  } else {
    put_entry(buffer_, list);
  }
  if (tables_.empty())
    end_records();
}

void image_stream::end_records() {
  record_store::scan(
      *view_, key_, table::places, {}, {}, [&](auto, auto offset) {
        replication::begin_bytes_field(
            buffer_, proto::KeptState::kPlacesFieldNumber, offset.size());
        buffer_ += offset;
        return true;
      });
  put_last_entry(buffer_, applied_);
  if (std::string saved;
      view_->get(record_store::key_of(key_, table::topics, {}), saved)) {
    std::string head;
    replication::begin_bytes_field(head, proto::KeptEvents::kTopicsFieldNumber,
                                   saved.size());
    replication::begin_bytes_field(buffer_,
                                   proto::KeptState::kEventsFieldNumber,
                                   head.size() + saved.size());
    buffer_.append(head).append(saved);
  }
  view_ = nullptr;
}

void image_stream::read_log(std::size_t bytes) {
  std::uint64_t budget = bytes;
  entries_.is_streamed = bytes != replication::whole_state;
  entries_.bytes.swap(buffer_);
  if (value_or_throw(log_->build(entries_, budget)))
    log_ = nullptr;
  entries_.bytes.swap(buffer_);
}

} // namespace troupe::storage
