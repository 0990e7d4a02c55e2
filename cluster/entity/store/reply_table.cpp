#include <troupe/cluster/entity/store/reply_table.hpp>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

recorded_reply reply_table::decode(std::string_view bytes) {
  recorded_reply x;
  read_fields(bytes, x.expires, x.fingerprint, x.code, x.type, x.bytes, x.key);
  read_added_fields(bytes, x.held_until);
  if (!bytes.empty())
    read_fields(bytes, x.quoted.emplace());
  return x;
}

namespace {

/// The value of an expiry, which saves reading the reply. Earlier releases left
/// it empty.
struct reply_summary {
  std::size_t bytes = 0;
  std::int64_t counted_bytes = 0;
  uptime held_until{};
};

reply_summary summary_in(const time_index::item& expiry) {
  reply_summary x;
  std::string_view value = expiry.value;
  read_added_fields(value, x.bytes, x.counted_bytes, x.held_until);
  return x;
}

} // namespace

std::optional<recorded_reply> reply_table::find(std::string_view id) {
  auto bytes = replies.find(id);
  return bytes ? std::optional{decode(*bytes)} : std::nullopt;
}

void reply_table::erase(std::string_view id) {
  if (auto before = replies.find(id)) {
    wall_time expires;
    read_fields(*before, expires);
    auto key = time_index::key_of(expires, id);
    erase(time_index::item_of(key, expiries.records.find(key).value_or("")));
  }
}

void reply_table::add(std::string_view id, const recorded_reply& reply) {
  auto bytes =
      joined_fields(reply.expires, reply.fingerprint, reply.code, reply.type,
                    reply.bytes, reply.key, reply.held_until);
  if (reply.quoted)
    put_fields(bytes, *reply.quoted);
  auto size = bytes.size() + (context_.source ? 70 : 320); // with both keys
  auto grain = limits_.partition_bytes / 16384 + 1;
  auto counted =
      static_cast<std::int64_t>((size + hash_of(id) % grain) / grain * grain);
  replies.replace(id, std::nullopt, bytes);
  expiries.add(reply.expires, id,
               joined_fields(bytes.size(), counted, reply.held_until));
  add_usage(id, counted);
}

void reply_table::erase(const time_index::item& expiry) {
  auto summary = summary_in(expiry);
  if (summary.bytes > 0)
    replies.replace_sized(expiry.id, summary.bytes, std::nullopt);
  else
    replies.write(expiry.id, std::nullopt);
  expiries.records.replace(time_index::key_of(expiry.at, expiry.id),
                           expiry.value, std::nullopt);
  add_usage(expiry.id, -summary.counted_bytes);
}

bool reply_table::expire(wall_time now, uptime running, key_range own) {
  auto due = expiries.due(now, limits_.page_records);
  for (auto& one : due)
    if (!own.has_hash(entity_hash(table::recorded, one.id))) {
      expiries.erase(one.at, one.id); // the split erases the rest
    } else if (summary_in(one).held_until > running) {
      auto reply = find(one.id).value();
      auto left = std::min<uptime>(reply.held_until - running, retry_window);
      reply.expires = now + left;
      reply.held_until = running + left;
      put(one.id, reply);
    } else {
      erase(one);
    }
  return due.size() == limits_.page_records;
}

void reply_table::add_usage(std::string_view id, std::int64_t change) {
  if (change == 0)
    return;
  auto key = id.substr(0, ordered_number_bytes);
  std::uint64_t bytes = 0;
  auto before = usage.find(key).value_or("");
  read_added_fields(before, bytes);
  bytes += change;
  auto value = joined_fields(bytes);
  usage.write(key, bytes > 0 ? record_value{value} : std::nullopt);
  if (bytes > limits_.partition_bytes / 64)
    heavy_[ordered_number<std::uint64_t>(key)] = bytes;
  else
    heavy_.erase(ordered_number<std::uint64_t>(key));
}

bool reply_table::is_over_quota(std::string_view key, std::size_t quota) const {
  auto found = heavy_.find(hash_of(key));
  return found != heavy_.end() && found->second > quota;
}

std::size_t reply_table::keys_over_quota(key_range own,
                                         std::size_t quota) const {
  return std::ranges::count_if(heavy_, [&](auto& one) {
    return own.has_hash(one.first) && one.second > quota;
  });
}

void reply_table::blank(std::string_view id) {
  auto reply = find(id).value();
  if (reply.code == errc::none && !reply.bytes.empty())
    reply.code = errc::outcome_unknown;
  reply.bytes = reply.key = reply.quoted.emplace();
  put(id, reply);
}

} // namespace troupe::entities
