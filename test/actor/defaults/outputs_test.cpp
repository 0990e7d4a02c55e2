// What a durable partition sends to local actors and to outlets.
#include "alarms.hpp"

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/router/outlet.hpp>

using namespace alarms;

namespace {

struct mail {
  std::vector<troupe::outlet::parcel> waiting;
  std::vector<std::int64_t> delivered;
  std::set<std::string> ids;

  /// As a stream, which drops the copies of an ID.
  void deliver() {
    for (auto& one : std::exchange(waiting, {})) {
      if (one.wanted && one.wanted->expired())
        continue;
      if (ids.insert(one.cause).second)
        delivered.push_back(one.what.get_as<Add>(1).by());
      one.answer.tell({});
    }
  }
};

class post_office final : public troupe::outlet {
public:
  post_office(caf::actor_config& cfg, std::shared_ptr<mail> to)
      : outlet(cfg), to_(std::move(to)) {}

private:
  void leave(parcel what) override { to_->waiting.push_back(std::move(what)); }
  std::shared_ptr<mail> to_;
};

struct posting_counter : durable_counter {
  posting_counter(caf::actor_config& cfg, troupe::partition_context context,
                  const std::shared_ptr<mail>& to)
      : durable_counter(cfg, std::move(context)), to(to) {
    on_start([this](troupe::epoch) {
      out = open(this->to);
      other = open(std::make_shared<mail>()); // of another client
    });
  }
  using durable_counter::on;
  Sum on(key_type key, const Add& m) {
    auto total = persist(key, m);
    send(out, key, m);
    return sum(total);
  }

  caf::actor open(const std::shared_ptr<mail>& of) {
    auto made = caf::actor_cast<caf::actor>(
        troupe::make_plain_actor<post_office>(system(), of));
    caf::actor_cast<post_office*>(made)->stable_name =
        troupe::partition_runtime::of(*this).plane().outlets().add(
            "post", of.get(), made);
    return made;
  }

  std::shared_ptr<mail> to;
  caf::actor out;
  caf::actor other;
};

struct telling_counter : durable_counter {
  telling_counter(caf::actor_config& cfg, troupe::partition_context context,
                  const std::shared_ptr<std::vector<int>>& told)
      : durable_counter(cfg, std::move(context)) {
    on_start([this, told](troupe::epoch) {
      child = spawn([told]() -> caf::behavior {
        return {[told](int how) -> caf::result<Sum> {
          told->push_back(how);
          if (how == 1 || how == 4) // no requests
            return caf::delegated<Sum>{};
          return sum(how);
        }};
      });
    });
  }
  using durable_counter::on;
  caf::result<Sum> on(key_type key, const Add& m) {
    persist(key, m);
    anon_send(child, 1);
    request(child, 10s, 2).then([](const Sum&) {});
    delegate(child, 3);
    if (m.by() == 1)
      delayed_send(child, 1ms, 4);
    else
      send_exit(child, caf::exit_reason::user_shutdown);
    return caf::delegated<Sum>{};
  }

  caf::actor child;
};

} // namespace

TEST_CASE("outputs: a message to a local actor waits for the commit",
          "[actor][defaults]") {
  auto told = std::make_shared<std::vector<int>>();
  cluster c{3};
  c.spawn_region<telling_counter>({.partitions = 1}, told);
  c.settle();
  for (std::size_t node = 0; node < 3; ++node)
    c.slow_disk(node, 200ms);
  std::optional<std::int64_t> answer;
  c.ask<counter>("k", add(1)).then([&](reply<Sum> r) { answer = r->value(); });
  c.run_for(100ms);
  CHECK(told->empty());
  c.run_for(1s);
  CHECK(*told == std::vector{1, 2, 3, 4});
  CHECK(answer == 3);
  CHECK(c.ask<counter>("k", add(2)).get()->value() == 3); // before the exit
  CHECK_FALSE(c.ask<counter>("k", add(1)).get());
}

TEST_CASE("outputs: a message to an outlet is stored until it is delivered",
          "[actor][defaults]") {
  auto post = std::make_shared<mail>();
  cluster c{3, {.saves_at_once = GENERATE(false, true)}};
  auto region = c.spawn_region<posting_counter>({.partitions = 1}, post);
  c.settle();
  c.ask<counter>("k", add(1)).get().value();
  c.run_for(1s);
  post->deliver();
  c.ask<counter>("k", add(2)).get().value();
  c.run_for(2min);
  crash_owner(c, region);
  c.ask<counter>("k", add(3)).get().value();
  move_on(c, region);
  post->waiting.back().answer.refuse(troupe::make_error(errc::stopping));
  c.run_for(2s);
  post->deliver();
  CHECK(post->delivered == std::vector<std::int64_t>{1, 2, 3});
  c.run_for(1s);
  crash_owner(c, region);
  CHECK(post->waiting.empty());
}
