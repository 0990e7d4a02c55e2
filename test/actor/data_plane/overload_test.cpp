// More than a partition can take: memory is bounded, senders are told.
#include <test/actor/plane_world.hpp>
#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

world::behavior_function counter(int& done) {
  return [&done](partition*) -> caf::behavior {
    return {[&done](const std::string&, int) { ++done; },
            [&done](const std::string&, const std::string&) { ++done; }};
  };
}

/// One node, of whose own senders so much may wait for a partition.
struct small_world : world {
  int done = 0;
  explicit small_world(std::size_t bytes = 0) { // 0: it goes by their number
    if (bytes > 0)
      settings.mailbox_bytes_max = bytes;
    else
      settings.mailbox_messages_max = 256;
    on(1).attach();
    place(1, epoch{5}, counter(done));
  }
};

std::size_t refused(world::host& h) {
  return static_cast<std::size_t>(
      std::count_if(h.letters.begin(), h.letters.end(),
                    [](auto& x) { return x.why == errc::overloaded; }));
}

} // namespace

TEST_CASE(
    "overload: this node's senders fill a mailbox to its limit, and go on "
    "when half of it is done",
    "[actor][overload]") {
  small_world w;
  auto& h = w.on(1);
  for (int i = 0; i < 1000; ++i)
    w.tell(1, std::string{"k"}, i);
  auto taken = 1000 - refused(h);
  CHECK(taken >= 256);
  CHECK(taken <= 256 + 64); // looked at now and then
  w.run();
  CHECK(w.done == static_cast<int>(taken));
  CHECK(w.answers.empty()); // nobody had asked
  auto before = refused(h);
  for (int i = 0; i < 200; ++i)
    w.tell(1, std::string{"k"}, i);
  w.run();
  CHECK(refused(h) == before);
  CHECK(w.done == static_cast<int>(taken) + 200);
  auto& c = h.plane->counters();
  CHECK(c.accepted == c.settled());
}

TEST_CASE(
    "overload: of large messages a mailbox takes so many bytes, from this "
    "node's senders too",
    "[actor][overload]") {
  small_world w{1 << 20};
  auto& done = w.done;
  auto& h = w.on(1);
  auto flood = [&] {
    auto before = refused(h);
    for (int i = 0; i < 100; ++i)
      w.tell(1, std::string{"k"}, std::string(100 << 10, 'x'));
    return 100 - (refused(h) - before);
  };
  CHECK(flood() == 11); // the last one comes while there is room
  w.tell(1, std::string{"k"}, 1);
  CHECK(refused(h) == 90); // small ones wait as well
  w.run();
  CHECK(done == 11);
  CHECK(flood() == 11);
  w.pause(1, epoch{5}); // what was not begun counts where it goes
  w.run();
  w.place(1, epoch{8}, counter(done));
  CHECK(flood() == 11);
  w.run();
}

TEST_CASE("overload: values of other types count by their size too",
          "[actor][overload]") {
  small_world w{1 << 20};
  auto flood = [&](auto value) {
    for (int i = 0; i < 100; ++i)
      w.tell(1, std::string{"k"}, value);
    CHECK(refused(w.on(1)) == 89);
    w.run();
  };
  SECTION("of CAF") {
    flood(std::vector<char>(100 << 10));
  }
  SECTION("of the program") {
    flood(std::vector<std::int32_t>(25 << 10));
  }
}

TEST_CASE("overload: what another actor of the partition left does not count",
          "[actor][overload]") {
  small_world w;
  for (int i = 0; i < 200; ++i)
    w.tell(1, std::string{"k"}, i);
  w.run();
  w.pause(1, epoch{5});
  w.run();
  w.place(1, epoch{8}, counter(w.done));
  for (int i = 0; i < 200; ++i)
    w.tell(1, std::string{"k"}, i);
  w.run();
  CHECK(w.done == 400);
  CHECK(refused(w.on(1)) == 0);
}

