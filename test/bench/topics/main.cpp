// Publications of 100 bytes. Three nodes run in this process. The first has the
// publishers, and the others have the subscribers, which are actors.
//
//   bench_topics rate [--keys 1] [--subscribers 1000] [--rounds 5] [--seconds
//   1]
//                [--only troupe|NATS|Redis] [--share 1]
//   bench_topics latency|moves
//   bench_topics memory [--keys 10000] [--subscribers 10]
#include <malloc.h>

#include <cstdio>
#include <future>

#include <caf/scoped_actor.hpp>

#include <test/bench/three_nodes.hpp>
#include <test/chaos/harness/http_client.hpp>

#include "fan_out.hpp"
#include "topics.pb.h"

namespace {

using namespace compare;
using namespace topics_bench;
using namespace std::chrono_literals;
using nodes = std::vector<troupe::node*>;

std::int64_t now_ns() {
  return steady_clock::now().time_since_epoch() / 1ns;
}

struct board {
  static constexpr auto name = "board";
  using api = troupe::messages<void(Note), Ping(Ping)>;
  using subscriptions = troupe::messages<Welcome(Follow)>;
  using publishes = troupe::messages<Note>;
};

struct board_actor : troupe::typed_partition<board> {
  using typed_partition::typed_partition;

  static Welcome on(const std::string&, const Follow&) { return {}; }
  static Ping on(const std::string&, const Ping& request) { return request; }
  void on(const std::string& key, const Note& note) {
    if (note.published_ns() == 0)
      return publish(key, note);
    auto dated = note;
    dated.set_published_ns(now_ns());
    publish(key, dated);
  }
};

troupe::region_options options_of(const audience& all) {
  return {.partitions = all.keys.size() > 1 ? 8U : 1U};
}

void await(const std::function<bool()>& condition) {
  if (!troupe::chaos::eventually(60s, condition))
    fail("the subscribers do not get what they should");
}

/// Actors that call a function for each publication.
class listeners {
public:
  listeners(const nodes& cluster, const audience& all, auto on_note) {
    for (auto& key : all.keys)
      for (std::size_t i = 0; i < all.subscribers; ++i) {
        if (all.shares_actors && all_.size() >= all.subscribers) {
          all_.push_back({all_[i].home, &key, all_[i].actor});
          ++started_;
          continue;
        }
        auto* home = cluster[2 - i % 2];
        all_.push_back(
            {home, &key, home->system().spawn([=, this]() -> caf::behavior {
               ++started_;
               return {
                   [=](const std::string&, const Note& note) { on_note(note); },
                   [this](const std::string&, const Welcome&) { ++welcomes_; },
                   [](const std::string&, const troupe::gap&) {
                     fail("there is a gap");
                   }};
             })});
      }
    await([this] { return started_ == all_.size(); });
  }
  ~listeners() {
    for (auto& one : all_)
      caf::anon_send_exit(one.actor, caf::exit_reason::user_shutdown);
  }

