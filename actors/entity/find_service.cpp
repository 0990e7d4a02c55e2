#include <troupe/actors/entity/find_service.hpp>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/caller/index_pages.hpp>

namespace troupe::entities {

void find_service::gather(std::string_view region, std::string_view request,
                          completion done) {
  constexpr std::size_t waiting_max = 1024;
  proto::IndexQuery query;
  bool is_valid = parse_query(request, query);
  auto deadline = boot_time::max();
  if (query.timeout_ms() > 0)
    deadline = plane_.now() + std::chrono::milliseconds{query.timeout_ms()};
  requests_.loop().post([this, region, is_valid, deadline,
                         query = std::move(query), done = std::move(done)] {
    if (!is_valid)
      return done({errc::malformed_message, {}, malformed_query});
    auto& waiting = regions_[region].waiting;
    if (waiting.size() == waiting_max)
      return done({errc::overloaded, {}, too_many_finds});
    waiting.push_back({query, done, deadline});
    start_next(region);
  });
}

void find_service::start_next(std::string_view region) {
  constexpr std::size_t running_max = 8;
  auto& queries = regions_[region];
  while (!queries.waiting.empty()
         && queries.waiting.front().deadline < plane_.now()) {
    auto done = std::move(queries.waiting.front().done);
    queries.waiting.pop_front();
    done({errc::expired, {}, "it waited for other finds"});
  }
  if (queries.waiting.empty() || queries.running == running_max)
    return;
  ++queries.running;
  auto next = std::move(queries.waiting.front());
  queries.waiting.pop_front();
  auto ask = [this, region](partition_id p, std::string bytes,
                            completion done) {
    requests_.request(region, p, request_kind::index, std::move(bytes),
                      std::move(done));
  };
  gather_index(ask, next.query,
               [this, region, &queries,
                done = std::move(next.done)](const outcome& result) {
                 --queries.running;
                 done(result);
                 // They need the same partitions, and their callers try again.
                 if (result.code != errc::none)
                   for (auto& other : std::exchange(queries.waiting, {}))
                     other.done(result);
                 start_next(region);
               });
}

} // namespace troupe::entities
