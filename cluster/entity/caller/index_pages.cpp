#include <troupe/cluster/entity/caller/index_pages.hpp>

#include <algorithm>
#include <cmath>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

namespace {

// The second round of `gather_index`. An entry that has not changed is in both.
void gather_states(const index_asker& ask, const proto::IndexQuery& query,
                   const std::vector<index_page>& pages,
                   const index_page& outline, const completion& done) {
  auto again = query;
  again.clear_partitions();
  std::string next{outline.next};
  if (!next.empty())
    query.descending() ? again.set_from(next + '\0') : again.set_until(next);
  // Only the first entries may exceed their partitions' shares of the bytes.
  constexpr std::size_t large_states_max = 8;
  auto strict_from = outline.rows.size() > large_states_max
                         ? outline.rows[large_states_max].entry
                         : "";
  index_requests requests;
  for (int i = 0; i < query.partitions_size(); ++i)
    if (auto& rows = pages[i].rows;
        !rows.empty() && precedes(query, rows[0].entry, next))
      requests.emplace_back(query.partitions(i), again)
          .second.set_is_strict(!precedes(query, rows[0].entry, strict_from));
  for (auto& [partition, one] : requests)
    one.set_state_bytes(share_of(again, 1, requests.size()).state_bytes());
  ask_for_pages(ask, requests, [=](const failure& why, auto answers) {
    answers.push_back({.next = next});
    done({why.code,
          {},
          why ? why.detail : merge_pages(query, answers).serialized()});
  });
}

} // namespace

void ask_for_pages(const index_asker& ask, const index_requests& requests,
                   index_receiver done) {
  struct round {
    index_receiver done; // empty after a failure
    std::size_t open;
    std::vector<std::string> bytes{open};
    std::vector<index_page> pages{open};
  };
  if (requests.empty())
    return done({}, {});
  auto all = std::make_shared<round>(round{std::move(done), requests.size()});
  for (std::size_t i = 0; i < requests.size(); ++i)
    ask(requests[i].first, requests[i].second.SerializeAsString(),
        [all, i](outcome result) {
          if (!all->done)
            return;
          if (result.code == errc::none
              && !all->pages[i].read(all->bytes[i] = result.bytes))
            result = {errc::malformed_message, {}, "a page is malformed"};
          if (result.code != errc::none)
            std::exchange(all->done, nullptr)(
                {result.code, std::string{result.bytes}, {}}, {});
          else if (--all->open == 0)
            all->done({}, std::move(all->pages));
        });
}

// Keys are spread by their hash, so the numbers follow a binomial distribution.
proto::IndexQuery share_of(proto::IndexQuery query, std::size_t partitions,
                           std::size_t total) {
  auto mean = static_cast<double>(query.limit() * partitions)
              / static_cast<double>(total);
  query.set_limit(
      std::min(query.limit(),
               static_cast<std::uint32_t>(mean + 2 * std::sqrt(mean)) + 1));
  query.set_state_bytes(static_cast<std::uint32_t>(
      std::min(value_bytes_max, 2 * value_bytes_max * partitions / total)));
  query.clear_partitions();
  return query;
}

index_page merge_pages(const proto::IndexQuery& query,
                       const std::vector<index_page>& pages) {
  index_page out;
  auto& rows = out.rows;
  for (auto& page : pages) {
    if (!page.obstacle.empty())
      return page;
    if (!page.next.empty() && precedes(query, page.next, out.next))
      out.next = page.next;
    rows.insert(rows.end(), page.rows.begin(), page.rows.end());
  }
  std::erase_if(
      rows, [&](auto& row) { return !precedes(query, row.entry, out.next); });
  std::ranges::sort(rows, {}, &index_page::row::entry);
  TROUPE_ASSERT(std::ranges::adjacent_find(rows, {}, &index_page::row::entry)
                    == rows.end(),
                "[INV-VIEW-3] two partitions have answered for one key");
  if (query.descending())
    std::ranges::reverse(rows);
  index_page_limit limit{query};
  auto end = std::ranges::find_if(rows, [&](auto& row) {
    return !limit.has_room() || !limit.add(row.state.value_or("").size());
  });
  if (end != rows.end())
    out.next = end->entry;
  rows.erase(end, rows.end());
  return out;
}

void gather_index(const index_asker& ask, const proto::IndexQuery& query,
                  const completion& done) {
  if (query.partitions().empty())
    return done({errc::malformed_message, {}, malformed_query});
  auto each = share_of(query, 1, query.partitions_size());
  // Reading some states in vain costs less than a second scan.
  if (each.limit() * query.partitions_size() <= 3 * query.limit())
    each.set_optional_state_bytes(std::min(each.state_bytes(), 16u << 10));
  each.clear_state_bytes();
  index_requests requests;
  for (auto partition : query.partitions())
    requests.emplace_back(partition, each);
  ask_for_pages(ask, requests, [=](const failure& why, const auto& pages) {
    if (why)
      return done({why.code, {}, why.detail});
    auto outline = merge_pages(query, pages);
    if (outline.has_states())
      return done({errc::none, {}, outline.serialized()});
    gather_states(ask, query, pages, outline, done);
  });
}

} // namespace troupe::entities
