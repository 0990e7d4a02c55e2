#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <test/actor/quiet_links.hpp>
#include <test/catch.hpp>
#include <test/expose.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/assert.hpp>

namespace troupe::test {

using namespace std::chrono_literals;

inline lifecycle_driver& life_of(partition& actor) {
  return partition_runtime::of(actor).life;
}

/// An answer or a message as one line.
inline std::string show(const caf::message& x) {
  if (x.size() == 1 && x.match_element<caf::error>(0)) {
    auto& why = x.get_as<caf::error>(0);
    if (code_of(why) != errc::none)
      return "error " + std::string{to_string(code_of(why))};
    return "error of " + to_string(why.category()) + " "
           + std::to_string(why.code());
  }
  return x.empty() ? "nothing" : caf::deep_to_string(x);
}

struct config : caf::actor_system_config {
  explicit config(bool threads = false) {
    set("scheduler.policy", caf::atom(threads ? "sharing" : "testing"));
    if (threads)
      set("scheduler.max-threads", 4);
    add_error_category(error_category, [](std::uint8_t code, caf::atom_value,
                                          const caf::message&) {
      return std::string{to_string(static_cast<errc>(code))};
    });
  }
};

/// Several nodes' data planes in one actor system, one thread and on one clock,
/// linked by queues; the test plays the coordinator.
class world {
public:
  struct host;
  using behavior_function = std::function<caf::behavior(partition*)>;

  struct frame {
    node_id from;
    node_id to;
    frame_kind kind{};
    link::frame_order order{};
    std::string bytes;
  };

  struct links final : test::quiet_links {
    world* all = nullptr;
    node_id self;
    std::map<node_id, link::send_result> refuse; // data frames to this node
    std::set<node_id> full;                      // for answers too
    std::set<node_id> gone;
    std::size_t bytes_max = 1 << 20;

    link::send_result send(node_id to, const link::outgoing_frame& x) override {
      if (x.size > bytes_max)
        return link::send_result::too_large;
      if (gone.contains(to))
        return link::send_result::unknown_peer;
      if (x.how == link::frame_class::data)
        if (auto i = refuse.find(to); i != refuse.end())
          return i->second;
      if (x.how == link::frame_class::answer && full.contains(to))
        return link::send_result::overloaded;
      all->wire[{self, to}].push_back(
          {self, to, static_cast<frame_kind>(x.kind), x.order, x.bytes()});
      return link::send_result::accepted;
    }
  };

  struct host final : plane_listener {
    host(world& w, node_id id) : all(w), self(id) {
      net.all = &w;
      net.self = id;
      plane = std::make_shared<data_plane>(*w.sys, *this, make_router);
      plane->partitions().report_to(
          [this](const partition_report& x) { reported(x); });
      region = &plane->region("r", w.partitions);
    }
    void attach() {
      cluster_settings settings = all.settings;
      plane->attach({self, settings, [w = &all] { return w->now; }, started},
                    net);
      plane->set_level(map_level_newest);
      plane->region_known(region_id{1}, "r", all.partitions);
      plane->clock().lease_extended(all.now + 3600s);
    }
    void reported(const partition_report& what) {
      auto at = " " + std::to_string(what.epoch.value);
      switch (what.what) {
      case partition_report::kind::started:
        reports.push_back("started" + at);
        plane->receiver().started(what.key, what.epoch, actors.at(what.epoch));
        break;
      case partition_report::kind::stopped:
        reports.push_back("stopped" + at);
        if (what.state && what.state->present)
          saved = *what.state->bytes;
        break;
      case partition_report::kind::failed:
      case partition_report::kind::refused:
        reports.push_back("failed" + at + ": " + what.why);
        break;
      case partition_report::kind::unsaved:
        reports.push_back("unsaved" + at);
        break;
      case partition_report::kind::waits:
      case partition_report::kind::split_ready:
      case partition_report::kind::prepared:
        break;
      case partition_report::kind::loaded:
        reports.push_back("loaded");
        break;
      case partition_report::kind::behind:
        reports.push_back("behind" + at);
      }
    }
    void lost_message(dead_letter x) override { letters.push_back(x); }
    void handler_failed(handler_failure x) override {
      failures.push_back(x.where + ": " + x.why);
    }

