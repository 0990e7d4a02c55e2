// The order book of samples/exchange as an entity's object, beside the same
// book on ordered maps and in a durable partition actor. Three nodes run in
// this process, with three replicas.
//
//   bench_objects rate|others|log [--orders 100000] [--rounds 3] [--seconds 10]
//   bench_objects memory [--orders 100000] [--books 30]
#include <cstdio>
#include <fstream>
#include <latch>

#include <samples/exchange/order_book.hpp>
#include <test/entity_store.hpp>
#include <troupe/cluster/entity/host/host.hpp>

#include "compare/entity_load.hpp"
#include "three_nodes.hpp"

namespace {

using namespace compare;
using namespace exchange;
using namespace std::chrono_literals;

constexpr std::uint32_t highest_price = 2000;

/// The first `resting` orders sell. Then each purchase takes the best offer,
/// and a new one follows, so the book keeps its size.
struct order_source {
  Order next() {
    Order order;
    order.set_buys(++count > resting && count % 2 == 0);
    order.set_id(std::to_string(count));
    order.set_trader("trader-" + std::to_string(random() % 100));
    order.set_price(highest_price - (order.buys() ? 0 : random() % 1000));
    order.set_quantity(1);
    return order;
  }

  std::size_t resting;
  std::size_t count = 0;
  std::minstd_rand random{};
};

Receipt receipt_of(std::size_t filled) {
  Receipt receipt;
  receipt.set_filled(filled);
  return receipt;
}

struct object_book : troupe::entity<object_book, order_book> {
  static constexpr auto name = "object";
  using api = troupe::messages<Order, SavedBook, Cancel>;

  Receipt on(const Order& m) { return receipt_of(persist(m).size()); }
  void on(const SavedBook& m) {
    for (auto& order : m.resting())
      persist(order);
  }
  /// Makes the next call load the book.
  troupe::reply<void> on(const Cancel&) {
    persist(Expire{});
    return troupe::reject{"no"};
  }
};

struct map_book : troupe::entity<map_book, SavedBook> {
  static constexpr auto name = "maps";
  static constexpr troupe::map_of<std::uint64_t, Order> asks{"asks"};
  static constexpr troupe::map_of<std::string, SavedBook> ranks{"ranks"};
  using api = troupe::messages<Order>;

  Receipt on(const Order& m) {
    edit().set_sequence(state().sequence() + 1);
    if (m.buys()) {
      auto best = state(asks).first(1).at(0);
      edit(asks).erase(best.first);
      edit(ranks).erase(best.second.id());
      return receipt_of(1);
    }
    SavedBook rank;
    rank.set_sequence(std::uint64_t{m.price()} << 40 | state().sequence());
    edit(asks).put(rank.sequence(), m);
    edit(ranks).put(m.id(), rank);
    return {};
  }
};

struct actor_book {
  static constexpr auto name = "actor";
  using api = troupe::messages<Receipt(Order)>;
};

struct book_actor : troupe::durable_partition<actor_book, order_book> {
  using durable_partition::durable_partition;

