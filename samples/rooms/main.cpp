// A node of the chat and the game, with one computer player. `run` starts
// three.
#include "player.hpp"

using namespace rooms;

int main(int argc, char** argv) {
  return troupe::run(argc, argv, [](troupe::program& app) {
    auto& node = app.node();
    auto chat = node.spawn_region<room_actor>({.partitions = 6});
    auto game = node.spawn_region<arena_actor>(
        {.partitions = 6, .durability = troupe::durability::none});
    app.on_start([&node, chat, game] {
      node.system().spawn(player, "bot-" + node.name(), chat, game);
    });
  });
}
