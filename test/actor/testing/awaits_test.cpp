// Long mailboxes of partitions whose handlers await answers.
#include "world.hpp"

#include <memory>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include <caf/skip.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

caf::behavior says_it_again() {
  return {[](int x) { return x; }};
}

// Does one of several things for each number, and notes when that is done.
struct awaiting {
  caf::behavior operator()(partition* self) const {
    auto ask = [self, child = self->spawn(says_it_again)](int x) {
      return self->request(child, caf::infinite, x);
    };
    auto note = [to = done](int x) { to->push_back(x); };
    return {[=, seed = seed](const std::string&, int x) {
              if (seed % 4 < 2)
                (void)self->mailbox().size(); // which fetches
              switch (std::mt19937{seed * 10'000 + static_cast<unsigned>(x)}()
                      % (4 + seed % 9 * 4)) {
              case 0:
              case 1:
                return ask(x).await(note);
              case 2:
                return ask(x).await([=](int y) { ask(y).await(note); });
              case 3:
                ask(x).await(note);
                return ask(x).await([](int) {});
              case 4:
                ask(x).then([](int) {});
                break;
              case 5:
                self->when_kept([] {});
                return ask(x).await(note);
              case 6:
                self->send<caf::message_priority::high>(self, true);
                break;
              default:
                break;
              }
              note(x);
              if (x == 333 && seed % 3 == 0)
                self->quit();
            },
            [](bool) {}};
  }

  std::vector<int>* done;
  unsigned seed;
};

} // namespace

TEST_CASE("awaits: all of a long mailbox runs once, in its order",
          "[actor][testing]") {
  auto seed = GENERATE(range(1U, 61U));
  CAPTURE(seed);
  std::vector<int> done;
  cluster c{3, seed};
  auto r = c.spawn_region("r", awaiting{&done, seed}, {.partitions = 1});
  c.settle();
  std::vector<int> sent(900);
  std::iota(sent.begin(), sent.end(), 0);
  auto from = (*r.owner(0) + seed % 2) % 3;
  for (const int x : sent) {
    r.tell(from, "k", x);
    if (x % 150 == 149) // more come while it works
      c.run_until([&] { return std::ssize(done) > x - 100; });
    if (x == 700 && seed % 5 < 2)
      r.move(0, (*r.owner(0) + 1) % 3);
  }
  c.run_for(5s);
  CHECK(done == sent);
}

TEST_CASE("awaits: a message is looked at a few times, however many wait",
          "[actor][testing]") {
  struct counting : partition {
    counting(caf::actor_config& cfg, partition_context context, int* to)
        : partition(cfg, std::move(context)), looks(to) {}
    caf::invoke_message_result consume(caf::mailbox_element& x) override {
      ++*looks;
      return partition::consume(x);
    }
    caf::behavior make_behavior() override {
      return {[this, child = spawn(says_it_again)](const std::string&,
                                                   int x) -> caf::result<int> {
        if (x == 7 && done < 500) // a stash in between
          return caf::skip();
        if (x % 5 != 0)
          request(child, caf::infinite, x).await([](int) {});
        return ++done;
      }};
    }
    int* looks;
    int done = 0;
  };
  int looks = 0;
  cluster c{1};
  auto r = c.spawn_region<counting>("r", {.partitions = 1}, &looks);
  c.settle();
  for (int i = 0; i < 2000; ++i)
    r.tell(0, "k", i);
  CHECK(r.ask<int>(0, "k", 0) == 2001);
  CHECK(looks < 2000 * 8);
}
