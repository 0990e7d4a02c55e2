// Accounts that survive kill -9 of any node, or of all. See the script `run`.
#include "accounts.hpp"

int main(int argc, char** argv) {
  return troupe::run(argc, argv, [](troupe::program& app) {
    app.node().spawn_region<bank_actor>({.partitions = 24});
  });
}
