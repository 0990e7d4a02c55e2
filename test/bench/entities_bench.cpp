// Entity calls beside requests to partition actors, in alternating slices.
// Three nodes run in this process; requests and states have 100 bytes.
//
//   bench_entities memory|replicated [--partitions 64] [--rounds 3]
//                  [--seconds 1] [--outstanding N]
#include <cstdio>
#include <thread>
#include <unordered_map>

#include <troupe/cluster/entity/format/fields.hpp>

#include "actor_load.hpp"
#include "compare/entity_load.hpp"
#include "envelope.pb.h"
#include "three_nodes.hpp"

namespace {

using namespace compare;
using namespace std::chrono_literals;

void change(Envelope& state, const Envelope& request) {
  state.set_id(state.id() + 1);
  state.set_payload(request.payload());
}

Count count_of(const Envelope& state) {
  Count count;
  count.set_messages(state.id());
  return count;
}

struct counter : troupe::entity<counter, Envelope> {
  static constexpr auto name = "entities";
  using api = troupe::messages<Envelope>;
  Count on(const Envelope& request) {
    change(edit(), request);
    return count_of(state());
  }
};

struct counters {
  std::unordered_map<std::string, Envelope> all;
};

caf::behavior counter_partition(troupe::stateful_partition<counters>* self) {
  auto& all = self->state.all;
  self->on_event([&](const std::string& key, const Envelope& request) {
    change(all[key], request);
  });
  self->on_save([&] {
    std::string snapshot, bytes;
    for (auto& [key, state] : all)
      if (state.SerializeToString(&bytes))
        troupe::entities::put_fields(snapshot, key, bytes);
    return snapshot;
  });
  self->on_load([&](std::string_view snapshot) {
    for (std::string key, bytes;
         troupe::entities::take_fields(snapshot, key, bytes);)
      troupe::unpack_state(bytes, all[key]);
  });
  return {[self, &all](const std::string& key, const Envelope& request) {
    self->persist(key, request);
    return count_of(all[key]);
  }};
}

void report(troupe::node& node, const arguments& args,
            std::size_t outstanding) {
  Envelope request;
  request.set_payload(args.payload());
  std::vector<double> cpu[2], p50[2];
  for (auto round = args.count("rounds", 3); round > 0; --round) {
    for (int kind : {0, 1}) {
      load all{300ms, load::seconds{args.number("seconds", 1)}};
      load::result result;
      if (kind == 0) {
        measure_requests<Count>(node.system(),
                                node.proxy_region("actors").router(), request,
                                outstanding, all, result);
      } else {
        auto calls = entity_load<counter>(node, all, request, outstanding);
        all.measure(result, [] {});
      }
      if (result.failed > 0 || result.messages == 0)
        fail("calls have failed");
      cpu[kind].push_back(result.cpu / 1us / result.messages);
      p50[kind].push_back(result.times.quantile(0.5));
    }
  }
  std::printf("| %s, %s partitions | %s | %.1f | %.1f | %s | %s |\n",
              args.role() == "replicated" ? "Durable" : "In memory",
              grouped(args.number("partitions", 64)).c_str(),
              grouped(static_cast<double>(outstanding)).c_str(), median(cpu[0]),
              median(cpu[1]), grouped(median(p50[0])).c_str(),
              grouped(median(p50[1])).c_str());
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  auto durability = args.role() == "replicated" ? troupe::durability::replicated
                                                : troupe::durability::none;
  auto partitions = static_cast<std::uint32_t>(args.count("partitions", 64));
  auto set_up = [&](troupe::node& node) {
    node.host<counter>({partitions, durability});
    node.spawn_region("actors", counter_partition,
                      {.partitions = partitions, .durability = durability});
  };
  with_three_nodes(set_up, [&](troupe::node& node) {
    node.scan<counter>().get().value();
    std::this_thread::sleep_for(3s); // for placement and the third replicas
    std::puts("| | outstanding | actor, CPU us | entity, CPU us "
              "| actor, p50 us | entity, p50 us |\n"
              "|---|---:|---:|---:|---:|---:|");
    for (std::size_t outstanding : {16384, 1024, 1})
      if (args.count("outstanding", outstanding) == outstanding)
        report(node, args, outstanding);
  });
}