TEST_CASE("overload: a router sends no more than the owner is known to be done "
          "with",
          "[actor][overload]") {
  world w{2};
  bool large = GENERATE(false, true);
  if (large)
    w.settings.stream_bytes_max = 100'000;
  else
    w.settings.stream_messages_max = 100;
  for (std::size_t n = 1; n <= 2; ++n)
    w.on(n).attach();
  int done = 0;
  w.place(1, epoch{5}, counter(done));
  auto& h = w.on(2);
  auto flood = [&] {
    auto before = refused(h);
    for (int i = 0; i < 500; ++i)
      if (large)
        w.tell(2, std::string{"k"}, std::string(744, 'x')); // 1,000 and a few
      else
        w.tell(2, std::string{"k"}, i);
    return 500 - (refused(h) - before);
  };
  auto room = flood();
  CHECK((large ? room > 90 && room <= 100 : room == 100));
  CHECK(flood() == 0);
  w.run();
  CHECK(done == static_cast<int>(room));
  CHECK(flood() == 0); // the owner has not said so yet
  w.pass(10ms);        // so much is said with the next tick
  w.run();
  CHECK(flood() == room);
  w.run();
  w.pass(100ms);
  w.run();
  auto& c = h.plane->counters();
  CHECK(c.accepted == c.settled());
}

TEST_CASE(
    "overload: partitions that stand still share what a node has room for, "
    "and leave some",
    "[actor][overload]") {
  constexpr partition_id slow = 40, idle = 80;
  world w{2, idle + 1};
  w.settings.mailbox_node_bytes_max = 8 << 20;
  for (std::size_t n = 1; n <= 2; ++n)
    w.on(n).attach();
  int done = 0;
  for (partition_id p = 0; p <= idle; ++p)
    w.place(1, epoch{5 + p}, counter(done), p);
  auto sender = GENERATE(std::size_t{1}, std::size_t{2});
  auto& h = w.on(sender);
  auto& owner = w.on(1).plane->counters();
  w.tell(sender, to_partition{0, "k"}, 1);
  w.run();
  auto pass = [&] { // nobody gets to do anything
    while (w.deliver_one(2, 1) || w.deliver_one(1, 2))
      ;
    w.pass(10ms);
  };
  int sent = 1;
  for (int round = 0; round < 1000; ++round) {
    for (partition_id p = 0; p < slow; ++p, ++sent)
      w.tell(sender, to_partition{p, "k"}, std::string(1000, 'x'));
    pass();
  }
  CHECK(refused(h) > 0);
  CHECK(owner.mailbox_bytes() > 7u << 20);
  CHECK(owner.mailbox_bytes() < 8u << 20);
  // More comes at once than can be told in time: each still gets something.
  for (partition_id p = slow; p < idle; ++p)
    for (int i = 0; i < 100; ++i, ++sent)
      w.tell(sender, to_partition{p, "k"}, std::string(3000, 'x'));
  pass();
  pass();
  CHECK(owner.mailbox_bytes() > 8u << 20);
  auto before = refused(h);
  for (int i = 0; i < 5; ++i, ++sent)
    w.tell(sender, to_partition{idle, "k"}, 1);
  CHECK(refused(h) == before);
  // Who sends nothing is told nothing: it may be gone.
  w.pass(10ms);
  auto frames = w.wire[{node_id{1}, node_id{2}}].size();
  for (int i = 0; i < 10; ++i)
    w.pass(10ms);
  CHECK(w.wire[{node_id{1}, node_id{2}}].size() == frames);
  w.run();
  CHECK(done == sent - static_cast<int>(before));
  CHECK(owner.mailbox_bytes() == 0);
  pass();
  pass();
  w.tell(sender, to_partition{0, "k"}, 1); // as much as ever
  w.run();
  w.pass(100ms);
  w.run();
  CHECK(refused(h) == before);
  CHECK(h.plane->counters().accepted == h.plane->counters().settled());
}
