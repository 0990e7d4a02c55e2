// Tests the chat and the game on three simulated nodes, in virtual time.
#include <iostream>
#include <stdexcept>

#include <troupe/testing.hpp>

#include "../player.hpp"

using namespace std::chrono_literals;
using namespace rooms;

static void expect(bool condition, const char* claim) {
  if (!condition)
    throw std::runtime_error{claim};
}

// What a page would show.
struct screen {
  std::vector<std::string> lines;
  int members = 0;
  int gaps = 0;
  Frame frame;
  bool has_skipped_a_frame = false;
};

static caf::behavior viewer(const std::shared_ptr<screen>& shown) {
  return {
      [=](const std::string&, const History& history) {
        shown->lines.clear();
        for (auto& line : history.lines())
          shown->lines.push_back(line.text());
      },
      [=](const std::string&, const Line& line) {
        shown->lines.push_back(line.text());
      },
      [=](const std::string&, const Members& m) {
        shown->members = m.names_size();
      },
      [=](const std::string&, const Frame& next) {
        auto last = std::exchange(shown->frame, next).tick();
        shown->has_skipped_a_frame |= last > 0 && next.tick() != last + 1;
      },
      [=](const std::string&, const troupe::gap&) { ++shown->gaps; },
      [](const std::string&, const troupe::unsubscribed&) {},
  };
}

static void chat_through_moves_and_a_crash(std::uint64_t seed) {
  auto page = std::make_shared<screen>();
  auto& shown = *page;
  troupe::testing::cluster cluster{3, seed};
  auto chat = cluster.spawn_region<room_actor>({.partitions = 1});
  auto game = cluster.spawn_region<arena_actor>(
      {.partitions = 1, .durability = troupe::durability::none});
  cluster.settle();
  for (std::size_t node : {1, 2})
    cluster.system(node).spawn(player, "bot-" + std::to_string(node),
                               chat.on(node), game.on(node));
  Join join;
  join.set_name("ann");
  auto ann = cluster.system(0).spawn(viewer, page);
  chat.on(0).subscribe(ann, "lobby", join);
  game.on(0).subscribe(ann, "lobby", join);
  cluster.run_until([&] { return shown.members == 3; });

  std::vector<std::string> said;
  auto say = [&](const std::string& text) {
    Line line;
    line.set_id(text);
    line.set_name("ann");
    line.set_text(said.emplace_back(text));
    while (!cluster.via(0).ask<room>("lobby", line).get())
      cluster.run_for(100ms);
  };
  for (std::size_t step = 1; step <= 6; ++step) {
    chat.move(0U, (chat.owner(0U).value() + 1) % 3);
    game.move(0U, (game.owner(0U).value() + 1) % 3);
    say("line " + std::to_string(step));
    cluster.run_for(3s);
  }
  expect(shown.lines == said && shown.gaps == 0, "moves lose no line");
  expect(!shown.has_skipped_a_frame, "moves lose no frame");
  expect(shown.frame.pieces().at("bot-1").score()
                 + shown.frame.pieces().at("bot-2").score()
             > 1,
         "the players find coins");

  if (chat.owner(0U) != 2U)
    chat.move(0U, 2);
  cluster.run_for(1s);
  cluster.crash(2);
  say("after the crash");
  cluster.run_until([&] { return shown.members == 2 && shown.lines == said; });
  expect(shown.gaps > 0, "a crash is a gap");
  say("hello");
  cluster.run_until([&] { return shown.lines.back() == "hello, ann"; });
}

int main() try {
  troupe::testing::for_each_seed(1, 10, chat_through_moves_and_a_crash);
  std::cout << "passed\n";
} catch (const std::exception& error) {
  std::cerr << "failed: " << error.what() << '\n';
  return 1;
}
