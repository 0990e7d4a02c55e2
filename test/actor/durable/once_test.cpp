// Commands that take effect once, however often they are sent.
#include <troupe/actors/plane/data_plane.hpp>

#include "one_partition.hpp"

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

const region_options two{.partitions = 2, .durability = durability::replicated};

Add paid(const std::string& id, std::int64_t how_much) {
  auto out = add(how_much);
  out.set_counter(id);
  return out;
}

/// As `account`; the counter's name is the command's.
caf::behavior account_with_ids(stateful_partition<accounts>* self) {
  self->once([](const Add& what) { return what.counter(); });
  return account(self);
}

} // namespace

TEST_CASE("once: a command that is sent again gets its answer, and changes "
          "nothing",
          "[actor][durable][once]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account_with_ids, two);
  c.settle();
  auto send = [&](const std::string& who, const std::string& id,
                  std::int64_t how_much) {
    return bank.ask<Total>(0, who, paid(id, how_much)).value();
  };
  CHECK(send("alice", "t1", 5) == 5);
  CHECK(send("alice", "t2", 2) == 7);
  CHECK(send("alice", "t1", 5) == 5);
  CHECK(send("bob", "t1", 3) == 3); // another key, another command
  CHECK(send("alice", "", 1) == 8);
  CHECK(send("alice", "", 1) == 9); // without a name, as ever
  c.run_for(1s);
  SECTION("after a move") {
    auto p = bank.partition_of("alice");
    bank.move(p, (*bank.owner(p) + 1) % 3);
    c.settle();
  }
  SECTION("after a crash of all nodes") {
    for (std::size_t n : {0, 1, 2})
      c.crash(n);
    for (std::size_t n : {0, 1, 2})
      c.start(n);
    c.settle();
  }
  SECTION("after a state has replaced its events") {
    for (int i = 0; i < 300; ++i) {
      auto large = paid("x" + std::to_string(i), 0);
      large.set_blob(std::string(1000, 'x'));
      bank.ask<Total>(0, std::string{"alice"}, large);
    }
    c.crash(*bank.owner("alice"));
    c.settle();
  }
  auto reader = c.running(0) ? 0u : 1u;
  CHECK(bank.ask<Total>(reader, std::string{"alice"}, paid("t1", 5)).value()
        == 5);
  CHECK(ask(bank, reader, "alice") == 9);
}

TEST_CASE("once: a command that was refused may come again",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account_with_ids, two);
  c.settle();
  auto pay = [&] { return bank.request(0, std::string{"al"}, paid("t", -5)); };
  CHECK_FALSE(pay().ok());
  c.settle();
  bank.ask<Total>(0, std::string{"al"}, paid("d", 7));
  CHECK(pay().get<Total>().value() == 2);
  CHECK(pay().get<Total>().value() == 2);
}

TEST_CASE("once: what is forgotten is the oldest, after ten minutes",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account_with_ids, two);
  c.settle();
  auto send = [&](const std::string& id) {
    return bank.ask<Total>(0, std::string{"al"}, paid(id, 1)).value();
  };
  CHECK(send("a") == 1);
  c.run_for(9min);
  CHECK(send("b") == 2);
  CHECK(send("a") == 1);
  c.run_for(2min);
  CHECK(send("c") == 3);
  CHECK(send("b") == 2);
  CHECK(send("a") == 4);
  c.crash(0);
  c.start(0);
  c.settle();
  CHECK(send("a") == 4);
}

TEST_CASE("once: an answer before the events is remembered with them",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        caf::message_handler early{[=](const std::string& who,
                                       const Add& what) {
          auto promise = self->make_response_promise<Total>();
          promise.deliver(total(self->state.money[who] + what.by_how_much()));
          self->persist(who, what);
          return promise;
        }};
        return caf::behavior{early.or_else(account_with_ids(self))};
      },
      two);
  c.settle();
  for (int i = 0; i < 2; ++i)
    CHECK(bank.ask<Total>(0, "al", paid("t", 5)).value() == 5);
  CHECK(ask(bank, 0, "al") == 5);
}

TEST_CASE("once: a command whose events are left to later runs once",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) -> caf::behavior {
        account_with_ids(self);
        return {[=](const std::string& who, const Add& what) {
          auto promise = self->make_response_promise<Total>();
          self->when_kept([=]() mutable {
            self->persist(who, what);
            promise.deliver(total(self->state.money[who]));
          });
          return promise;
        }};
      },
      two);
  for (int i = 0; i < 2; ++i)
    CHECK(bank.ask<Total>(0, "al", paid("t", 5)).value() == 5);
  CHECK(bank.ask<Total>(0, "al", paid("u", 1)).value() == 6);
}

