// Entities on a real node, with real threads.
#include <future>
#include <thread>

#include <caf/scoped_actor.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/troupe.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

const troupe::entity_options in_memory{4, troupe::durability::none};

troupe::node_options patient_node() {
  troupe::node_options options;
  options.settings = *troupe::settings_preset("wan");
  options.temporary_data = true;
  return options;
}

/// Refuses the first message, drops the second, and accepts the third.
struct moody_outlet : troupe::outlet {
  moody_outlet(caf::actor_config& cfg,
               std::promise<std::set<std::string>>* done)
      : outlet(cfg), done(done) {}
  void leave(parcel sent) override {
    seen.insert(sent.cause);
    if (++count == 1)
      sent.answer.refuse(troupe::make_error(errc::overloaded));
    if (count == 3) {
      sent.answer.tell({});
      done->set_value(seen);
    }
  }
  std::promise<std::set<std::string>>* done;
  std::set<std::string> seen;
  int count = 0;
};

} // namespace

TEST_CASE("entity node: threads call it from its start to its stop",
          "[actor][entity]") {
  troupe::node node{patient_node()};
  auto region = node.host<recorder>(in_memory);
  CHECK(node.call<recorder>("a", Read{}).get().code() == errc::wrong_state);
  REQUIRE(!node.start());
  CHECK(node.scan<recorder>().get().code() == errc::none); // awaits the region
  auto caller = [&](int count) {
    auto code = errc::none;
    for (int i = 0; i < count && code == errc::none; ++i)
      code = node.call<recorder>("a", step(1)).get().code();
    return code;
  };
  std::vector<std::future<errc>> threads(4);
  for (auto& one : threads)
    one = std::async(std::launch::async, caller, 100);
  for (auto& one : threads)
    CHECK(one.get() == errc::none);
  CHECK(region.send("a", step(1)) == errc::none);
  CHECK(region.send("a", Note{}) == errc::unknown_type);
  caf::scoped_actor self{node.system()};
  self->request(region.router(), 60s, "a", step(2))
      .receive([](const Count& count) { CHECK(count.steps() == 402); },
               [](const caf::error& error) { FAIL(to_string(error)); });

  for (auto& one : threads)
    one = std::async(std::launch::async, caller, 100'000);
  std::function<void(troupe::reply<Record>)> insist = [&](const auto&) {
    node.call<recorder>("b", Read{}).then(insist);
  };
  insist({});
  node.stop(
      GENERATE(troupe::node::stop_kind::drain, troupe::node::stop_kind::now));
  for (auto& one : threads)
    CHECK(std::set{errc::stopping, errc::outcome_unknown}.contains(one.get()));
}

TEST_CASE(
    "entity node: a blocked effect stalls neither calls nor other effects",
    "[actor][entity]") {
  std::promise<void> second_ran, first_ran;
  troupe::node node{patient_node()};
  node.host<recorder>(in_memory);
  node.provide<do_work>([&](const troupe::attempt& attempt, const Work& work) {
    if (work.id() == 1)
      second_ran.get_future().wait();
    node.call<recorder>(attempt.key, Read{}).get().value();
    (work.id() == 1 ? first_ran : second_ran).set_value();
    return Result{};
  });
  REQUIRE(!node.start());
  for (int id : {1, 2}) {
    auto request = step(id);
    request.set_work(true);
    REQUIRE(node.call<recorder>("a", request).get());
  }
  CHECK(first_ran.get_future().wait_for(60s) == std::future_status::ready);
}

TEST_CASE("entity node: a message to an outlet is repeated with one id",
          "[actor][entity]") {
  std::promise<std::set<std::string>> done;
  troupe::node node{patient_node()};
  auto region = node.host<recorder>(in_memory);
  CHECK_THROWS_WITH(node.add_outlet("mail", region.router()),
                    has_text("not an outlet"));
  node.add_outlet("mail", caf::actor_cast<caf::actor>(
                              troupe::make_plain_actor<moody_outlet>(
                                  node.system(), &done)));
  REQUIRE(!node.start());
  auto request = step(1);
  request.set_target("mail");
  REQUIRE(node.call<recorder>("a", request).get());
  auto seen = done.get_future().get();
  REQUIRE(seen.size() == 1);
  CHECK(seen.begin()->starts_with("probe/"));
}

} // namespace probe
