// What a partition sends out of the cluster while it handles a message of a
// stream: all of it gets there once, and so does its effect.
#include <test/actor/fed.hpp>

#include <algorithm>
#include <set>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/router/outlet.hpp>

#include "accounts.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// A stream elsewhere, which knows copies by their cause.
struct post {
  std::vector<outlet::parcel> on_their_way;
  std::set<std::string> stored;
  std::size_t copies = 0;
  std::size_t unsent = 0;
  bool crowded = false;
  bool refuses = false; // who sends to it does, afterwards

  void arrive() {
    for (auto& one : std::exchange(on_their_way, {})) {
      copies += !stored.insert(one.cause).second;
      one.answer.tell({});
    }
  }
};

class way_out final : public outlet {
public:
  way_out(caf::actor_config& cfg, std::shared_ptr<post> to)
      : outlet(cfg), to_(std::move(to)) {}

private:
  void leave(parcel what) override {
    to_->on_their_way.push_back(std::move(what));
  }
  bool is_crowded() override { return to_->crowded; }
  void refuse(asker, const failure&) override { ++to_->unsent; }
  std::shared_ptr<post> to_;
};

struct writing_bank {
  std::shared_ptr<post> mail = std::make_shared<post>();
  cluster all{3};
  testing::region bank;

  explicit writing_bank(overrun_policy overrun = overrun_policy::wait)
      : bank(all.spawn_region(
          "bank",
          [mail = mail](stateful_partition<accounts>* self) {
            auto out = caf::actor_cast<caf::actor>(
                make_plain_actor<way_out>(self->system(), mail));
            auto counts = account(self);
            return caf::behavior{
                [=](const std::string& who,
                    const Add& what) -> caf::result<Total> {
                  if (what.by_how_much() != 0)
                    self->persist(who, what);
                  self->send(out, who, total(self->state.of(who)));
                  self->send(out, who, what);
                  if (mail->refuses)
                    return make_error(errc::overloaded);
                  if (what.by_how_much() < 0)
                    throw std::runtime_error{"not that"};
                  return total(self->state.of(who));
                },
                [=](const std::string& who, int cents) {
                  self->persist(who, add(cents));
                  self->delayed_send(out, 10ms, who, add(cents));
                },
                [=](const std::string& who, bool) {
                  self->persist(who, add(1));
                  auto helper =
                      self->spawn<caf::linked>([=](caf::event_based_actor* it) {
                        return caf::behavior{
                            [=](bool) { it->delegate(out, who, add(1)); }};
                      });
                  return self->delegate(helper, true);
                },
                [=](const std::string& who, const Total&) {
                  return total(self->state.of(who));
                }};
          },
          {.partitions = 1,
           .overrun = overrun,
           .durability = durability::replicated})) {
    all.settle();
  }

  std::size_t up() const { return all.running(0) ? 0 : 1; }
  /// Empty until it is answered.
  std::shared_ptr<std::string> pay(std::uint64_t number, std::int64_t much) {
    auto out = std::make_shared<std::string>();
    feed(all.system(up()), bank.router(up()), {"paid", 1, number},
         caf::make_message(std::string{"alice"}, add(much)),
         [out](std::string x) { *out = std::move(x); });
    all.run_for(100ms);
    return out;
  }
};

} // namespace

TEST_CASE("outlet: a stream's message is done when what it caused has arrived",
          "[actor][durable][places]") {
  writing_bank b;
  auto amount = GENERATE(5, 0); // with and without an event
  auto first = b.pay(1, amount);
  REQUIRE(b.mail->on_their_way.size() == 2);
  CHECK(*first == "");
  SECTION("the owner dies before: it comes again, as the same") {
    b.mail->arrive(); // and nobody heard of it
    b.all.crash(*b.bank.owner(0));
    b.all.settle();
    first = b.pay(1, amount);
    CHECK(*first == "");
    b.mail->arrive();
    b.all.run_for(100ms);
    CHECK(b.mail->copies == 2);
  }
  SECTION("nothing dies") {
    b.mail->arrive();
    b.all.run_for(100ms);
  }
  CHECK(*first == "done");
  for (std::size_t n : {0, 1, 2})
    if (b.all.running(n))
      b.all.crash(n);
  for (std::size_t n : {0, 1, 2})
    b.all.start(n);
  b.all.settle();
  CHECK(*b.pay(1, amount) == "nothing");
  CHECK(b.mail->on_their_way.empty());
  CHECK(b.mail->stored.size() == 2);
  CHECK(ask(b.bank, b.up(), "alice") == amount);
}

