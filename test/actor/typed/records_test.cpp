// Asks that travel as records, beside the messages that take other ways.
#include "rooms.hpp"

#include <map>
#include <random>
#include <set>

#include <test/sim/seeds.hpp>

using namespace rooms;

#include <caf/after.hpp>

namespace {

struct sequence {
  static constexpr auto name = "sequence";
  using api = troupe::messages<Total(Relay), Echo(Echo), void(Bump),
                               Total(Hang), void(Add)>;
};

/// The amounts that have reached each key, in order.
using arrivals = std::map<std::string, std::vector<std::int64_t>>;

std::set<troupe::partition_id> idle_partitions;

struct sequence_actor : troupe::typed_partition<sequence> {
  sequence_actor(caf::actor_config& cfg, troupe::partition_context context,
                 arrivals* log)
      : typed_partition(cfg, std::move(context)), arrived(*log) {}

  caf::behavior make_behavior() override {
    return {caf::after(2s) >> [this] { idle_partitions.insert(number()); }};
  }

  Total on(const std::string& key, const Relay& m) {
    arrived[key].push_back(m.amount());
    Total out;
    out.set_value(m.amount());
    return out;
  }
  Echo on(const std::string&, const Echo& m) {
    auto out = m.reply_depth() > 0 ? nested(m.reply_depth()) : m;
    out.mutable_text()->append(m.reply_bytes(), 'x');
    return out;
  }
  void on(const std::string&, const Bump&) {
    become(caf::keep_behavior, [this](const std::string&, const Relay&) {
      unbecome();
      return Total{};
    });
  }
  // Each of these two returns, but has passed its message on.
  Total on(const std::string& key, const Hang&) {
    forward(key, make_response_promise<Total>());
    return {};
  }
  void on(const std::string& key, const Add& m) {
    delegate(region(sequence::name).router(), key + '+', relay({}, m.amount()));
  }
  void forward(const std::string& key,
               caf::typed_response_promise<Total> promise) {
    ask<sequence>(key + '+', relay({}, 7)).then([=](auto total) mutable {
      promise.deliver(*total);
    });
  }

  arrivals& arrived;
};

struct arrival_log {
  arrivals arrived;
};

struct sequence_cluster : arrival_log, troupe::testing::cluster {
  explicit sequence_cluster(std::uint64_t seed = 1)
      : cluster(4, seed),
        region(spawn_region<sequence_actor>({.partitions = 8}, &arrived)) {
    settle();
  }
  std::string key_on(std::size_t node, std::string key = "k") const {
    while (region.owner(key) != node)
      key += '+';
    return key;
  }

  troupe::testing::typed_region<sequence> region;
};

/// One node numbers its messages, and sends each in a random way.
class mixed_sender {
public:
  mixed_sender(std::uint64_t seed, bool has_faults)
      : random_(seed), has_faults_(has_faults), c_(seed) {}

  void run() {
    for (int round = 0; round < 5; ++round) {
      send_some();
      strike(random_() % 3);
    }
    c_.run_until([&] { return open_ == 0; });
    c_.settle();
    for (auto& [key, amounts] : c_.arrived) {
      CHECK(std::ranges::adjacent_find(amounts, std::greater_equal{})
            == amounts.end());
      CHECK(std::ranges::includes(amounts, answered_[key]));
    }
    if (!has_faults_)
      CHECK(c_.arrived == sent_);
    CHECK(c_.arrived.size() == sent_.size());
  }

private:
  static constexpr std::size_t sender = 3;

  void send_some() {
    for (int i = 0; i < 60; ++i) {
      send(std::to_string(random_() % 12));
      if (random_() % 4 == 0)
        c_.run_for(std::chrono::microseconds{random_() % 3000});
    }
  }

