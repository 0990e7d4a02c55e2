// Typed asks beside untyped requests, in alternating slices. Three nodes run in
// this process, and each request has 100 bytes.
//
//   bench_asks memory [--partitions 64] [--rounds 5] [--seconds 1]
//              [--outstanding 1024] [--only CASE]
#include <cstdio>
#include <thread>

#include "actor_load.hpp"
#include "compare/entity_load.hpp"
#include "envelope.pb.h"
#include "three_nodes.hpp"

namespace {

using namespace compare;
using namespace std::chrono_literals;

struct counter {
  static constexpr auto name = "typed";
  using api = troupe::messages<Count(Envelope)>;
};

Count count_in(Count& state) {
  state.set_messages(state.messages() + 1);
  return state;
}

struct counter_actor : troupe::typed_partition<counter, Count> {
  using typed_partition::typed_partition;
  Count on(const std::string&, const Envelope&) { return count_in(state); }
};

caf::behavior untyped_counter(troupe::stateful_partition<Count>* self) {
  return {[self](const std::string&, const Envelope&) {
    return count_in(self->state);
  }};
}

struct way {
  const char* name;
  std::function<void(load&, load::result&)> measure;
  std::vector<double> rates{}, cpu{}, ratios{};
};

std::vector<way> ways_of(troupe::node& node, const Envelope& request,
                         std::size_t outstanding) {
  auto typed = node.proxy_region<counter>();
  auto untyped = [=, &node](load& all, load::result& to) {
    measure_requests<Count>(node.system(),
                            node.proxy_region("untyped").router(), request,
                            outstanding, all, to);
  };
  auto from_actors = [=, &node](load& all, load::result& to) {
    measure_actors(node.system(), outstanding, all, to,
                   [&](auto* self, const std::string& key, auto done) {
                     typed.ask(self, key, request).then([done](auto result) {
                       done(static_cast<bool>(result));
                     });
                   });
  };
  auto from_thread = [=, &node](load& all, load::result& to) {
    call_load asks{all,
                   [&](const std::string& key, auto&) {
                     return node.ask<counter>(key, request);
                   },
                   outstanding};
    all.measure(to, [] {});
  };
  return {{"untyped requests from actors", untyped},
          {"typed asks from actors", from_actors},
          {"typed asks from a thread", from_thread}};
}

void report(troupe::node& node, const arguments& args) {
  Envelope request;
  request.set_payload(args.payload());
  auto ways = ways_of(node, request, args.count("outstanding", 1024));
  std::erase_if(ways, [only = args.text("only")](way& one) {
    return !std::string_view{one.name}.ends_with(only);
  });
  for (auto round = args.count("rounds", 5); round > 0; --round)
    for (auto& one : ways) {
      load all{300ms, load::seconds{args.number("seconds", 1)}};
      load::result result;
      one.measure(all, result);
      if (result.failed > 0 || result.messages == 0)
        fail("asks have failed");
      one.rates.push_back(result.messages / result.wall.count());
      one.cpu.push_back(result.cpu / 1us / result.messages);
      one.ratios.push_back(one.rates.back() / ways.front().rates.back());
    }
  std::puts(
      "| Case | Per second | CPU us | Relative rate |\n|---|---:|---:|---:|");
  for (auto& one : ways)
    std::printf("| %s partitions, %s | %s | %.1f | %.2f |\n",
                grouped(args.number("partitions", 64)).c_str(), one.name,
                grouped(median(one.rates)).c_str(), median(one.cpu),
                median(one.ratios));
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  troupe::region_options options{
      .partitions = static_cast<std::uint32_t>(args.count("partitions", 64)),
      .durability = troupe::durability::none};
  auto set_up = [&](troupe::node& node) {
    node.spawn_region<counter_actor>(options);
    node.spawn_region("untyped", untyped_counter, options);
  };
  with_three_nodes(set_up, [&](troupe::node& node) {
    std::this_thread::sleep_for(3s); // for the placement
    report(node, args);
  });
}
