#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;

namespace {

/// One partition's keys, of which a new owner has cached none.
struct cold_partition {
  cold_partition() {
    for (int i = 0; i < 20; ++i) // until the store has the first steps
      for (auto& key : {hung, other})
        w.call<recorder>(key, step(++last_step)).get().value();
    w.restart(0);
    w.observer = [](auto& data, auto) { data.evict(1u << 20); };
    w.hung_reads = {hung};
  }

  void call(const std::string& key, std::chrono::seconds timeout = 60s) {
    w.call<recorder>(key, step(++last_step))
        .timeout(timeout)
        .then([this, id = last_step](const auto& reply) {
          ended.emplace_back(id, reply.code());
        });
  }

  using results = std::vector<std::pair<std::uint64_t, troupe::errc>>;
  const std::string hung = key_in(0), other = key_in(0, 1);
  world w{1, {.reads_slowly = true}};
  std::uint64_t last_step = 0;
  results ended;
};

constexpr auto ok = troupe::errc::none;

} // namespace

TEST_CASE_METHOD(cold_partition,
                 "entities: a read holds up only its own key [INV-ENTITY-14]",
                 "[sim][entity]") {
  for (auto& key : {hung, other, hung, other}) {
    call(key);
    call(key);
    w.run_for(1ms);
  }
  CHECK(ended == results{{43, ok}, {44, ok}, {47, ok}, {48, ok}});

  ended.clear();
  w.hung_reads.clear();
  w.run_for(10s);
  CHECK(ended == results{{41, ok}, {42, ok}, {45, ok}, {46, ok}});
}

TEST_CASE_METHOD(cold_partition,
                 "entities: a call that expires behind a read has not run",
                 "[sim][entity]") {
  call(hung, 1s);
  w.run_for(1ms);
  w.run_for(1s);
  CHECK(ended == results{{41, troupe::errc::expired}});
  w.hung_reads.clear();
  w.run_for(10s);
  CHECK(w.record_of(hung).steps_size() == 20);
}

} // namespace probe