TEST_CASE("outlet: a partition moves when what it sent has arrived",
          "[actor][durable][places][long]") {
  // No handler hangs meanwhile.
  writing_bank b{GENERATE(overrun_policy::fence, overrun_policy::exit)};
  auto first = b.pay(1, 5);
  auto before = *b.bank.owner(0);
  if (GENERATE(false, true)) { // so much waits behind it that it pauses
    auto large = add(1);
    large.set_blob(std::string(65u << 20, 'x'));
    b.bank.tell(before, std::string{"bob"}, large);
    b.all.run_for(100ms);
  }
  b.bank.move(0, (before + 1) % 3);
  b.all.run_for(GENERATE(1s, 60s)); // a while, or until it is given up
  CHECK(*first == "");
  CHECK(std::ranges::count(b.all.local_events(before),
                           proto::EVENT_KIND_OVERRUN, &event::kind)
        == 0);
  b.mail->arrive();
  b.all.settle();
  CHECK(*first == "done");
  CHECK(*b.pay(1, 5) == "nothing");
  CHECK(b.mail->stored.size() == 2);
  CHECK(std::ranges::count(b.mail->on_their_way, "alice", &outlet::parcel::key)
        == 0);
  CHECK(ask(b.bank, 0, "alice") == 5);
}

TEST_CASE("outlet: what comes later is kept later, in order",
          "[actor][durable][places]") {
  writing_bank b;
  auto first = b.pay(1, 5);
  auto mail = std::exchange(b.mail->on_their_way, {});
  auto second = b.pay(2, 2);
  // It rests on the first, which is not kept yet.
  CHECK(b.mail->on_their_way.empty());
  CHECK(*second == "");
  std::swap(mail, b.mail->on_their_way);
  b.mail->arrive();
  b.all.run_for(100ms);
  CHECK(*first == "done");
  CHECK(*second == "");
  b.mail->arrive();
  b.all.run_for(100ms);
  CHECK(*second == "done");
  CHECK(ask(b.bank, 0, "alice") == 7);
  CHECK(b.mail->stored.size() == 4);
}

TEST_CASE("outlet: a message that fails sends the same once more",
          "[actor][durable][places]") {
  writing_bank b;
  CHECK(*b.pay(1, -5) == "handler_failed");
  b.mail->arrive();
  b.all.settle();
  CHECK(*b.pay(1, -5) == "handler_failed");
  b.mail->arrive();
  CHECK(b.mail->copies == 2);
  b.all.settle();
  CHECK(ask(b.bank, 0, "alice") == 0);
}

TEST_CASE("outlet: a message that records nothing and is refused comes again",
          "[actor][durable][places]") {
  writing_bank b;
  b.mail->refuses = true;
  auto first = b.pay(1, 0);
  b.mail->arrive();
  b.all.run_for(100ms);
  CHECK(*first == "overloaded");
  b.mail->refuses = false;
  auto second = b.pay(1, 0);
  b.mail->arrive();
  b.all.run_for(100ms);
  CHECK(*second == "done");
  CHECK(b.mail->copies == 2);
}

TEST_CASE("outlet: it hears of what stays for want of a lease",
          "[actor][durable][outlet]") {
  writing_bank b;
  b.all.run_for(2s);
  auto owner = *b.bank.owner(0);
  b.all.slow_disk(owner, 2s);
  b.bank.tell(owner, std::string{"alice"}, add(5));
  b.all.run_for(100ms);
  b.all.isolate(owner);
  b.all.run_for(3s);
  b.all.slow_disk(owner, 0s);
  b.all.heal();
  b.all.run_for(5s);
  CHECK(b.mail->on_their_way.empty());
  CHECK(b.mail->unsent == 2);
}

