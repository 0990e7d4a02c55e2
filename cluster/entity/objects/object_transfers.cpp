#include <troupe/cluster/entity/objects/object_transfers.hpp>

namespace troupe::entities {

void object_transfers::start(std::uint64_t first_id) {
  exports_.clear();
  last_id_ = first_id / 2;
}

// -- export -------------------------------------------------------------------

auto object_transfers::small_form(std::string_view key, std::size_t cost_max)
    -> or_failure<std::optional<std::string>> {
  if (table_.head_of(key).cost() > cost_max)
    return std::nullopt;
  auto saved = keeper_.tasks.run_here(
      key, [&] { return table_.read(key).saved_form(keeper_.make_object); });
  if (saved && saved->size() > data_.limits.exported_object_bytes)
    return std::nullopt;
  return saved;
}

void object_transfers::expire() {
  constexpr std::chrono::seconds patience{30};
  std::erase_if(exports_, [&](auto& one) {
    return one.second.form && one.second.used_at + patience <= now_;
  });
}

// It builds a second object, so the entity's calls do not wait.
std::uint64_t object_transfers::begin_export(const std::string& key) {
  constexpr std::size_t exports_max = 2;
  if (exports_.size() == exports_max)
    return 0;
  auto id = ++last_id_;
  exports_[id] = {key, now_};
  keeper_.tasks.read_aside(
      key,
      [make = keeper_.make_object,
       piece_bytes = 4 * data_.limits.object_page_bytes](stored_object stored) {
        saved_form form{std::move(stored).saved_form(make)};
        for (std::size_t at = 0; at < form.bytes.size(); at += piece_bytes)
          form.checksum = checksum_with(
              form.checksum,
              std::string_view{form.bytes}.substr(at, piece_bytes));
        return form;
      },
      [this, id](auto form) {
        exports_.at(id).form = std::move(form);
        exports_.at(id).used_at = now_;
      });
  return id;
}

auto object_transfers::read(position at) -> or_failure<next_record> {
  auto found = exports_.find(at.id);
  if (found == exports_.end() || found->second.key != at.key) {
    if (!data_.states().find(at.key))
      return {};
    return next_record{.next = position{at.key, begin_export(at.key)}};
  }
  auto& state = found->second;
  state.used_at = now_;
  if (!state.form)
    return next_record{.next = at};
  if (!*state.form)
    return std::unexpected{exports_.extract(found).mapped().form->error()};
  auto& [bytes, checksum] = **state.form;
  next_record out;
  auto& record = out.record.emplace();
  if (bytes.size() <= data_.limits.exported_object_bytes) {
    record.set_value(std::move(bytes));
  } else {
    at.offset = std::min<std::uint64_t>(at.offset, bytes.size());
    record.set_value(
        bytes.substr(at.offset, 4 * data_.limits.object_page_bytes));
    auto& piece = *record.mutable_piece();
    piece.set_offset(at.offset);
    piece.set_total(bytes.size());
    piece.set_checksum(checksum);
    at.offset += record.value().size();
    if (at.offset < bytes.size())
      out.next = std::move(at);
  }
  if (!out.next)
    exports_.erase(found);
  return out;
}

// -- import -------------------------------------------------------------------

failure object_transfers::import_record(std::string_view key,
                                        const proto::EntityRecord& record) {
  if (!data_.has(capability::objects))
    return {errc::conflict, objects_need_level, {}};
  if (data_.bytes() > data_.bytes_max())
    return limit_exceeded(errc::overloaded, "the entity's partition",
                          data_.bytes(), data_.bytes_max());
  if (record.has_piece())
    return import_piece(key, record);
  keeper_.forget(key);
  table_.replace(key, record.value());
  return {};
}

// The chore outlasts the last piece, so that a repeated one is recognized.
failure object_transfers::import_piece(std::string_view key,
                                       const proto::EntityRecord& record) {
  auto& piece = record.piece();
  auto& bytes = record.value();
  if (piece.total() > data_.limits.snapshot_bytes)
    return limit_exceeded(errc::message_too_large, "the object", piece.total(),
                          data_.limits.snapshot_bytes);
  if (bytes.empty() || piece.offset() > piece.total()
      || bytes.size() > piece.total() - piece.offset())
    return {errc::malformed_message, "the piece lies outside its object", {}};
  auto chore = piece.offset() == 0
                   ? object_chore{data_.next_item_number(), piece.checksum()}
                   : table_.chore_of(key);
  if (chore.checksum == piece.checksum()
      && piece.offset() < chore.received_bytes)
    return {};
  if (chore.number == 0 || chore.checksum != piece.checksum()
      || piece.offset() > chore.received_bytes)
    return {errc::conflict,
            "earlier pieces of this object are missing: import them first",
            {}};
  chore.received_bytes += bytes.size();
  chore.received_checksum = checksum_with(chore.received_checksum, bytes);
  chore.expires = data_.running + import_patience;
  bool is_last = chore.received_bytes == piece.total();
  if (is_last && chore.received_checksum != chore.checksum)
    return {errc::malformed_message,
            "the pieces of this object do not match their checksum",
            {}};
  table_.add_pages(key, chore.number, piece.offset(), bytes);
  if (is_last) { // the events since the first piece are those of the old object
    keeper_.forget(key);
    table_.switch_to(key, {std::exchange(chore.number, 0), true, piece.total(),
                           data_.next_item_number()});
  }
  table_.set_chore(key, chore);
  return {};
}

} // namespace troupe::entities
