// Jobs that make steps at the recorders of a world.
#pragma once

#include <troupe/cluster/entity/format/control.hpp>

#include "world.hpp"

namespace probe {

/// Its methods join those of the recorder.
struct guide : troupe::entity<guide, Record> {
  static constexpr auto name = recorder::name;
  using api = troupe::messages<StartTours, Tour>;
  using internal = troupe::messages<TourEnded, troupe::JobFailed>;
  using effects = troupe::functions<do_work>;

  /// Stands for another release, which makes its calls elsewhere.
  static inline std::string key_suffix;
  /// Stands for another release, whose job has other stages.
  static inline std::optional<Tour> other_tour;

  void on(StartTours m) {
    for (auto left = m.count(); left > 0; --left) {
      perform<guide>(key(), m.tour());
      m.mutable_tour()->set_id(m.tour().id() + 1);
    }
  }
  void on(const TourEnded& m) { edit().add_tours(m.id()); }
  void on(const troupe::JobFailed& m) {
    Tour tour;
    std::ignore = tour.ParseFromString(m.request());
    edit().add_tours(tour.id());
    edit().add_failures((m.outcome_unknown() ? "given up: " : "") + m.reason());
  }

  static troupe::task<TourEnded> on(troupe::context cx, Tour m) {
    if (other_tour)
      *m.mutable_stages() = other_tour->stages();
    for (auto& stage : m.stages())
      *co_await run(cx, stage);
    TourEnded ended;
    ended.set_id(m.id());
    co_return ended;
  }

private:
  static troupe::task<void> run(troupe::context cx, Tour::Stage stage) {
    if (stage.form() == stage.CHOICE) {
      Work work;
      work.set_id(stage.step().id());
      auto choice = co_await cx.perform<guide>(work);
      auto key = stage.keys(static_cast<int>(choice->id()) % stage.keys_size());
      stage.clear_keys();
      stage.add_keys(key);
    }
    std::vector<troupe::pending_call<Count>> calls;
    for (auto& key : stage.keys()) {
      Spread nested;
      *nested.mutable_step() = stage.step();
      nested.add_keys(key);
      calls.push_back(stage.form() == stage.PROCEDURES
                          ? cx.call<recorder>("any", nested)
                          : cx.call<recorder>(key + key_suffix, stage.step()));
    }
    if (stage.form() == stage.TRANSACTION)
      *co_await troupe::atomically(std::move(calls));
    else
      for (auto& one : co_await troupe::when_all(std::move(calls)))
        *one;
  }
};

inline const troupe::entities::entity_type& recorder_with_tours() {
  using troupe::entities::typed_api;
  static const auto type = [] {
    auto both = typed_api<recorder>::type();
    for (auto& one : typed_api<guide>::type().methods)
      both.methods.push_back(one);
    return both;
  }();
  return type;
}

inline Tour::Stage& add_stage(Tour& to, std::uint64_t step_id,
                              const std::vector<std::string>& keys,
                              Tour::Stage::Form form = Tour::Stage::CALLS) {
  auto& stage = *to.add_stages();
  stage.set_form(form);
  stage.mutable_keys()->Add(keys.begin(), keys.end());
  stage.mutable_step()->set_id(step_id);
  return stage;
}

inline auto start_tours(world& w, const std::string& key, const Tour& tour,
                        unsigned count = 1) {
  StartTours start;
  *start.mutable_tour() = tour;
  start.set_count(count);
  return w.call<guide>(key, start);
}

/// An operator's command for the jobs of one key. `done` gets the outcome of
/// its first page.
inline void command_jobs(world& w, const std::string& key,
                         troupe::proto::PendingCommand::Action action,
                         troupe::entities::completion done) {
  troupe::proto::ScanEntities request;
  auto& layout = w.growth().layout;
  request.set_modulus(layout.modulus_of(layout.partition_for(key)));
  request.mutable_pending()->set_action(action);
  auto& filter = *request.mutable_pending()->mutable_filter();
  filter.set_key(key);
  filter.set_type(std::string{troupe::entities::name_of<Tour>()});
  w.entity_port().start({.kind = troupe::entities::item_kind::control,
                         .region = recorder::name,
                         .key = key,
                         .type = troupe::entities::change_pending_type,
                         .payload = request.SerializeAsString(),
                         .done = std::move(done)});
}

inline std::size_t journal_records(world& w, const std::string& key) {
  std::size_t count = 0;
  w.host_of(key)
      .data()
      .paged(troupe::entities::table::journals)
      .scan({}, {}, [&](auto, auto) { return ++count > 0; });
  return count;
}

struct touring_world : world {
  explicit touring_world(world_options options = {}, std::uint64_t seed = 1)
      : world(seed, options) {
    guide::key_suffix.clear();
    guide::other_tour.reset();
    deploy(recorder_with_tours());
  }

  void run_seconds(int count) {
    for (int i = 0; i < 10 * count; ++i)
      run_for(std::chrono::milliseconds{100});
  }

  troupe::proto::PendingReport
  command(troupe::proto::PendingCommand::Action action) {
    std::optional<troupe::proto::EntityPage> page;
    command_jobs(*this, office, action, [&](auto& result) {
      REQUIRE(page.emplace().ParseFromString(std::string{result.bytes}));
    });
    while (!page)
      run_for(std::chrono::milliseconds{1});
    return page->pending();
  }

  troupe::proto::JobProgress progress() {
    return command(troupe::proto::PendingCommand::ACTION_COUNT)
        .jobs()
        .at(0)
        .progress();
  }
  ids steps_of(const std::string& key) {
    return ids_in(record_of(key).steps());
  }

  const std::string office = key_in(0), first = key_in(1), second = key_in(2);
};

} // namespace probe
