// Mistakes of a program that must not cost it what was acknowledged.
#include "one_partition.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <new>
#include <utility>

#include <google/protobuf/dynamic_message.h>

#include <troupe/cluster/protobuf_compat.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

Tree nested(int levels) {
  Tree out;
  auto* last = &out;
  for (int i = 1; i < levels; ++i)
    last = last->add_children();
  return out;
}

} // namespace

TEST_CASE("mistakes: a start that quits leaves the state to the next one",
          "[actor][durable][hooks]") {
  cluster c{2};
  std::string hook = GENERATE("on_load", "on_start");
  auto options = only_one();
  options.durability = GENERATE(durability::replicated, durability::none);
  bool quits = false;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        auto refuse = [self] { self->quit(make_error(errc::handler_failed)); };
        bool refuses = std::exchange(quits, false);
        if (refuses && hook == "on_load")
          self->on_load([=](std::string_view) { refuse(); });
        self->on_start([=](epoch) {
          if (refuses) // as for an account that it finds empty
            self->persist("alice", add(1000));
          if (refuses && hook == "on_start")
            refuse();
        });
        return out;
      },
      options);
  c.settle();
  outweigh_a_state(bank);
  c.run_for(1s);
  quits = true;
  bank.move(0, 1 - *bank.owner(0));
  c.run_for(10s);
  CHECK_FALSE(quits);
  CHECK(ask(bank, 0, "alice") == 20);
}

TEST_CASE("mistakes: an on_start that quits when a move is rolled back has "
          "recorded nothing",
          "[actor][durable][hooks]") {
  cluster c{2};
  bool stuck = false;
  int quits = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        self->before_stop([&] {
          if (stuck)
            throw std::runtime_error{"not now"};
        });
        self->on_start([&, self, starts = std::make_shared<int>(0)](epoch) {
          if (++*starts == 1)
            return;
          stuck = false;
          ++quits;
          self->persist("alice", add(1000));
          self->quit();
        });
        return out;
      },
      only_one());
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  stuck = true;
  bank.move(0, 1 - *bank.owner(0));
  c.run_until([&] { return quits > 0; }, 10min);
  c.run_for(10s);
  CHECK(ask(bank, 0, "alice") == 5);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("mistakes: nothing is kept of an on_event or an on_save that quits",
          "[actor][durable][hooks]") {
  cluster c{1, {.checks_replay = false}};
  int saves = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        self->on_event([=](const std::string& who, const Add& event) {
          if (event.by_how_much() < 0)
            return self->quit();
          self->state.money[who] += event.by_how_much();
        });
        self->on_save([&, self] {
          if (++saves > 1)
            throw std::runtime_error{"not now"};
          self->quit();
          return std::string{};
        });
        return out;
      },
      only_one());
  bank.ask<Total>(0, "bob", add(5));
  CHECK_FALSE(bank.request(0, "bob", add(-1)).ok());
  c.run_for(5s);
  CHECK(ask(bank, 0, "bob") == 5);
  auto large = add(1);
  large.set_blob(std::string(20'000, 'x'));
  bank.request(0, "alice", large).wait();
  c.run_for(5s);
  CHECK(saves > 0);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "bob") == 5);
}

TEST_CASE("mistakes: a state that protobuf would not read replaces no events",
          "[actor][durable][hooks]") {
  cluster c{2};
  auto options = only_one();
  options.durability = GENERATE(durability::replicated, durability::none);
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->on_save([=] {
          Tree all;
          for (auto& [who, has] : self->state.money) {
            auto& row = *all.add_children();
            row.set_text(who);
            row.add_children()->set_text(std::to_string(has));
          }
          return all.SerializeAsString();
        });
        self->on_load([=](std::string_view saved) {
          Tree all;
          if (all.ParseFromString(std::string{saved}))
            for (auto& row : all.children())
              self->state.money[row.text()] = std::stoi(row.children(0).text());
        });
        return out;
      },
      options);
  c.settle();
  auto first = *bank.owner(0);
  bank.ask<Total>(0, "M\xc3", add(1));
  outweigh_a_state(bank);
  move_on(c, bank);
  c.run_for(1s);
  CHECK(logs(c, first, "unable to parse this snapshot"));
  CHECK(logs(c, first, "troupe.test.Tree.text"));
  if (options.durability == durability::none)
    CHECK(logs(c, 1 - first, "could not parse all of the snapshot"));
  else
    CHECK(ask(bank, 0, "alice") == 20);
}