TEST_CASE("once: an answer that no row could take is not given again",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        caf::message_handler large{[=](const std::string& who, Add what) {
          self->persist(who, what);
          what.mutable_blob()->resize(225u << 20);
          return what;
        }};
        return caf::behavior{large.or_else(account_with_ids(self))};
      },
      two);
  auto pay = [&] { return bank.request(0, std::string{"al"}, paid("t", 5)); };
  CHECK(pay().ok());
  CHECK_THAT(pay().error(), troupe::test::has_text("its reply is lost"));
  CHECK(ask(bank, 0, "al") == 5);
}

TEST_CASE("once: who repeats after an unknown outcome has one effect",
          "[actor][durable][once]") {
  testing::for_each_seed(1, troupe::test::scaled(30), [](std::uint64_t seed) {
    cluster c{3, seed};
    auto bank = c.spawn_region("bank", account_with_ids, two);
    c.settle();
    for (int i = 0; i < 20; ++i) {
      auto id = "t" + std::to_string(i);
      auto owner = bank.owner("alice");
      auto first = bank.request(0, std::string{"alice"}, paid(id, 1));
      if (i % 4 == 3 && owner && *owner != 0) {
        c.run_for(std::chrono::microseconds{100 * (seed + i)});
        c.crash(*owner);
        c.run_for(3s);
        c.start(*owner);
        c.settle();
      }
      while (!first.ok())
        first = bank.request(0, std::string{"alice"}, paid(id, 1));
      REQUIRE(first.get<Total>().value() == i + 1);
    }
    REQUIRE(ask(bank, 1, "alice") == 20);
  });
}

TEST_CASE("once: a command may have more values, and be larger than all that "
          "is remembered",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        account_with_ids(self);
        return caf::behavior{[=](const std::string& who, const Add& what, int) {
          self->persist(who, add(what.by_how_much()));
          return total(self->state.money[who]);
        }};
      },
      two);
  c.settle();
  auto id = std::string(GENERATE(1u, 17u << 20), 'x');
  for (int i = 0; i < 2; ++i)
    CHECK(bank.ask<Total>(0, "al", paid(id, 1), 0).value() == 1);
}

TEST_CASE("once: ids outlast a start that names commands late, or not at all",
          "[actor][durable][once]") {
  cluster c{1};
  bool names = true;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        self->on_start([&, self](epoch) {
          if (names)
            self->once([](const Add& what) { return what.counter(); });
        });
        return account(self);
      },
      only_one());
  bank.ask<Total>(0, "bob", paid("t1", 5));
  names = false;
  crash_owner(c, bank);
  bool expires = GENERATE(false, true);
  if (expires)
    c.run_for(11min);
  outweigh_a_state(bank);
  names = true;
  crash_owner(c, bank);
  CHECK(bank.ask<Total>(0, "bob", paid("t1", 5)).value() == (expires ? 10 : 5));
}

TEST_CASE("once: a stream's copy of a command that ended in an error is done",
          "[actor][durable][once]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        caf::message_handler declines{
            [=](const std::string& who, const Add& what) -> caf::result<Total> {
              self->persist(who, what);
              return make_error(errc::handler_failed, "it costs a fee");
            }};
        return caf::behavior{declines.or_else(account_with_ids(self))};
      },
      only_one());
  testing::stream fees{c, "fees", bank};
  for (auto* id : {"t1", "t1", "t2"})
    fees.publish("al", paid(id, 1));
  fees.finish();
  CHECK(ask(bank, 0, "al") == 2);
}

TEST_CASE("once: a lease that ends within the handler is not its mistake",
          "[actor][durable][once]") {
  class slow final : public bank_partition {
  public:
    slow(caf::actor_config& cfg, const partition_context& context, bool early)
        : bank_partition(cfg, context),
          plane_(context.region->plane),
          early_(early) {}

    caf::behavior make_behavior() override {
      caf::message_handler pays{[this](const std::string& who,
                                       const Add& what) -> caf::result<Total> {
        persist(who, what);
        plane_->clock().lease_extended({});
        if (!early_)
          return total(state.money[who]);
        auto promise = make_response_promise<Total>();
        promise.deliver(total(state.money[who]));
        return promise;
      }};
      return pays.or_else(account_with_ids(this));
    }

  private:
    data_plane* plane_;
    bool early_;
  };
  cluster c{1};
  auto bank = c.spawn_region<slow>("bank", only_one(), GENERATE(false, true));
  c.settle();
  CHECK_FALSE(bank.request(0, std::string{"al"}, paid("t", 5)).ok());
  c.run_for(3s);
  CHECK(ask(bank, 0, "al") == 5);
  CHECK(bank.ask<Total>(0, "al", paid("t", 5)).value() == 5);
}
