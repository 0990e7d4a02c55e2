// chaos_heavy node: a node that counts in a durable region, as the sample
// `counter` does, with ballast: events of up to 300 KB and states of up to 2
// MB. So states are saved and sent in pieces, and logs are cleaned, within
// seconds. A state whose ballast is not as it was saved ends the process.
#include <cstdlib>
#include <functional>
#include <string>

#include <test/chaos/harness/node_main.hpp>

#include <samples/counter/counter.hpp>

namespace {

std::size_t ballast_bytes(troupe::partition_id of) {
  std::size_t step = of % 12;
  return step * step * 17'000;
}

std::string ballast_for(std::string_view state, std::size_t bytes) {
  std::string out(bytes, '\0');
  auto next = std::hash<std::string_view>{}(state);
  for (std::size_t i = 0; i < bytes; i += 509) {
    next = next * 6364136223846793005u + 1;
    out[i] = static_cast<char>(next >> 56);
  }
  return out;
}

caf::behavior heavy_counter(troupe::stateful_partition<counter_state>* self) {
  auto plain = counter_partition(self);
  auto bytes = ballast_bytes(self->number());
  self->on_event([](const std::string&, const counter::Row&) {});
  self->on_save([=] {
    auto state = self->state.save();
    return ballast_for(state, bytes) + state;
  });
  self->on_load([=](std::string_view saved) {
    auto state = saved.substr(bytes);
    if (saved.substr(0, bytes) != ballast_for(state, bytes))
      std::abort();
    self->state.load(state);
  });
  return caf::message_handler{
      [=](const std::string& key, const counter::Add& what) {
        self->persist(key, what);
        counter::Row more;
        if (what.by() % 32 == 0)
          more.mutable_key()->resize(
              static_cast<std::size_t>(what.by() * 7919 % 300'000), 'x');
        self->persist(key, more);
        return self->state.get(key);
      }}
      .or_else(plain);
}

} // namespace

int main(int argc, char** argv) {
  troupe::chaos::node_main program{"chaos_heavy"};
  program.region.durability = troupe::durability::replicated;
  program.sub->add_flag("--standby", program.region.standby);
  return program.run(argc, argv, [&](troupe::node& node) {
    node.spawn_region("counter", heavy_counter, program.region);
  });
}
