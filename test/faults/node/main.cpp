// A node whose code misbehaves on request, for the tests in this folder. Files
// in the working directory switch some of the faults on and off.
#include <filesystem>
#include <fstream>
#include <thread>

#include <troupe/entity.hpp>
#ifdef HAS_NATS
#include <troupe/nats.hpp>
#endif
#include <troupe/troupe.hpp>

#include "faults.pb.h"

using namespace faults;
using namespace std::chrono_literals;
using std::filesystem::exists;

namespace {

int overflow(const volatile int& depth) {
  volatile int next = depth + 1;
  return next == 0 ? 0 : overflow(next) + next;
}

__attribute__((no_sanitize("undefined"))) // "segv" is to crash
void misbehave(const std::string& fault) {
  static int* volatile nowhere = nullptr;
  volatile int depth = 0;
  if (fault.empty() || exists("fixed"))
    return;
  if (fault == "segv")
    *nowhere = 1;
  if (fault.starts_with("throw"))
    throw std::runtime_error{fault};
  if (fault == "abort")
    std::abort();
  if (fault == "exit")
    std::exit(3);
  if (fault == "overflow")
    overflow(depth);
  if (fault == "slow")
    std::this_thread::sleep_for(20ms);
  if (fault == "hang") {
    std::ofstream{"hanging", std::ios::app} << '.';
    while (!exists("fixed"))
      std::this_thread::sleep_for(10ms);
  }
}

struct counts {
  std::map<std::string, Count> by_key;
  std::string ballast;
  bool has_started = false;
};

caf::behavior count_orders(troupe::stateful_partition<counts>* self,
                           const caf::actor& receipts) {
  auto& state = self->state;
  if (self->region() == "memory" || exists("saves")) {
    self->on_save([&] {
      Counts all;
      if (!exists("saves_badly"))
        all.mutable_by_key()->insert(state.by_key.begin(), state.by_key.end());
      return all.SerializeAsString();
    });
    self->on_load([&](std::string_view bytes) {
      auto all = troupe::unpack_state<Counts>(bytes);
      state.by_key.insert(all.by_key().begin(), all.by_key().end());
    });
  }
  self->on_start([&](troupe::epoch) { state.has_started = true; });
  self->on_event([&](const std::string& key, const Order& order) {
    if (order.fault().starts_with("replay ") && !state.has_started)
      misbehave(order.fault().substr(7));
    if (order.fault() == "large")
      state.ballast.assign(40 << 20, 'x');
    state.by_key[key].set_orders(state.by_key[key].orders() + 1);
    if (order.fault() == "erase")
      state.by_key.erase(key);
  });
  return {[=](const std::string& key, const Order& order) {
            misbehave(order.fault());
            self->persist(key, order);
            if (order.fault() == "receipt")
              self->send(receipts, key, order);
          },
          [&](const std::string& key, const Get&) {
            return state.by_key.contains(key) ? state.by_key[key] : Count{};
          }};
}

Order call_outside(const troupe::attempt& attempt, const Outside& request) {
  if (request.fault() == "noted")
    std::ofstream{"effects", std::ios::app} << attempt.key + '\n';
  misbehave(request.fault());
  return {};
}

struct customer : troupe::entity<customer, Count> {
  static constexpr auto name = "entity";
  using api = troupe::messages<Get, Order, Later, Outside, Composed, Started>;
  using internal = troupe::messages<Count, troupe::JobFailed>;
  using effects = troupe::functions<call_outside>;

  Count on(const Get&) const { return state(); }
  void on(const Order& order) {
    misbehave(order.fault());
    edit().set_orders(state().orders() + 1);
  }
  void on(const Later& later) {
    Order order;
    order.set_fault(later.fault());
    set_timer("order", 500ms, order);
  }
  void on(const Outside& request) { perform(request); }
  void on(const Started& request) {
    Composed job;
    job.set_fault(request.fault());
    perform<customer>(key(), job);
  }
  void on(const Count&) { on(Order{}); }
  void on(const troupe::JobFailed& failure) {
    throw std::runtime_error{failure.reason()};
  }
  static troupe::task<Count> on(troupe::context cx, Composed request) {
    auto count = co_await cx.call<customer>(cx.key(), Get{});
    misbehave(request.fault());
    co_return count;
  }
};

#ifdef HAS_NATS
struct nats_streams {
  caf::actor outlet(troupe::program& app) {
    client.emplace(troupe::nats::client_options{
        .servers = {app.setting("nats", "")},
        .domain = app.setting("domain", ""),
        .nkey = app.setting("nkey", ""),
        .nkey_seed = app.setting("nkey_seed", "")});
    return *client->outlet(app.node(), {.subject = "out.{{key}}"});
  }

  void feed(troupe::program& app, const troupe::region& region) {
    troupe::nats::feed_options options{.stream = "IN",
                                       .subject = "in.{{key}}",
                                       .type = "faults.Order",
                                       .tries = 2,
                                       .window_messages = 256,
                                       .failed = app.setting("failed", "")};
    if (app.setting("nats", "").empty())
      return;
    if (auto why = client->feed(app.node(), region, options))
      throw std::runtime_error{why.detail};
  }

  std::optional<troupe::nats::client> client;
};
#else // the cases that use streams are skipped
struct nats_streams {
  caf::actor outlet(troupe::program&) { return {}; }
  void feed(troupe::program&, const troupe::region&) {}
};
#endif

} // namespace

int main(int argc, char** argv) {
  nats_streams nats;
  troupe::node_options defaults;
  defaults.configure_caf = [](caf::actor_system_config& config) {
    config.set("scheduler.max-threads", 2);
  };
  return troupe::run(argc, argv, defaults, [&](troupe::program& app) {
    auto& node = app.node();
    auto receipts = nats.outlet(app);
    auto actor = [receipts](troupe::stateful_partition<counts>* self) {
      return count_orders(self, receipts);
    };
    node.add_strategy("hanging", [](const auto& input) {
      misbehave("hang");
      return std::vector<troupe::node_id>(input.partitions.size(),
                                          input.nodes[0].id);
    });
    if (!exists("rolled_back"))
      app.host<customer>({.partitions = 3});
    node.spawn_region(
        "memory", actor,
        {.partitions = 3, .durability = troupe::durability::none});
    auto region =
        node.spawn_region("actor", actor,
                          {.partitions = app.setting("partitions", 12u),
                           .durability = troupe::durability::replicated});
    nats.feed(app, region);
  });
}