  void send(const std::string& key) {
    constexpr auto trace =
        "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00";
    auto amount = ++last_;
    auto message =
        relay({std::string(random_() % 20 == 0 ? 70'000 : 0, 'x')}, amount);
    sent_[key].push_back(amount);
    auto way = random_() % 6;
    if (way == 0)
      return void(c_.via(sender).tell<sequence>(key, message));
    if (way == 1)
      return void(c_.region.on(sender).send(key, message));
    ++open_;
    c_.via(sender)
        .ask<sequence>(key, message)
        .trace(way == 2 ? trace : "")
        .then([this, key, amount](const reply<Total>& result) {
          --open_;
          CHECK((result ? result->value() == amount : has_faults_));
          if (result)
            answered_[key].insert(amount);
        });
  }

  void strike(std::size_t node) {
    auto kind = random_() % (has_faults_ ? 5 : 3);
    if (troupe::partition_id p = random_() % 8;
        kind == 0 && c_.region.owner(p) != node)
      c_.region.move(p, node);
    else if (kind == 1)
      c_.drain(node);
    else if (kind == 2)
      c_.request_stop(node, troupe::node::stop_kind::restart);
    else if (kind == 3)
      c_.crash(node);
    else if (kind == 4)
      c_.cut(node, sender);
    send_some();
    if (kind == 1)
      c_.undrain(node);
    if (kind == 2 || kind == 3) {
      c_.run_until([&] { return !c_.running(node); });
      c_.start(node);
    }
    c_.heal();
    c_.settle();
  }

  std::mt19937_64 random_;
  const bool has_faults_;
  std::int64_t last_ = 0;
  int open_ = 0;
  arrivals sent_;
  std::map<std::string, std::set<std::int64_t>> answered_;
  sequence_cluster c_; // last, because its end runs the callbacks
};

} // namespace

TEST_CASE("records: in planned moves, each message runs once and in order",
          "[actor][typed]") {
  for (auto seed : troupe::test::slow_seeds_of(100, 20)) {
    INFO(troupe::test::replay_of(seed));
    mixed_sender{seed, false}.run();
  }
}

TEST_CASE("records: with crashes and cuts, none runs twice or out of order",
          "[actor][typed]") {
  for (auto seed : troupe::test::slow_seeds_of(100, 20)) {
    INFO(troupe::test::replay_of(seed));
    mixed_sender{seed, true}.run();
  }
}

TEST_CASE("records: replies of any size keep their order and their content",
          "[actor][typed]") {
  sequence_cluster c;
  auto key = c.key_on(GENERATE(0, 1));
  std::vector<std::size_t> sizes{0, 1990, 2000, 3, 4090, 4100, 70'000, 5, 0};
  std::vector<std::size_t> seen;
  std::vector<Echo> kept;
  for (auto bytes : sizes) {
    auto request = bytes == 3 ? nested(3) : Echo{};
    request.set_reply_bytes(static_cast<std::uint32_t>(bytes));
    c.via(0).ask<sequence>(key, request).then([&](reply<Echo>&& result) {
      seen.push_back(result->text().size());
      CHECK(result->has_inner() == (seen.back() == 3));
      if (seen.back() % 2 == 1)
        kept.push_back(*std::move(result));
    });
  }
  c.settle();
  CHECK(seen == sizes);
  REQUIRE(kept.size() == 2);
  CHECK((kept[0].text() == "xxx" && kept[1].text() == "xxxxx"));
  Echo too_deep;
  too_deep.set_reply_depth(1100);
  CHECK(c.via(0).ask<sequence>(key, too_deep).get().code()
        == errc::outcome_unknown);
}

TEST_CASE("typed region: become replaces the declared handlers, and a "
          "behavior's timeout fires",
          "[actor][typed]") {
  sequence_cluster c;
  auto key = c.key_on(GENERATE(0, 1));
  CHECK(c.via(0).ask<sequence>(key, Bump{}).get());
  CHECK(c.via(0).ask<sequence>(key, relay({}, 5)).get()->value() == 0);
  CHECK(c.via(0).ask<sequence>(key, relay({}, 6)).get()->value() == 6);
  idle_partitions.clear();
  c.run_for(3s);
  CHECK(idle_partitions.size() == 8);
}

TEST_CASE("typed region: a handler that returns a value may still take a "
          "promise or delegate",
          "[actor][typed]") {
  sequence_cluster c;
  auto key = c.key_on(GENERATE(0, 1));
  CHECK(c.via(0).ask<sequence>(key, Hang{}).get()->value() == 7);
  CHECK(c.via(0).ask<sequence>(key, add(8)).get());
  c.via(0).tell<sequence>(key, add(9));
  c.settle();
  CHECK(c.arrived == arrivals{{key + '+', {7, 8, 9}}});
  CHECK(c.dead_letters().empty());
}

TEST_CASE("typed region: a malformed message is refused before its handler",
          "[actor][typed]") {
  sequence_cluster c;
  auto code = errc::none;
  c.via(0).asks().port.start(
      {.region = sequence::name,
       .key = c.key_on(GENERATE(0, 1)),
       .type = troupe::calls::name_of<Relay>(),
       .payload = "\xff",
       .done =
           [&](const troupe::calls::outcome& result) { code = result.code; },
       .to = troupe::calls::receiver::partition_actor});
  c.settle();
  CHECK(code == errc::malformed_message);
  CHECK(c.arrived.empty());
  CHECK(c.dead_letters().size() == 1);
}
