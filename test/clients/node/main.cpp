// A node with entities and durable partition actors. With the setting `lanes`
// it hosts nothing, and runs a load for each line of its input: PREFIX SECONDS.
#include <map>

#include <troupe/actors/error.hpp>
#include <troupe/troupe.hpp>

#include "../chain.hpp"
#include "../load.hpp"

using namespace tally;

namespace {

struct totals {
  std::map<std::string, Total> by_key;
  std::vector<caf::response_promise> hanging;
};

caf::behavior count_in_actor(troupe::stateful_partition<totals>* self) {
  auto& state = self->state;
  self->on_event([&](const std::string& key, const Add& event) {
    state.by_key[key].set_total(state.by_key[key].total() + event.by());
  });
  return {
      [&, self](const std::string& key, const Add& request) {
        self->persist(key, request);
        return state.by_key[key];
      },
      [&, self](const std::string& key, const Hang&) {
        self->persist(key, add(1));
        state.hanging.push_back(self->make_response_promise());
      },
      [&](const std::string& key, const Relay&) {
        state.by_key[key].set_total(state.by_key[key].total() + 1);
        return troupe::make_error(troupe::errc::stopping,
                                  "another service stops");
      },
      [&](const std::string& key, const Get&) { return state.by_key[key]; }};
}

struct score {
  static constexpr auto name = "score";
  static constexpr bool singleton = true;
  using api = troupe::messages<Total(Add), void(Fill)>;
  using subscriptions = troupe::messages<Total(Follow)>;
  using publishes = troupe::messages<Add>;
};

struct score_actor : troupe::typed_partition<score, Total> {
  using typed_partition::typed_partition;

  troupe::reply<Total> on(const Add& request) {
    if (request.by() < 0)
      return troupe::reject{"negative"};
    state.set_total(state.total() + request.by());
    publish(request);
    return state;
  }
  Total on(const Follow&) { return state; }
  void on(const Fill&) {}
};

void run_loads(troupe::program& app, unsigned lanes) {
  std::string prefix;
  for (double seconds = 0; std::cin >> prefix >> seconds;)
    load{[&, one = add(1)](const std::string& key, load::callback done) {
           app.call<counter>(key, one).then(std::move(done));
         },
         1}
        .run(prefix, lanes, seconds);
}

} // namespace

int main(int argc, char** argv) {
  return troupe::run(argc, argv, [](troupe::program& app) {
    troupe::entity_options options{.partitions = app.setting("partitions", 3u)};
    if (auto lanes = app.setting("lanes", 0u); lanes > 0) {
      app.proxy<counter>(options);
      return app.on_start([&app, lanes] { run_loads(app, lanes); });
    }
    app.host<counter>(options);
    app.host<vault>({.partitions = 1});
    if (app.setting("chain", false))
      app.host<chain>(options);
    if (app.setting("ticker", false))
      app.host<ticker>(options);
    if (app.setting("proxies_ticker", false))
      app.proxy<ticker>(options);
    if (app.setting("score", false))
      app.node().spawn_region<score_actor>(
          {.durability = troupe::durability::none});
    app.node().spawn_region(
        "actor", count_in_actor,
        {.partitions = 3, .durability = troupe::durability::replicated});
  });
}
