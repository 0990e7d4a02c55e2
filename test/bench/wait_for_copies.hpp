#pragma once

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <string>
#include <thread>

#include <test/chaos/harness/http_client.hpp>

namespace troupe {

/// Returns once each partition is on so many disks.
inline void wait_for_copies(const std::string& http_address,
                            std::size_t copies) {
  chaos::http_client asked{http_address};
  auto copied = [&](const chaos::json& row) {
    auto replicas = row.find("keepers");
    return replicas != row.end() && replicas->size() == copies;
  };
  for (int i = 0; i < 600; ++i) {
    auto region = asked.get("/v1/regions/bench").body();
    auto rows = region.is_object() ? region.find("partitions") : region.end();
    if (rows != region.end() && std::all_of(rows->begin(), rows->end(), copied))
      return;
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
  std::cerr << "not every partition has " << copies << " copies after 60 s\n";
  std::exit(1);
}

} // namespace troupe