TEST_CASE("durable: what is due between two leases leaves with the second",
          "[actor][durable][outlet]") {
  auto delay = GENERATE(0s, 2s); // of timers, or else of the disk
  testing::cluster_options how;
  how.settings.crash_grace = 1min;
  cluster c{3, how};
  auto mail = std::make_shared<post>();
  auto fees = c.spawn_region("fees", account,
                             {.partitions = 1, .durability = durability::none});
  auto bank = c.spawn_region(
      "bank",
      [=](stateful_partition<accounts>* self) {
        auto out = caf::actor_cast<caf::actor>(
            make_plain_actor<way_out>(self->system(), mail));
        account(self);
        return caf::behavior{[=](const std::string& who, const Add& what) {
          self->persist(who, what);
          self->delayed_send(fees.router(self->system()), delay, who, add(1));
          self->delayed_send(out, delay, who, what);
          return total(self->state.money[who]);
        }};
      },
      {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  c.slow_disk(owner, 2s - delay);
  auto paid = bank.request(owner, "alice", add(5));
  c.run_for(100ms);
  c.slow_disk(owner, 0s);
  c.isolate(owner);
  c.run_for(3s);
  CHECK(mail->on_their_way.empty());
  c.heal();
  c.run_for(3s);
  CHECK(paid.ok());
  CHECK(mail->on_their_way.size() == 1);
  CHECK(ask(fees, owner, "alice") == 1);
}

TEST_CASE("durable: what waits for events is freed when its test node crashes",
          "[actor][durable][outlet]") {
  auto token = std::make_shared<int>();
  cluster c{1};
  auto fees = c.spawn_region("fees", account,
                             {.partitions = 1, .durability = durability::none});
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        account(self);
        return caf::behavior{[&, self](const std::string& who, const Add& x) {
          self->persist(who, x);
          self->send(fees.router(self->system()), who, x);
          self->when_kept([token] {});
        }};
      },
      {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.slow_disk(0, 2s);
  bank.request(0, "alice", add(5));
  c.run_for(100ms);
  REQUIRE(token.use_count() > 1);
  c.crash(0);
  CHECK(token.use_count() == 1);
}

TEST_CASE("durable: what a lost actor has for a subscriber is a dead letter",
          "[actor][durable][outlet]") {
  cluster c{3};
  auto news = c.spawn_region(
      "news",
      [](partition* self) {
        return caf::behavior{[=](const std::string&, const Add& what) {
          self->delayed_send(
              caf::actor_cast<caf::actor>(self->current_sender()), 2s, what);
        }};
      },
      {.partitions = 1,
       .durability = GENERATE(durability::none, durability::replicated)});
  c.settle();
  c.run_for(2s);
  auto owner = *news.owner(0);
  int heard = 0;
  auto reader =
      c.system((owner + 1) % 3).spawn([&](caf::event_based_actor* self) {
        self->send(news.router(self->system()), std::string{"alice"}, add(1));
        return caf::behavior{[&](const Add&) { ++heard; }};
      });
  c.run_for(100ms);
  c.isolate(owner);
  c.run_for(3s);
  c.heal();
  c.settle();
  CHECK(heard == 0);
  REQUIRE(c.dead_letters().size() == 1);
  CHECK(c.dead_letters()[0].what.why == errc::not_owner);
}

TEST_CASE("outlet: what nobody outside caused leaves when its events are kept",
          "[actor][durable][places]") {
  writing_bank b;
  caf::anon_send(b.bank.router(0), std::string{"alice"}, add(5));
  b.all.run_for(100ms);
  REQUIRE(b.mail->on_their_way.size() == 2);
  CHECK(b.mail->on_their_way[0].cause.empty());
  CHECK_FALSE(b.mail->on_their_way[0].awaited);
  CHECK(ask(b.bank, 0, "alice") == 5);
}

TEST_CASE("outlet: what a stream's message causes overtakes nothing",
          "[actor][durable][places]") {
  writing_bank b;
  auto owner = *b.bank.owner(0);
  b.all.slow_disk(owner, 300ms);
  b.bank.tell(owner, std::string{"alice"}, add(5));
  b.pay(1, 7);
  b.all.run_for(1s);
  std::vector<bool> caused;
  for (auto& one : b.mail->on_their_way)
    caused.push_back(!one.cause.empty());
  CHECK(caused == std::vector{false, false, true, true});
}

TEST_CASE("outlet: a handler that throws takes nothing of earlier ones along",
          "[actor][durable][outlet]") {
  writing_bank b;
  b.all.run_for(2s);
  auto owner = *b.bank.owner(0);
  auto next = (owner + 1) % 3;
  b.all.slow_disk(next == b.all.leader() ? (owner + 2) % 3 : next, 200ms);
  b.bank.tell(owner, std::string{"alice"}, add(5));
  b.bank.tell(owner, std::string{"alice"}, add(-1));
  b.all.run_for(3s);
  CHECK(ask(b.bank, owner, "alice") == 5);
  CHECK(b.mail->on_their_way.size() == 2);
}

TEST_CASE(
    "outlet: what a timer sends waits too, and what another actor hands on",
    "[actor][durable][outlet]") {
  writing_bank b;
  auto owner = *b.bank.owner(0);
  b.all.slow_disk(owner, 300ms);
  if (GENERATE(false, true))
    b.bank.tell(owner, std::string{"alice"}, 5);
  else
    b.bank.request(owner, std::string{"alice"}, true);
  b.all.run_for(100ms);
  CHECK(b.mail->on_their_way.empty());
  b.all.run_for(1s);
  CHECK(b.mail->on_their_way.size() == 1);
}

TEST_CASE("outlet: what rests on events that are never kept does not leave",
          "[actor][durable][outlet]") {
  writing_bank x;
  x.all.run_for(2s);
  if (x.bank.owner(0) != 0)
    x.bank.move(0, 0);
  x.all.settle();
  x.all.isolate(0);
  x.bank.request(0, std::string{"alice"}, add(5));
  x.pay(1, 7); // would say that she has 12
  x.all.run_for(5s);
  x.all.heal();
  x.all.settle();
  CHECK(ask(x.bank, 1, "alice") == 0);
  CHECK(x.mail->on_their_way.empty());
}

TEST_CASE("outlet: a crowded one slows a feed, but no request and no move",
          "[actor][places][feed]") {
  auto mail = std::make_shared<post>();
  auto by_timer = GENERATE(false, true);
  cluster all{3};
  auto relay = all.spawn_region(
      "relay",
      [=](partition* self) {
        auto out = caf::actor_cast<caf::actor>(
            make_plain_actor<way_out>(self->system(), mail));
        return caf::behavior{
            [=](const std::string& who, const Add& what) {
              if (by_timer)
                self->delayed_send(out, 1ms, who, what);
              else
                self->send(out, who, what);
            },
            [](const std::string&, const Total&) { return total(7); }};
      },
      {.partitions = 1});
  testing::stream paid{all, "paid", relay};
  all.settle();
  mail->crowded = true;
  for (int i = 1; i <= 4; ++i) {
    paid.publish("alice", add(i));
    all.run_for(1s);
  }
  REQUIRE(mail->on_their_way.size() == 1);
  CHECK(ask(relay, 0, "alice") == 7);
  auto sent = [&] {
    std::vector<std::int64_t> out;
    for (auto& one : mail->on_their_way)
      out.push_back(one.what.get_as<Add>(1).by_how_much());
    return out;
  };
  mail->crowded = false;
  SECTION("it lets go") {
    mail->on_their_way[0].brake = nullptr;
  }
  SECTION("the partition goes elsewhere") {
    auto owner = *relay.owner(0);
    all.stop(owner);
    CHECK(relay.owner(0) != owner);
  }
  paid.finish();
  all.run_for(1s);
  CHECK(sent() == std::vector<std::int64_t>{1, 2, 3, 4});
  mail->arrive();
}
