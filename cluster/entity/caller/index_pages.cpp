#include <troupe/cluster/entity/caller/index_pages.hpp>

#include <cmath>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

namespace {

// The second round of `gather_index`. An entry that has not changed is in both.
void gather_states(const index_asker& ask, const proto::IndexQuery& query,
                   const std::vector<proto::IndexPage>& pages,
                   const completion& done) {
  auto again = query;
  again.clear_partitions();
  again.clear_state_bytes();
  auto outline = merge_pages(again, pages);
  if (auto& next = outline.next(); !next.empty())
    query.descending() ? again.set_from(next + '\0') : again.set_until(next);
  // Only the first entries may exceed their partitions' shares of the bytes.
  constexpr int large_states_max = 8;
  auto strict_from = outline.entries_size() > large_states_max
                         ? outline.entries(large_states_max)
                         : "";
  index_requests requests;
  for (int i = 0; i < query.partitions_size() && outline.obstacle().empty();
       ++i)
    if (pages[i].entries_size() > 0
        && precedes(query, pages[i].entries(0), outline.next()))
      requests.emplace_back(query.partitions(i), again)
          .second.set_is_strict(
              !precedes(query, pages[i].entries(0), strict_from));
  for (auto& [partition, one] : requests)
    one.set_state_bytes(share_of(again, 1, requests.size()).state_bytes());
  outline.clear_entries();
  ask_for_pages(ask, requests, [=](const failure& why, auto answers) {
    answers.push_back(outline);
    done({why.code,
          {},
          why ? why.detail : merge_pages(query, answers).SerializeAsString()});
  });
}

} // namespace

void ask_for_pages(const index_asker& ask, const index_requests& requests,
                   index_receiver done) {
  struct round {
    index_receiver done; // empty after a failure
    std::size_t open;
    std::vector<proto::IndexPage> pages{open};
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
              && !all->pages[i].ParseFromArray(
                  result.bytes.data(), static_cast<int>(result.bytes.size())))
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

proto::IndexPage merge_pages(const proto::IndexQuery& query,
                             const std::vector<proto::IndexPage>& pages) {
  index_page_writer out{query};
  std::vector<std::pair<std::string_view, std::string_view>> rows;
  for (auto& page : pages) {
    if (!page.obstacle().empty())
      return page;
    if (!page.next().empty() && precedes(query, page.next(), out.page.next()))
      out.page.set_next(page.next());
    for (int i = 0; i < page.entries_size(); ++i)
      rows.emplace_back(page.entries(i), i < page.states_size()
                                             ? page.states(i)
                                             : std::string_view{});
  }
  std::erase_if(rows, [&](auto& row) {
    return !precedes(query, row.first, out.page.next());
  });
  std::sort(rows.begin(), rows.end());
  auto repeated =
      std::adjacent_find(rows.begin(), rows.end(),
                         [](auto& a, auto& b) { return a.first == b.first; });
  TROUPE_ASSERT(repeated == rows.end(),
                "[INV-VIEW-3] two partitions have answered for one key");
  if (query.descending())
    std::reverse(rows.begin(), rows.end());
  for (auto row = rows.begin();
       row != rows.end() && out.has_room_for(row->first); ++row)
    out.add(row->first, [&] { return row->second; });
  return std::move(out.page);
}

void gather_index(const index_asker& ask, std::string_view request,
                  const completion& done) {
  proto::IndexQuery query;
  if (!parse_query(request, query) || query.partitions().empty())
    return done({errc::malformed_message, {}, malformed_query});
  auto each = share_of(query, 1, query.partitions_size());
  each.clear_state_bytes();
  index_requests requests;
  for (auto partition : query.partitions())
    requests.emplace_back(partition, each);
  ask_for_pages(ask, requests, [=](const failure& why, const auto& pages) {
    if (why)
      return done({why.code, {}, why.detail});
    gather_states(ask, query, pages, done);
  });
}

} // namespace troupe::entities
