#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/turn/key_troubles.hpp>
#include <troupe/runtime/health/condition.hpp>

namespace troupe::health {

/// " of key 'x'", or nothing for an empty key. A key is users' data, so the
/// phrase must be marked with `quoting`.
std::string key_phrase(std::string_view key);

void add_key_trouble(const key_trouble& trouble, const std::string& region,
                     const std::string& node, problems& found);

} // namespace troupe::health
