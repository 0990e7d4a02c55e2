#pragma once

#include <test/entity_ledger.hpp>
#include <test/expose.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>
#include <troupe/testing.hpp>

namespace troupe::test {
TROUPE_FIELD(cluster_parts, testing::cluster, impl_)
} // namespace troupe::test

namespace probe {

using namespace std::chrono_literals;
using troupe::errc;
using troupe::test::has_text;

inline auto& machine_of(troupe::testing::cluster& c, std::size_t node) {
  return troupe::field<troupe::test::cluster_parts>(c)->at(node);
}

inline void set_clock_error(troupe::testing::cluster& c, std::size_t node,
                            std::chrono::milliseconds ahead) {
  troupe::field<troupe::test::cluster_parts>(c)->time_.clock_errors[node] =
      ahead;
}

/// Entities leave the cache as soon as the store has them.
inline troupe::testing::cluster_options without_cache(std::uint64_t seed = 1) {
  troupe::testing::cluster_options options{.seed = seed};
  options.settings.entity_memory = 0;
  return options;
}

/// Afterwards only the stores have the committed entries.
inline void checkpoint_all(troupe::testing::cluster& c) {
  for (std::size_t node = 0; node < c.size(); ++node)
    try {
      if (c.running(node))
        machine_of(c, node).disk.applier()->checkpoint_all();
    } catch (const troupe::storage::storage_error&) {
      auto& store = machine_of(c, node).disk.entity_store();
      REQUIRE((store.has_failed || !store.damage().empty())); // as injected
    }
}

/// Three simulated nodes that host the recorder.
struct probed_cluster : troupe::testing::cluster {
  explicit probed_cluster(const troupe::entity_options& options = {4},
                          troupe::testing::cluster_options how = {})
      : cluster(3, std::move(how)), probes(host<recorder>(options)) {
    settle();
  }

  template <class M>
  auto ask(const std::string& key, const M& request) {
    return call<recorder>(key, request).get();
  }
  Record read(const std::string& key) { return ask(key, Read{}).value(); }

  void crash_all() {
    for (std::size_t node = 0; node < size(); ++node)
      crash(node);
    for (std::size_t node = 0; node < size(); ++node)
      start(node);
    settle();
  }

  troupe::testing::region probes;
};

} // namespace probe