  void subscribe() {
    for (auto& one : all_)
      one.home->subscribe<board>(one.actor, *one.key, Follow{});
    await([this] { return welcomes_ == all_.size(); });
  }

private:
  struct listener {
    troupe::node* home;
    const std::string* key;
    caf::actor actor;
  };
  std::vector<listener> all_;
  std::atomic<std::size_t> started_{0};
  std::atomic<std::size_t> welcomes_{0};
};

// -- rates --------------------------------------------------------------------

class troupe_fan_out final : public fan_out {
public:
  troupe_fan_out(const nodes& cluster, const audience& all)
      : boards_(cluster[0]->proxy_region<board>(options_of(all))),
        listeners_(cluster, all, [this](const Note&) { deliveries.add(1); }) {
    note_.set_payload(all.payload);
    listeners_.subscribe();
  }
  void publish(const std::string& key) override { boards_.tell(key, note_); }

private:
  troupe::typed_region<board> boards_;
  listeners listeners_;
  Note note_;
};

// At most `window` deliveries are outstanding, so no system drops any.
double measure_rate(fan_out& system, const audience& all,
                    const arguments& args) {
  auto window = args.count("window", 100'000);
  std::uint64_t first = system.deliveries, due = first;
  announce("warm");
  auto start = steady_clock::now();
  for (std::size_t next = 0;
       steady_clock::now() - start < args.number("seconds", 1) * 1s;) {
    for (auto end = due + window / 4; due < end; due += all.subscribers)
      system.publish(all.keys[next++ % all.keys.size()]);
    system.flush();
    while (due - system.deliveries > window / 4 * 3)
      std::this_thread::sleep_for(200us);
  }
  auto rate = static_cast<double>(system.deliveries - first)
              / ((steady_clock::now() - start) / 1.0s);
  announce("over");
  await([&] { return system.deliveries == due; });
  return rate;
}

void report_rates(const nodes& cluster, const audience& all,
                  const arguments& args) {
  std::map<std::string, std::unique_ptr<fan_out>> systems;
  auto is_wanted = [only = args.text("only")](const char* name) {
    return only.empty() || only == name;
  };
  if (is_wanted("troupe"))
    systems["troupe"] = std::make_unique<troupe_fan_out>(cluster, all);
  if (is_wanted("NATS"))
    systems["NATS"] = start_nats(all);
  if (is_wanted("Redis"))
    systems["Redis"] = start_redis(all);
  std::map<std::string, std::vector<double>> rates;
  for (auto round = args.count("rounds", 5); round > 0; --round)
    for (auto& [name, system] : systems)
      rates[name].push_back(measure_rate(*system, all, args));
  auto actors = all.subscribers * (all.shares_actors ? 1 : all.keys.size());
  std::printf("| %zu | %zu | %zu |", all.keys.size(), all.subscribers, actors);
  for (auto* name : {"troupe", "NATS", "Redis"})
    std::printf(" %.0f |", rates.contains(name) ? median(rates[name]) : 0.0);
  std::puts("");
}

// -- times --------------------------------------------------------------------

/// An actor beside the subscriber that measures its requests, in microseconds.
class requester {
public:
  requester(troupe::node& home, const audience& all) : self_(home.system()) {
    Ping request;
    request.set_payload(all.payload);
    actor_ = home.system().spawn(
        [=, key = all.keys[0],
         boards = home.proxy_region<board>(options_of(all))](
            caf::event_based_actor* self) -> caf::behavior {
          return {[=](caf::get_atom) {
            auto time = self->make_response_promise<double>();
            auto start = now_ns();
            boards.ask(self, key, request).then([=](const auto& reply) mutable {
              if (!reply)
                fail("a request has failed");
              time.deliver(static_cast<double>(now_ns() - start) / 1000);
            });
            return time;
          }};
        });
  }

  double measure() {
    double time = 0;
    self_->request(actor_, 60s, caf::get_atom::value)
        .receive([&](double result) { time = result; },
                 [](const caf::error&) {});
    return time;
  }

private:
  caf::scoped_actor self_;
  caf::actor actor_;
};

void report_latency(const nodes& cluster, const audience& all) {
  std::promise<double> arrival;
  listeners one{cluster, all, [&](const Note& note) {
                  std::exchange(arrival, {})
                      .set_value(
                          static_cast<double>(now_ns() - note.published_ns())
                          / 1000);
                }};
  one.subscribe();
  requester asks{*cluster[2], all};
  Note note;
  note.set_payload(all.payload);
  note.set_published_ns(1);
  std::vector<double> publications, requests;
  for (int i = 0; i < 3000; ++i) {
    std::this_thread::sleep_for(500us);
    auto time = arrival.get_future();
    cluster[0]->tell<board>(all.keys[0], note);
    publications.push_back(time.get());
    std::this_thread::sleep_for(500us);
    requests.push_back(asks.measure());
  }
  std::printf(
      "From `publish` to the subscriber, p50: %.0f us, %.2f of a round trip\n",
      median(publications), median(publications) / median(requests));
}

// The subscriber's node sends one publication after each request.
void report_moves(const nodes& cluster, const audience& all) {
  std::atomic<std::int64_t> silence{0};
  std::int64_t last = now_ns();
  listeners one{cluster, all, [&](const Note&) {
                  auto now = now_ns();
                  silence =
                      std::max(silence.load(), now - std::exchange(last, now));
                }};
  one.subscribe();
  requester asks{*cluster[2], all};
  troupe::chaos::http_client commands{cluster[0]->http_address()};
  auto boards = cluster[2]->proxy_region<board>(options_of(all));
  Note note;
  note.set_payload(all.payload);
  std::vector<double> silences, ratios;
  for (int move = 0; move < 40; ++move) {
    auto* to = cluster[boards.owner(all.keys[0]) == cluster[0]->name() ? 1 : 0];
    troupe::chaos::json body{
        {"region", board::name}, {"partition", 0}, {"to", to->name()}};
    std::jthread mover{[&] {
      if (auto answer = commands.post("/v1/moves", body.dump()); !answer.good())
        fail(answer.text);
    }};
    double wait = 0;
    for (auto end = steady_clock::now() + 100ms; steady_clock::now() < end;) {
      boards.tell(all.keys[0], note);
      wait = std::max(wait, asks.measure());
    }
    silences.push_back(static_cast<double>(silence.exchange(0)) / 1000);
    ratios.push_back(silences.back() / wait);
  }
  std::printf("Silence in a move: %.0f us, %.2f of a request's wait\n",
              median(silences), median(ratios));
}

// -- memory -------------------------------------------------------------------

void report_memory(const nodes& cluster, const audience& all) {
  auto allocated = [] {
    std::this_thread::sleep_for(7s); // until the welcomes are acknowledged
    auto heap = ::mallinfo2();
    return static_cast<double>(heap.uordblks + heap.hblkhd);
  };
  auto earlier = all; // they fill the pools that all messages share
  for (auto& key : earlier.keys)
    key += '+';
  listeners first{cluster, earlier, [](const Note&) {}};
  first.subscribe();
  listeners actors{cluster, all, [](const Note&) {}};
  auto before = allocated();
  actors.subscribe();
  std::printf("An idle subscription, on all nodes: %.0f bytes\n",
              (allocated() - before)
                  / static_cast<double>(all.keys.size() * all.subscribers));
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  auto& part = args.role();
  audience all{{},
               args.count("subscribers", part == "rate"     ? 1000
                                         : part == "memory" ? 10
                                                            : 1),
               args.payload(),
               args.count("share", 0) > 0};
  for (auto left = args.count("keys", part == "memory" ? 10'000 : 1); left > 0;
       --left)
    all.keys.push_back("key-" + std::to_string(left));
  nodes cluster;
  auto set_up = [&](troupe::node& node) {
    if (cluster.size() < (part == "moves" ? 2U : 1U))
      node.spawn_region<board_actor>(options_of(all));
    else
      node.proxy_region<board>(options_of(all));
    cluster.push_back(&node);
  };
  with_three_nodes(set_up, [&](troupe::node&) {
    part == "rate"      ? report_rates(cluster, all, args)
    : part == "latency" ? report_latency(cluster, all)
    : part == "moves"   ? report_moves(cluster, all)
                        : report_memory(cluster, all);
  });
}
