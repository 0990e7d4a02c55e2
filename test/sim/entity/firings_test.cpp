#include <set>

#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;

namespace {

/// All its firings have the same name and due time, and two equal effects.
struct charger : troupe::entity<charger, Record> {
  static constexpr auto name = recorder::name;
  using api = troupe::messages<Step>;
  using internal = troupe::messages<Ring, Result>;
  using effects = troupe::functions<do_work>;

  void on(const Step&) {
    set_timer("charge", troupe::wall_time{400'001h}, Ring{});
  }
  void on(const Ring&) {
    if (broken_handlers::count > 0)
      throw std::runtime_error{"a broken handler"};
    Work work;
    work.set_id(3);
    perform(work);
    perform(work);
    edit().add_rings(1);
    if (state().rings_size() % 3 > 0)
      on(Step{});
  }
  void on(const Result&) {}
};

std::set<std::string> effect_ids_of(world& w) {
  std::set<std::string> found;
  w.service = [&](auto& effect) {
    found.insert(id_of("probe", effect));
    return effect_fate::succeeds;
  };
  run_until_quiet(w);
  return found;
}

} // namespace

TEST_CASE("timers: effects keep their ids after a restore [INV-ENTITY-17]",
          "[sim][entity]") {
  world original{1}, restored{2};
  for (auto* w : {&original, &restored})
    w->deploy(troupe::entities::typed_api<charger>::type());
  for (unsigned i = 0; i < 4; ++i)
    REQUIRE(original.call<charger>(key_in(0, i), Step{}).get());
  restored.restore(original.growth(), {original.log_of(0), original.log_of(1),
                                       original.log_of(2)});
  original.shift_wall_clock(1h);
  auto first = effect_ids_of(original);
  CHECK(first.size() == 24);
  {
    broken_handlers broken; // the firings are parked, and move in a split
    restored.shift_wall_clock(5h);
    restored.begin_split();
    for (int i = 0; i < 30; ++i)
      restored.run_for(100ms);
  }
  CHECK(effect_ids_of(restored) == first);
  REQUIRE(original.call<charger>(key_in(0), Step{}).get());
  first.merge(effect_ids_of(original));
  CHECK(first.size() == 30);
}

} // namespace probe
