// A program outside the cluster. It links only troupe::client.
//
//   checks     uses each function once
//   probe      prints the error of one call
//   trace PARENT STATE  calls a handler, a procedure and an actor in this trace
//   watch KEY  prints each total
//   subscribe KEY SEAT  prints each item
//   entity|procedure|actor PREFIX LANES SECONDS  runs a load
#include <future>
#include <stdexcept>

#include <troupe/client.hpp>

#include "../load.hpp"

using namespace tally;
using namespace std::chrono_literals;
using troupe::errc;

namespace {

void expect(bool holds, int line = __builtin_LINE()) {
  if (!holds)
    throw std::logic_error{"the check in line " + std::to_string(line)
                           + " fails"};
}

void check_entities(troupe::client& cluster) {
  expect(cluster.call<counter>("c/a", add(2)).get()->total() == 2);
  expect(cluster.call<Total>("counter", "c/a", Get{}).get()->total() == 2);
  expect(cluster.call<counter>("c/a", AddTwice{}).get()->total() == 4);
  expect(cluster.call<counter>("c/a", add(-1)).get().why()
         == "a counter only grows");
  for (int i = 0; i < 2; ++i)
    expect(cluster.call<counter>("c/b", add(1))
               .idempotency_key("once")
               .get()
               ->total()
           == 1);
  expect(
      cluster.call<counter>("c/b", add(2)).idempotency_key("once").get().code()
      == errc::conflict);
  expect(cluster.scan<counter>("c/").get()->entries.size() == 2);
  expect(bool{cluster.erase<counter>("c/b").get()});
  expect(
      cluster.scan<Total>("counter", "c/").get()->entries.at(0).second.total()
      == 4);

  expect(cluster.call("counter", "c/a", Reset{}).get().code()
         == errc::unknown_type);
  expect(cluster.call("countr", "c/a", Get{})
             .get()
             .why()
             .ends_with("mean 'counter'?"));
  expect(cluster.call<counter>(std::string(1025, 'k'), Get{}).get().code()
         == errc::key_too_long);
}

void check_actors(troupe::client& cluster) {
  expect(cluster.call<Total>("actor", "c", add(3)).get()->total() == 3);
  expect(cluster.call("actor", "c", add(1)).idempotency_key("k").get().code()
         == errc::invalid_setting);
  expect(cluster.call("actor", "c", Fill{}).get().code()
         == errc::handler_failed);
}

void check_watches(troupe::client& cluster) {
  std::promise<void> absent, stored;
  auto watch = cluster.watch<counter>("c/w", [&](const auto& state) {
    (state.value() ? stored : absent).set_value();
  });
  absent.get_future().get();
  expect(bool{cluster.call<counter>("c/w", add(1)).get()});
  stored.get_future().get();
  watch.cancel();
  expect(bool{cluster.call<counter>("c/w", add(1)).get()});

  std::promise<errc> refused;
  watch = cluster.watch<Total>("actor", "c", [&](const auto& state) {
    refused.set_value(state.code());
  });
  expect(refused.get_future().get() == errc::conflict);
}

void check_backpressure(troupe::client_options options) {
  std::vector<errc> failures;
  options.calls_max = 4;
  options.on_failure = [&](const auto& what) {
    failures.push_back(what.error.code());
  };
  {
    troupe::client small{options};
    std::promise<void> returned;
    small.call<counter>("c/t", Get{}).then([&](const auto&) {
      returned.set_value();
      (void)small.call<counter>("c/t", Get{}).get(); // throws
    });
    returned.get_future().get();
    for (int i = 0; i < 100; ++i)
      expect(small.tell<counter>("c/t", add(i == 50 ? -1 : 1)) == errc::none);
  }
  expect(failures == std::vector{errc::handler_failed, errc::rejected});
  options.calls_max = 1;
  troupe::client tiny{options};
  expect(tiny.call<counter>("c/t", Get{}).get()->total() == 99);
  std::promise<errc> hanging, refused;
  tiny.call("actor", "c/h", Hang{}).timeout(3s).then([&](const auto& result) {
    hanging.set_value(result.code());
  });
  tiny.call<counter>("c/t", Get{}).then([&](const auto& result) {
    refused.set_value(result.code());
  });
  expect(refused.get_future().get() == errc::overloaded);
  expect(hanging.get_future().get() == errc::outcome_unknown);
}

void follow(troupe::client& cluster, const std::string& key) {
  std::promise<void> ended;
  auto watch = cluster.watch<counter>(key, [&](const auto& state) {
    if (state)
      return void(std::cout << state->value_or(Total{}).total() << std::endl);
    std::cout << to_string(state.code()) << std::endl;
    ended.set_value();
  });
  ended.get_future().get();
}

void subscribe(troupe::client& cluster, const std::string& key, int seat) {
  std::promise<void> ended;
  Follow request;
  request.set_seat(seat);
  auto subscription = cluster.subscribe<ticker>(
      key, request,
      [](const Total& item) { std::cout << item.total() << std::endl; },
      [](const troupe::gap&) { std::cout << "gap" << std::endl; },
      [&](const troupe::unsubscribed& end) {
        std::cout << to_string(end.code) << ": " << end.why << std::endl;
        ended.set_value();
      });
  ended.get_future().get();
  expect(subscription.is_stale());
}

void put_load(troupe::client& cluster, const std::vector<std::string>& args) {
  auto& kind = args.at(0);
  auto call = [&, one = add(1)](const std::string& key, load::callback done) {
    (kind == "entity"      ? cluster.call<counter>(key, one)
     : kind == "procedure" ? cluster.call<counter>(key, AddTwice{})
                           : cluster.call<Total>("actor", key, one))
        .timeout(90s)
        .then(std::move(done));
  };
  load{call, kind == "procedure" ? 2 : 1}.run(
      args.at(1), std::stoul(args.at(2)), std::stod(args.at(3)));
}

} // namespace

int main(int argc, char** argv) try {
  std::vector<std::string> args{argv + 1, argv + argc};
  auto options = troupe::client_options::from_environment();
  options.direct = std::getenv("CALLER_PROXIED") == nullptr;
  troupe::client cluster{options};
  if (args.at(0) == "checks") {
    check_entities(cluster);
    check_actors(cluster);
    check_watches(cluster);
    check_backpressure(options);
  } else if (args[0] == "probe") {
    auto result = cluster.call<counter>("probe", Get{}).timeout(5s).get();
    std::cout << to_string(result.code()) << ": " << result.why() << '\n';
  } else if (args[0] == "trace") {
    for (auto call : {cluster.call<counter>("t", add(1)),
                      cluster.call<counter>("t", AddTwice{}),
                      cluster.call<Total>("actor", "t", add(1))})
      expect(bool{std::move(call).trace(args.at(1), args.at(2)).get()});
  } else if (args[0]
             == "find") { // any state parses as a message without fields
    troupe::index_of<std::string> index{"by_owner", {"owner"}};
    auto page =
        cluster.find<Get>("article", index.where(args.at(1)).limit(2)).get();
    for (auto& [key, state] : page->entries)
      std::cout << key << '\n';
  } else if (args[0] == "subscribe") {
    subscribe(cluster, args.at(1), std::stoi(args.at(2)));
  } else if (args[0] == "watch") {
    follow(cluster, args.at(1));
  } else {
    put_load(cluster, args);
  }
} catch (const std::exception& error) {
  std::cout << error.what() << '\n';
  return 1;
}