    world& all;
    node_id self;
    incarnation started{1};
    links net;
    std::shared_ptr<data_plane> plane;
    region_plane* region = nullptr;
    std::map<epoch, caf::strong_actor_ptr> actors;
    std::vector<std::string> reports;
    std::vector<dead_letter> letters;
    std::vector<std::string> failures;
    std::string saved;
  };

  explicit world(std::size_t nodes = 1, std::uint32_t parts = 1)
      : partitions(parts) {
    sys = std::make_unique<caf::actor_system>(cfg);
    for (std::size_t i = 1; i <= nodes; ++i)
      hosts.push_back(std::make_unique<host>(*this, node_id{i}));
    for (auto& one : hosts)
      one->attach();
  }

  ~world() {
    for (auto& one : hosts) {
      one->plane->stop();
      for (auto& [at, actor] : one->actors)
        caf::anon_send_exit(caf::actor_cast<caf::actor>(actor),
                            caf::exit_reason::kill);
    }
    for (auto& one : clients)
      caf::anon_send_exit(one, caf::exit_reason::kill);
    clients.clear();
    run();
    for (auto& one : hosts) {
      auto& c = one->plane->counters();
      TROUPE_ASSERT(c.delivered == c.processed + c.unbegun,
                    "{} delivered, {} processed, {} not begun",
                    c.delivered.value(), c.processed.value(),
                    c.unbegun.value());
      TROUPE_ASSERT(c.mailbox_payload == 0, "{} bytes in no mailbox",
                    c.mailbox_payload.value());
      one->actors.clear();
      one->plane->end();
      // A node's coordinator releases them. Each keeps its plane alive.
      one->plane->slots().each_slot(
          [](slot& at, auto&) { at.actor = nullptr; });
    }
    sys.reset();
  }

  host& on(std::size_t node) { return *hosts[node - 1]; }
  caf::actor router(std::size_t node) { return on(node).region->router; }

  caf::scheduler::test_coordinator& jobs() {
    return static_cast<caf::scheduler::test_coordinator&>(sys->scheduler());
  }

  // -- time and the wire ------------------------------------------------------

  void run_actors() {
    while (jobs().try_run_once())
      ;
  }
  bool deliver_one(std::size_t from, std::size_t to) {
    auto& queue = wire[{node_id{from}, node_id{to}}];
    if (queue.empty())
      return false;
    // What may be overtaken is.
    auto i = std::ranges::find(queue, queue.back().order, &frame::order);
    auto f = std::move(*i);
    queue.erase(i);
    on(to).plane->receive(f.from, on(from).started, f.kind, f.bytes);
    return true;
  }
  /// The session of `to` with `from` ends in order: what `from` has not taken
  /// comes back.
  void goodbye(std::size_t from, std::size_t to) {
    link::session_end end;
    end.peer = node_id{from};
    end.incarnation = on(from).started;
    end.reason = link::end_reason::goodbye;
    for (auto& f : wire[{node_id{to}, node_id{from}}])
      end.untaken.push_back({static_cast<std::uint8_t>(f.kind), f.bytes});
    wire[{node_id{to}, node_id{from}}].clear();
    on(to).plane->streams().session_ended(end);
  }
  void run() {
    for (bool again = true; again;) {
      run_actors();
      again = false;
      for (std::size_t a = 1; a <= hosts.size(); ++a)
        for (std::size_t b = 1; b <= hosts.size(); ++b)
          again = deliver_one(a, b) || again;
    }
  }
  void pass(std::chrono::nanoseconds time) {
    now += time;
    jobs().advance_time(time);
    for (auto& one : hosts)
      one->plane->tick();
  }
  void lease(std::size_t node, std::chrono::nanoseconds left) {
    on(node).plane->clock().lease_extended(now + left);
  }

  // -- the coordinator's part -------------------------------------------------

  partition_key key(partition_id p = 0) { return {region_id{1}, p}; }