TEST_CASE("mistakes: a packed state has whatever events have brought",
          "[actor][durable][hooks]") {
  cluster c{1, {.saves_at_once = true, .checks_replay = false}};
  struct forest {
    Tree all;
  };
  int loads = 0;
  auto trees = c.spawn_region(
      "trees",
      [&](stateful_partition<forest>* self) -> caf::behavior {
        self->on_event([=](const std::string&, const Tree& one) {
          *self->state.all.add_children() = one;
        });
        self->on_save([=] { return pack_state(self->state.all); });
        self->on_load([=, &loads](std::string_view saved) {
          self->state.all = unpack_state<Tree>(saved);
          loads += self->state.all.children_size();
        });
        return {[=](const std::string& key, const Tree& one) {
                  self->persist(key, one);
                  return true;
                },
                [=](const std::string&, int i) {
                  return self->state.all.children().at(i).SerializeAsString();
                }};
      },
      only_one());
  auto levels = GENERATE(1, 150, 999, 1000);
  auto one = nested(levels);
  one.set_text("M\xc3");
  trees.ask<bool>(0, "a", one);
  c.run_for(1s);
  CHECK(logs(c, 0, "more than 1000 deep") == (levels == 1000));
  crash_owner(c, trees);
  CHECK(trees.ask<std::string>(0, "a", 0) == one.SerializeAsString());
  CHECK(loads == (levels < 1000 ? 1 : 0)); // else its event has stayed
  CHECK_THROWS_WITH(unpack_state<Tree>("\x0a\x7f"),
                    "the saved state is no troupe.test.Tree");
}

TEST_CASE("mistakes: an event that no start could read is refused",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        self->on_event([=](const std::string& who, const Tree&) {
          ++self->state.money[who];
        });
        caf::message_handler on{[=](const std::string& who, int levels) {
          self->persist(who, nested(levels));
          return total(0);
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  CHECK(bank.request(0, "alice", 1001).code() == errc::message_too_large);
  CHECK(bank.request(0, "alice", 1000).ok());
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 1);
}

TEST_CASE("mistakes: an on_event that replaces itself runs to its end",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->on_event([=](const std::string& who, const Add& first) {
          self->on_event([=](const std::string& later, const Add& event) {
            self->state.money[later] += 100 * event.by_how_much();
          });
          self->on_event([=](const std::string& later, const Total& event) {
            self->state.money[later] += event.value();
          });
          self->persist(who, total(first.by_how_much()));
        });
        return out;
      },
      only_one());
  bank.ask<Total>(0, "alice", add(5));
  CHECK(bank.ask<Total>(0, "alice", add(2)).value() == 205);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 205);
}

TEST_CASE("mistakes: an on_save that throws is asked ever more seldom",
          "[actor][durable][hooks]") {
  cluster c{1, {.checks_replay = false}};
  int saves = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        self->on_save([&]() -> std::string {
          ++saves;
          throw std::runtime_error{"not now"};
        });
        return out;
      },
      only_one());
  auto large = add(1);
  large.set_blob(std::string(70'000, 'x'));
  for (int i = 0; i < 100; ++i)
    bank.ask<Total>(0, "alice", large);
  CHECK(saves > 3);
  CHECK(saves < 10);
}

#ifndef __SANITIZE_ADDRESS__ // which has its own
// The next allocation of so many bytes fails; 0: none.
static thread_local std::size_t no_memory_for = 0;

[[gnu::noinline]] void* operator new(std::size_t size) {
  bool fails = no_memory_for != 0 && size >= no_memory_for;
  if (fails)
    no_memory_for = 0;
  if (void* out = fails ? nullptr : std::malloc(size))
    return out;
  throw std::bad_alloc{};
}
[[gnu::noinline]] void* operator new(std::size_t size,
                                     const std::nothrow_t&) noexcept {
  return std::malloc(size);
}
[[gnu::noinline]] void operator delete(void* x) noexcept {
  std::free(x);
}
[[gnu::noinline]] void operator delete(void* x, std::size_t) noexcept {
  std::free(x);
}

TEST_CASE("mistakes: a persist without memory has recorded nothing",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        caf::message_handler on{[=](const std::string& who, int cents) {
          auto event = add(cents);
          event.set_blob(std::string(100'000, 'x'));
          no_memory_for = event.blob().size();
          try {
            self->persist(who, event);
          } catch (const std::bad_alloc&) {
            self->persist(who, add(1));
          }
          return total(self->state.money[who]);
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  CHECK(bank.ask<Total>(0, "alice", 7).value() == 1);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 1);
}
#endif

TEST_CASE(
    "mistakes: a test finds a wrong on_load with one event, if it asks to",
    "[actor][durable][hooks]") {
  const bool at_once = GENERATE(false, true);
  cluster c{1, {.saves_at_once = at_once, .checks_replay = false}};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->on_load([](std::string_view) {});
        return out;
      },
      only_one());
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  c.run_for(100ms);
  c.crash(0);
  c.start(0);
  c.settle();
  CHECK(ask(bank, 0, "alice") == (at_once ? 0 : 5));
}

TEST_CASE("mistakes: a start names the kept event at which on_event throws",
          "[actor][durable][hooks]") {
  cluster c{1};
  bool is_strict = false;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        if (is_strict)
          self->on_event([](const std::string&, const Add&) {
            throw std::invalid_argument{"not any more"};
          });
        return out;
      },
      only_one());
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  is_strict = true;
  c.crash(0);
  c.start(0);
  c.settle();
  CHECK(c.picture().find("on_event fails at a kept "
                         + troupe::type_name_of(Add{}) + ": not any more")
        != std::string::npos);
}

