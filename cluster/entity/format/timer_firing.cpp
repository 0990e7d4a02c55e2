#include <troupe/cluster/entity/format/timer_firing.hpp>

#include <boost/algorithm/hex.hpp>

#include <troupe/cluster/entity/format/ordered_keys.hpp>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace troupe::entities {

static std::string digest_of(const std::string& text) {
  auto hash = XXH3_128bits(text.data(), text.size());
  return ordered_key(hash.high64) + ordered_key(hash.low64);
}

std::string firing_of(std::string_view key, std::string_view name,
                      const timer& fired) {
  return digest_of(joined_fields(key, name, fired.due, fired.seed));
}

void name_external_entries(std::string_view region, std::string_view firing,
                           std::vector<outgoing>& output) {
  text_map<std::uint64_t> counts;
  for (auto& one : output)
    if (one.is_external()) {
      auto kind = joined_fields(firing, one.to.name, one.key, one.type);
      one.id = std::string{region} + "/t/"
               + boost::algorithm::hex_lower(
                   digest_of(joined_fields(kind, counts[kind]++)));
    }
}

} // namespace troupe::entities