  void route_at(std::size_t node, stage s, std::size_t owner, epoch e,
                log_index version, partition_id p = 0, bool sick = false) {
    on(node).plane->route_changed(
        key(p), {s, sick, node_id{owner}, e, version,
                 owner > 0 ? on(owner).started : incarnation{}});
  }
  void route(stage s, std::size_t owner, epoch e, partition_id p = 0,
             bool sick = false) {
    log_index at{++version};
    for (std::size_t n = 1; n <= hosts.size(); ++n)
      route_at(n, s, owner, e, at, p, sick);
  }
  template <class Actor = partition>
  void spawn(std::size_t node, epoch e, behavior_function f, partition_id p = 0,
             partition_state state = {}, bool keep_running = false) {
    auto region = caf::make_counted<const region_context>(
        on(node).plane.get(), "r", keep_running, settings.stop_deadline,
        on_exception, nullptr, false, false, nullptr,
        state_policy{.is_disposable = true}); // so that it may lack a hook
    caf::actor_config c;
    c.init_fun = caf::actor_config::init_fun_type{
        [f](caf::local_actor* self) -> caf::behavior {
          return f(static_cast<partition*>(self));
        }};
    auto actor = sys->spawn_impl<Actor, caf::no_spawn_options>(
        c, partition_context{region, key(p), e, std::move(state)});
    auto handle = caf::actor_cast<caf::strong_actor_ptr>(actor);
    on(node).actors[e] = handle;
    life_of(this->actor(node, e)).request_start();
  }
  partition& actor(std::size_t node, epoch e) {
    return *static_cast<partition*>(on(node).actors.at(e)->get());
  }
  void kill(std::size_t node, epoch e) { life_of(actor(node, e)).kill(); }
  /// Starts it and says so to all nodes.
  template <class Actor = partition>
  void place(std::size_t node, epoch e, behavior_function f, partition_id p = 0,
             partition_state state = {}, bool keep_running = false) {
    route(stage::starting, node, e, p);
    spawn<Actor>(node, e, std::move(f), p, std::move(state), keep_running);
    run_actors();
    route(stage::running, node, e, p);
  }
  /// The owner is told to stop, and everybody to hold.
  void pause(std::size_t node, epoch e, partition_id p = 0) {
    route(stage::pausing, node, e, p);
    on(node).plane->receiver().close(key(p), e);
  }

  // -- users ------------------------------------------------------------------

  /// A request; its answer is appended to `answers`, in order of arrival.
  template <class... Ts>
  void ask(std::size_t node, Ts... xs) {
    ask_message(node, caf::make_message(std::move(xs)...));
  }
  void ask_message(std::size_t node, caf::message what) {
    auto to = router(node);
    clients.push_back(
        sys->spawn([this, to, what](caf::event_based_actor* self) {
          auto add = [this](std::string x) { answers.push_back(std::move(x)); };
          auto mid = self->new_request_id(caf::message_priority::normal);
          caf::behavior on_answer{
              [=](int x) { add(std::to_string(x)); },
              [=](const std::string& x) { add(x); },
              [=](caf::error& x) { add(show(caf::make_message(x))); },
          };
          self->add_multiplexed_response_handler(mid.response_id(),
                                                 std::move(on_answer));
          to->enqueue(self->ctrl(), mid, what, self->context());
        }));
    run_actors();
  }
  /// A plain message from an actor that logs what comes back: nothing should.
  template <class... Ts>
  void tell(std::size_t node, Ts... xs) {
    if (!teller) {
      teller = sys->spawn([this](caf::event_based_actor* self) {
        self->set_error_handler([this](caf::scheduled_actor*, caf::error& x) {
          answers.push_back(show(caf::make_message(x)));
        });
        self->set_default_handler(
            [this](caf::scheduled_actor*,
                   caf::message_view& x) -> caf::result<caf::message> {
              answers.push_back(show(x.move_content_to_message()));
              return caf::message{};
            });
        return caf::behavior{[](caf::unit_t) {}};
      });
      clients.push_back(teller);
      run_actors();
    }
    caf::send_as(teller, router(node), std::move(xs)...);
  }

  cluster_settings settings;
  exception_policy on_exception = exception_policy::keep;
  std::uint32_t partitions;
  boot_time now = 1000s;
  std::uint64_t version = 0;
  config cfg;
  std::unique_ptr<caf::actor_system> sys;
  std::map<std::pair<node_id, node_id>, std::deque<frame>> wire;
  std::vector<std::unique_ptr<host>> hosts;
  std::vector<caf::actor> clients;
  caf::actor teller;
  std::vector<std::string> answers;
};

using lines = std::vector<std::string>;

/// A partition that writes down what it gets, with its epoch: "5:1".
inline world::behavior_function recorder(lines& log) {
  return [&log](partition* self) -> caf::behavior {
    return {[self, &log](const std::string&, int x) {
      log.push_back(std::to_string(self->epoch().value) + ":"
                    + std::to_string(x));
      return x;
    }};
  };
}

} // namespace troupe::test