TEST_CASE("mistakes: a child that records for its partition is named",
          "[actor][durable][hooks]") {
  cluster c{1};
  c.spawn_region(
      "bank",
      [](bank_partition* self) {
        self->on_start([=](epoch) {
          self->spawn([=] { self->persist("alice", add(1)); });
        });
        return account(self);
      },
      only_one());
  c.settle();
  CHECK(logs(c, 0, "outside the partition's handlers and hooks"));
}

TEST_CASE("mistakes: a partition without handlers is named",
          "[actor][durable][hooks]") {
  cluster c{1};
  c.spawn_region("poller", [](partition*) { return caf::behavior{}; },
                 {.partitions = 1});
  c.run_for(5s);
  CHECK(std::ranges::any_of(c.events(), [](auto& one) {
    return one.cause().starts_with("it has no handlers");
  }));
}

TEST_CASE("mistakes: a request that was handed to CAF's remoting gets an error",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto afar = [](caf::event_based_actor* self) -> caf::behavior {
    return {[=](int x) {
      for (auto& stage : self->current_mailbox_element()->stages)
        if (stage->id() == caf::invalid_actor_id) // as it comes off the wire
          stage = nullptr;
      return x;
    }};
  };
  auto r = c.spawn_region(
      "r",
      [=](partition* self) -> caf::behavior {
        return {[=](const std::string&, int x) {
          return self->delegate(self->spawn(afar), x);
        }};
      },
      only_one());
  CHECK_THAT(r.request(0, "k", 1).error(), has_text("middleman"));
}

TEST_CASE("mistakes: an event need not be of the generated class",
          "[actor][durable][hooks]") {
  google::protobuf::DynamicMessageFactory factory;
  std::unique_ptr<google::protobuf::Message> event{
      factory.GetPrototype(Add::descriptor())->New()};
  event->CopyFrom(add(7));
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        caf::message_handler on{[&, self](const std::string& who, int) {
          self->persist(who, *event);
          return total(self->state.money[who]);
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  CHECK(bank.ask<Total>(0, "alice", 1).value() == 7);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 7);
}

TEST_CASE("durable: a strategy that fails for a while is asked again",
          "[actor][durable]") {
  bool fails = false;
  int failures = 0;
  testing::cluster_options how;
  how.strategies["first"] = [&](const placement_input& in) {
    if (fails) {
      ++failures;
      throw std::runtime_error{"its table cannot be read"};
    }
    return std::vector{
        std::ranges::find_if(in.nodes, &placement_node::eligible)->id};
  };
  testing::cluster c{3, how};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .strategy = "first",
                              .durability = durability::replicated});
  c.settle();
  c.run_for(2s); // there are three copies
  bank.ask<Total>(1, "alice", add(3));
  fails = true;
  c.crash(0);
  c.run_for(2min);
  REQUIRE_FALSE(bank.owner(0));
  CHECK(failures < 20);
  fails = false;
  c.run_for(31s);
  CHECK(ask(bank, 1, "alice") == 3);
}
