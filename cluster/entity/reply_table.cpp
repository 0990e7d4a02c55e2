#include <troupe/cluster/entity/reply_table.hpp>

#include <troupe/cluster/map/partitioning.hpp>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace troupe::entities {

static recorded_reply decode_recorded(std::string_view bytes) {
  recorded_reply x;
  read_fields(bytes, x.expires, x.fingerprint, x.code, x.type, x.bytes, x.key);
  read_added_fields(bytes, x.held_until);
  return x;
}

std::string reply_table::id_of(const batch_item& call) {
  auto text = joined_fields(call.key, call.type, call.idempotency_key);
  auto hash = XXH3_128bits(text.data(), text.size());
  return ordered_key(hash_of(call.key)) + ordered_key(hash.high64)
         + ordered_key(hash.low64);
}

std::optional<recorded_reply> reply_table::find(std::string_view id) {
  auto bytes = replies.find(id);
  return bytes ? std::optional{decode_recorded(*bytes)} : std::nullopt;
}

void reply_table::put(std::string_view id, const recorded_reply& reply) {
  if (auto before = find(id))
    expiries.erase(before->expires, id);
  replies.write(id, joined_fields(reply.expires, reply.fingerprint, reply.code,
                                  reply.type, reply.bytes, reply.key,
                                  reply.held_until));
  expiries.add(reply.expires, id, "");
}

bool reply_table::expire(wall_time now, uptime running) {
  constexpr std::size_t count_max = 64;
  auto due = expiries.due(now, count_max);
  for (auto& [at, id, value] : due)
    if (auto reply = find(id); reply && reply->held_until > running) {
      auto left = std::min<uptime>(reply->held_until - running, retry_window);
      reply->expires = now + left;
      reply->held_until = running + left;
      put(id, *reply);
    } else {
      replies.write(id, std::nullopt);
      expiries.replace(time_index::key_of(at, id), value, std::nullopt);
    }
  return !due.empty();
}

std::string reply_table::scrub(std::string_view from, paged_table& states) {
  text_map<recorded_reply> changed;
  std::string next;
  auto left = page_keys_max;
  replies.scan(from, {}, [&](auto id, auto bytes) {
    if (left-- == 0) {
      next = id;
      return false;
    }
    auto x = decode_recorded(bytes);
    if ((x.key.empty() && x.bytes.empty()) || states.find(x.key))
      return true;
    if (x.code == errc::none && !x.bytes.empty())
      x.code = errc::outcome_unknown;
    x.bytes = x.key = {};
    changed.emplace(id, std::move(x));
    return true;
  });
  for (auto& [id, reply] : changed)
    put(id, reply);
  return next;
}

} // namespace troupe::entities
