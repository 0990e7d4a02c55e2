// What clusters of many nodes cost, in virtual time: their decisions
// and frames, without disks and actors.
//
//   bench_nodes [NODES REGIONS PARTITIONS]      default: 100 100 1000
#include <cstdlib>
#include <iostream>

#include <test/unit/node/crowd.hpp>

using namespace troupe;
using namespace std::chrono_literals;

int main(int argc, char** argv) {
  auto number = [&](int i, unsigned long usual) {
    return argc > i ? std::strtoul(argv[i], nullptr, 10) : usual;
  };
  crowd c{number(1, 100), number(2, 100),
          static_cast<std::uint32_t>(number(3, 1000))};
  c.spends = crowd::real_links;
  c.spends.has_processor_time = true;
  auto step = [&, at = c.now(), busy = c.busy(),
               frames = c.frames()](const char* what, auto check) mutable {
    bool done = c.reach(60s, check);
    std::chrono::duration<double> took = c.now() - at;
    std::chrono::duration<double> spent = c.busy() - busy;
    std::cout << what << (done ? " took " : " did NOT end within ")
              << took.count() << " s and " << spent.count()
              << " s of processor time in all, " << c.frames() - frames
              << " frames; the longest turn so far "
              << static_cast<double>(c.longest_turn().count()) / 1000
              << " ms; lost: " << c.lost().size()
              << "; elections: " << c.elections() << std::endl;
    at = c.now();
    busy = c.busy();
    frames = c.frames();
  };
  step("the start", [&] { return c.all_run(); });
  auto until = c.now() + 10s;
  step("ten quiet seconds", [&] { return c.now() >= until; });
  auto victim = c.leader()->config().self.value == 7 ? 8 : 7;
  c.kill(static_cast<std::uint64_t>(victim));
  step("the death of a node", [&] { return !c.lost().empty() && c.all_run(); });
  c.kill(c.leader()->config().self.value);
  step("that of the leader",
       [&] { return c.lost().size() > 1 && c.all_run(); });
}