  Receipt on(const std::string& key, const Order& m) {
    return receipt_of(persist(key, m).size());
  }
};

void fill(auto send, order_source& orders) {
  while (orders.count < orders.resting) {
    auto count = std::min<std::size_t>(500, orders.resting - orders.count);
    auto done = std::make_shared<std::latch>(count);
    for (; count > 0; --count)
      send(orders.next()).then([done](const auto& reply) {
        if (!reply)
          fail(reply.why());
        done->count_down();
      });
    done->wait();
  }
}

load::result& measure(const arguments& args, auto make, std::size_t outstanding,
                      load::result& to) {
  load all{0.5s, load::seconds{args.number("seconds", 10)}};
  {
    call_load calls{all, make, outstanding};
    all.measure(to, [] {});
  }
  if (to.failed > 0)
    fail("calls have failed");
  return to;
}

void compare_rates(const arguments& args, troupe::node& node) {
  struct row {
    const char* name;
    std::function<double()> run;
    std::vector<double> rates{};
  };
  auto row_of = [&](const char* name, auto send) {
    auto orders = std::make_shared<order_source>(args.count("orders", 100'000));
    fill(send, *orders);
    return row{name, [=, &args] {
                 load::result result;
                 measure(
                     args, [&](auto&&, auto&) { return send(orders->next()); },
                     256, result);
                 return static_cast<double>(result.messages)
                        / result.wall.count();
               }};
  };
  std::array rows{
      row_of("Entity with an object",
             [&](const Order& m) { return node.call<object_book>("hot", m); }),
      row_of("Entity with ordered maps",
             [&](const Order& m) { return node.call<map_book>("hot", m); }),
      row_of("Durable partition actor",
             [&](const Order& m) { return node.ask<actor_book>("hot", m); })};
  for (auto round = args.count("rounds", 3); round > 0; --round)
    for (auto& one : rows) {
      await_rest();
      one.rates.push_back(one.run());
    }
  std::puts("| book | orders per second | relative rate |\n|---|---:|---:|");
  for (auto& one : rows)
    std::printf("| %s | %s | %.2f |\n", one.name,
                grouped(median(one.rates)).c_str(),
                median(one.rates) / median(rows[0].rates));
}

// Small books of the same partition get one order at a time.
void compare_others(const arguments& args, troupe::node& node) {
  order_source hot{args.count("orders", 100'000)}, small{0};
  fill([&](const Order& m) { return node.call<object_book>("hot", m); }, hot);
  const std::pair<const char*, std::function<void()>> cases[]{
      {"Is idle", [] { std::this_thread::sleep_for(10ms); }},
      {"Loads all the time",
       [&] { node.call<object_book>("hot", Cancel{}).get().ignore(); }},
      {"Saves all the time", [&, count = 0]() mutable {
         for (auto name = std::to_string(count++ % 250);
              !node.migrate<object_book>(name, troupe::RenewSnapshot{})
                   .get()
                   ->is_complete;)
           std::this_thread::sleep_for(10ms);
       }}};
  std::vector<double> p99[std::size(cases)];
  for (auto round = args.count("rounds", 3); round > 0; --round)
    for (std::size_t i = 0; i < std::size(cases); ++i) {
      await_rest();
      std::jthread work{[&](const std::stop_token& token) {
        while (!token.stop_requested())
          cases[i].second();
      }};
      load::result result;
      auto send = [&](auto&&, auto&) {
        return node.call<object_book>("small", small.next());
      };
      p99[i].push_back(measure(args, send, 1, result).times.quantile(0.99));
    }
  std::puts("| large book | p99 of others, us | relative |\n|---|---:|---:|");
  for (std::size_t i = 0; i < std::size(cases); ++i)
    std::printf("| %s | %s | %.2f |\n", cases[i].first,
                grouped(median(p99[i])).c_str(),
                median(p99[i]) / median(p99[0]));
}

double status_mib(std::string_view field) {
  std::ifstream status{"/proc/self/status"};
  for (std::string line; std::getline(status, line);)
    if (line.starts_with(field))
      return std::stod(line.substr(field.size() + 1)) / 1024;
  return 0;
}

void measure_memory(const arguments& args, troupe::node& node) {
  auto books = args.count("books", 30), size = args.count("orders", 100'000);
  node.call<object_book>("first", SavedBook{}).get().value();
  auto base = status_mib("VmRSS");
  for (std::size_t book = 0; book < books; ++book)
    for (order_source orders{size}; orders.count < size;) {
      SavedBook some;
      while (some.resting_size() < 5000 && orders.count < size)
        *some.add_resting() = orders.next();
      node.call<object_book>(std::to_string(book), some).get().value();
    }
  order_source orders{0, size};
  load::result result;
  auto send = [&](auto&&, auto& random) {
    return node.call<object_book>(std::to_string(random() % books),
                                  orders.next());
  };
  measure(args, send, 16, result);
  auto each = (status_mib("VmHWM") - base) / 3;
  std::printf(
      "| books | peak MiB per node | of entity_memory |\n|---:|---:|---:|\n"
      "| %zu | %.0f | %.2f |\n",
      books, each,
      each
          / static_cast<double>(troupe::node_options{}.settings.entity_memory
                                >> 20));
}

/// One partition without a node, whose log entries are counted.
struct logged_partition : troupe::entities::host_environment,
                          troupe::entities::object_environment {
  logged_partition() {
    for_objects = this;
    host.emplace(troupe::entities::typed_api<object_book>::type(),
                 troupe::entities::host_config{0, stored.source.get()}, *this);
    host->start(troupe::epoch{1}, {{1, 1}, 1});
  }
  logged_partition(const logged_partition&) = delete;
  logged_partition& operator=(const logged_partition&) = delete;

  void step(order_source& orders, std::size_t count) {
    host->begin_step({});
    for (auto& done : std::exchange(finished, {}))
      done();
    for (; count > 0 && !host->must_wait("k"); --count)
      host->run_single("k", "exchange.Order",
                       orders.next().SerializeAsString());
    host->run_due();
    host->end_step();
    bytes += host->data().take_writes().size();
  }

  void run_aside(std::size_t, std::function<void()> work,
                 std::function<void()> done) override {
    work();
    if (done)
      finished.push_back(std::move(done));
  }
  std::unique_ptr<troupe::entities::record_source> open_records() override {
    return stored.records.open(stored.key);
  }
  bool is_blocked() override { return false; }
  std::chrono::nanoseconds read_clock() override { return {}; }
  std::optional<troupe::partition_id> locate(troupe::entities::target_kind,
                                             std::string_view,
                                             std::string_view) override {
    return 0;
  }
  troupe::entities::partition_format newest_format() override {
    return troupe::entities::partition_format::newest;
  }
  bool is_out_of_time() override { return false; }
  void handler_failed(std::string_view, std::string_view,
                      std::string_view error) override {
    fail(std::string{error});
  }

  troupe::test::stored_partition stored;
  std::optional<troupe::entities::host> host;
  std::vector<std::function<void()>> finished;
  std::size_t bytes = 0;
};

void compare_logs(const arguments& args) {
  auto large = args.count("orders", 100'000);
  auto bytes_per_order = [&](std::size_t resting, std::size_t per_commit) {
    logged_partition one;
    order_source orders{resting};
    while (orders.count < resting)
      one.step(orders, 100);
    auto first = orders.count;
    for (one.bytes = 0; orders.count < first + 10 * large;)
      one.step(orders, per_commit);
    return static_cast<double>(one.bytes)
           / static_cast<double>(orders.count - first);
  };
  std::puts("| orders per commit | small book, bytes | large book, bytes | "
            "relative |\n|---:|---:|---:|---:|");
  for (std::size_t per_commit : {1, 128}) {
    auto small = bytes_per_order(100, per_commit);
    auto big = bytes_per_order(large, per_commit);
    std::printf("| %zu | %.0f | %.0f | %.2f |\n", per_commit, small, big,
                big / small);
  }
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  if (args.role() == "log") {
    compare_logs(args);
    return 0;
  }
  with_three_nodes(
      [&](troupe::node& node) {
        node.host<object_book>({args.role() == "memory" ? 16U : 1U});
        if (args.role() != "rate")
          return;
        node.host<map_book>({1});
        node.spawn_region<book_actor>({.partitions = 1});
      },
      std::bind_front(args.role() == "rate"     ? compare_rates
                      : args.role() == "others" ? compare_others
                                                : measure_memory,
                      args));
}
