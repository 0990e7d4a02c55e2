#include <troupe/cluster/entity/format/idempotency_key.hpp>

#include <troupe/cluster/entity/format/batch.hpp>
#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/map/partitioning.hpp>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace troupe::entities {

// As a string of RFC 8941.
static std::string with_quotes(std::string_view text) {
  std::string out = "\"";
  for (char c : text)
    out.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  return out + '"';
}

static std::string toggle_quotes(std::string_view text) {
  if (!text.starts_with('"'))
    return with_quotes(text);
  std::string plain;
  for (std::size_t i = 1; i + 1 < text.size(); ++i)
    plain += text[i] == '\\' ? text[++i] : text[i];
  return with_quotes(plain) == text ? plain : with_quotes(text);
}

static std::string respell(std::string_view key, unsigned depth) {
  if (auto text = idempotency_text(key); !text.empty())
    return std::string{key.substr(0, key.size() - text.size())}
           + toggle_quotes(text);
  char scope = 0;
  std::string_view region, entity, type, parent;
  if (depth > procedure_depth_max || !key.starts_with('p')
      || !take_fields(key, scope, region, entity, type, parent))
    return {};
  return joined_fields(scope, region, entity, type, respell(parent, depth + 1))
      .append(key);
}

std::string other_spelling(std::string_view key) {
  return respell(key, 0);
}

std::string reply_id_of(const batch_item& call) {
  auto text = joined_fields(call.key, call.type, call.idempotency_key);
  auto hash = XXH3_128bits(text.data(), text.size());
  return ordered_key(hash_of(call.key)) + ordered_key(hash.high64)
         + ordered_key(hash.low64);
}

} // namespace troupe::entities
