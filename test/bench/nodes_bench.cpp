// What clusters of many nodes cost, in virtual time: their decisions
// and frames, without disks and actors.
//
//   bench_nodes [NODES REGIONS PARTITIONS]      default: 100 100 1000
#include <cstdio>
#include <cstdlib>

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
  auto step = [&, at = c.now(), busy = c.busy()](const char* what,
                                                 auto check) mutable {
    bool done = c.reach(60s, check);
    std::chrono::duration<double> took = c.now() - at;
    std::chrono::duration<double> spent = c.busy() - busy;
    std::printf("| %s | %.1f%s | %.1f | %.0f | %zu | %zu |\n", what,
                took.count(), done ? "" : ", unfinished", spent.count(),
                static_cast<double>(c.longest_turn() / 1.0ms), c.lost().size(),
                c.elections());
    (void)std::fflush(stdout);
    at = c.now();
    busy = c.busy();
  };
  std::puts("| | virtual s | CPU s | longest turn so far, ms | nodes lost | "
            "elections |\n|---|---:|---:|---:|---:|---:|");
  step("Start", [&] { return c.all_run(); });
  auto until = c.now() + 10s;
  step("At rest", [&] { return c.now() >= until; });
  auto victim = c.leader()->config().self.value == 7 ? 8 : 7;
  c.kill(static_cast<std::uint64_t>(victim));
  step("A node crashes", [&] { return !c.lost().empty() && c.all_run(); });
  c.kill(c.leader()->config().self.value);
  step("The leader crashes",
       [&] { return c.lost().size() > 1 && c.all_run(); });
}
