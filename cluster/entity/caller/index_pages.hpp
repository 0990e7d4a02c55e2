#pragma once

#include <functional>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/index_page.hpp>

namespace troupe::entities {

inline constexpr std::string_view too_many_finds =
    "too many queries of this region are waiting on one node";

/// Sends a request to a partition. Completions run one at a time.
using index_asker = std::function<void(partition_id, std::string, completion)>;
using index_requests = std::vector<std::pair<partition_id, proto::IndexQuery>>;
/// Gets the first failure, or else the answers in the order of the requests.
/// They are valid during the call.
using index_receiver = std::function<void(failure, std::vector<index_page>)>;

void ask_for_pages(const index_asker& ask, const index_requests& requests,
                   index_receiver done);

/// The query for so many of `total` partitions. Its limits suffice for most
/// distributions of the entries.
proto::IndexQuery share_of(proto::IndexQuery query, std::size_t partitions,
                           std::size_t total);

/// The first entries of all pages, as far as no page may lack one. [INV-VIEW-3]
index_page merge_pages(const proto::IndexQuery& query,
                       const std::vector<index_page>& pages);

/// A node's answer to an IndexQuery. If its partitions have many more entries
/// than the page needs, or large states, it gets the states in a second round.
void gather_index(const index_asker& ask, const proto::IndexQuery& query,
                  const completion& done);

} // namespace troupe::entities
