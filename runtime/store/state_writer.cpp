#include <troupe/runtime/store/state_writer.hpp>

#include <algorithm>
#include <memory_resource>
#include <unordered_map>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::storage {

// Only the last write to each record counts. The store inserts them fastest in
// the order of their keys.
void write_entries(record_store& to, partition_key key, std::string_view state,
                   bool overlap) {
  using written_name = std::pair<entities::table, std::string_view>;
  auto hash = [](const written_name& name) {
    return std::hash<std::string_view>{}(name.second);
  };
  std::pmr::monotonic_buffer_resource memory;
  std::pmr::unordered_map<written_name, entities::written_value, decltype(hash)>
      last{state.size() / 128, &memory};
  each_field(state, [&](auto& field) {
    each_write_in(field, [&](auto in, auto name, auto value) {
      // The store need not see a record that begins and ends here. An outbox
      // entry is written only once.
      value.is_new =
          !overlap
          && (value.is_new || (value && in == entities::table::outbox));
      auto [found, is_first] = last.try_emplace({in, name}, value);
      if (is_first)
        return;
      if (found->second.is_new && !value)
        last.erase(found);
      else
        found->second = {value, found->second.is_new};
    });
  });
  std::vector<change> changes;
  changes.reserve(last.size() + 1);
  for (auto& [name, value] : last)
    changes.push_back(
        {record_store::key_of(key, name.first, name.second), value});
  std::ranges::sort(changes, {}, &change::key);
  to.write(key, std::move(changes), replication::last_entry_of(state));
}

bool partition_loader::step(const std::function<void()>& before_batch) {
  constexpr std::size_t batch_records = 4096; // earlier releases sent one list
  before_batch();
  if (erasure_ && !to_.erase_page(key_, *erasure_))
    return false;
  erasure_.reset();
  if (!source_)
    return true;
  auto piece = source_(piece_bytes_);
  auto fields = fields_.add(*piece.bytes());
  bool is_last = piece.place().is_last;
  if (is_last && !fields_.empty())
    throw entities::malformed_data{};
  std::vector<change> batch;
  std::size_t bytes = 0;
  each_field(fields, [&](auto& field) {
    each_write_in(field, [&](auto in, auto name, record_value value) {
      batch.push_back({record_store::key_of(key_, in, name), value});
      bytes += value.value_or("").size();
      if (batch.size() == batch_records || bytes >= piece_bytes_) {
        to_.write(key_, std::exchange(batch, {}), {});
        bytes = 0;
        before_batch();
      }
    });
  });
  to_.write(key_, std::move(batch), {});
  if (is_last)
    to_.write(key_, {}, piece.last());
  return is_last;
}

} // namespace troupe::storage
