#include <troupe/actors/plane/data_plane.hpp>

#include "one_partition.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct partition_internals {
  data_plane* plane = nullptr;
  caf::actor_control_block* actor = nullptr;
};

class exposed_account final : public bank_partition {
public:
  exposed_account(caf::actor_config& cfg, const partition_context& context,
                  partition_internals* out)
      : bank_partition(cfg, context) {
    *out = {context.region->plane, ctrl()};
  }

  caf::behavior make_behavior() override { return account(this); }
};

} // namespace

// An overloaded node handles an extension only after it has expired. If that
// added to the work of the next extension, the node would never catch up.
TEST_CASE("durable: expired lease extensions do not accumulate work",
          "[actor][durable]") {
  partition_internals inside;
  testing::cluster_options options;
  options.settings.crash_grace = 1min;
  testing::cluster c{3, options};
  auto bank = c.spawn_region<exposed_account>("bank", only_one(), &inside);
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  c.slow_disk(owner, 2s);
  auto in_output_buffer = bank.request(owner, "alice", add(5));
  c.run_for(100ms);
  c.slow_disk(owner, 0s);
  c.isolate(owner);
  inside.plane->clock().lease_extended({});
  auto in_mailbox = bank.request(owner, "alice", add(1));
  c.run_for(3s);

  // Each registration for the next extension holds one reference.
  auto references = inside.actor->strong_refs.load();
  for (int i = 0; i < 10; ++i) {
    inside.plane->clock().lease_extended({});
    c.run_for(1ms);
  }
  CHECK(inside.actor->strong_refs.load() == references);

  c.heal();
  CHECK(in_output_buffer.ok());
  CHECK(in_mailbox.ok());
  CHECK(ask(bank, owner, "alice") == 6);
}
