// Durable calls, indexes, mirrors and transactions, in alternating slices.
// Three nodes run in this process, with three replicas.
//
//   bench_catalog calls|updates|pages|transfers|checkouts [--rounds 3]
//                 [--seconds 2] [--outstanding 1024] [--entities 100000]
//                 [--only TEXT] [--warm-up 1]
#include <cstdio>
#include <latch>

#include <test/protos/catalog.pb.h>

#include "compare/entity_load.hpp"
#include "three_nodes.hpp"

namespace {

using namespace compare;
using namespace probe;
using namespace std::chrono_literals;

enum variety { plain, spread, mirrored, indexed, large, wide };
constexpr troupe::index_of<std::int64_t> by_rank{"by_rank", {"rank"}};

Add addition(std::int64_t amount) {
  Add add;
  add.set_amount(amount);
  return add;
}

template <variety V>
struct item : troupe::entity<item<V>, Article> {
  static constexpr auto name =
      std::array{"plain", "spread", "mirrored", "indexed", "large", "wide"}[V];
  using indexes = std::conditional_t<V >= indexed, troupe::index_list<by_rank>,
                                     troupe::index_list<>>;
  using api = troupe::messages<Add, Article, Shift>;

  void on(const Add& m) {
    this->edit().set_rank(this->state().rank() + m.amount());
    this->edit().mutable_box()->mutable_label()->resize(100, 'x');
  }
  // A transfer by `send`.
  void on(const Article& to) {
    on(addition(-1));
    this->template send<item>(to.owner(), addition(1));
  }
  static troupe::task<void> on(troupe::context cx, Shift m) {
    auto both =
        co_await troupe::atomically(cx.call<item>(cx.key(), addition(-1)),
                                    cx.call<item>(m.to(), addition(1)));
    both.value();
  }
};

struct stock : troupe::entity<stock, Article> {
  static constexpr auto name = "stock";
  using api = troupe::messages<Add>;
  using internal = troupe::messages<Refill>;

  troupe::reply<void> on(const Add& m) {
    if (state().rank() + m.amount() < 0)
      return troupe::reject{"out of stock"};
    edit().set_rank(state().rank() + m.amount());
    return {};
  }
  void on(const Refill&) { edit().set_rank(state().rank() + 1); }
};

struct order : troupe::entity<order, Article> {
  static constexpr auto name = "order";
  using api = troupe::messages<Basket>;
  using internal = troupe::messages<Look>;

  troupe::reply<void> on(const Look&) {
    if (state().has_box())
      return troupe::reject{"the order exists"};
    edit().mutable_box()->mutable_label()->resize(100, 'x');
    return {};
  }
  static troupe::task<void> on(troupe::context cx, Basket m) {
    std::vector<troupe::pending_call<void>> items;
    for (auto& key : m.keys()) {
      auto one = cx.call<stock>(key, addition(-1));
      items.push_back(m.holds_all() ? std::move(one)
                                    : std::move(one).undo(Refill{}));
    }
    auto all = co_await troupe::atomically(cx.call<order>(cx.key(), Look{}),
                                           std::move(items));
    all.value();
  }
};

class comparison {
public:
  comparison(troupe::node& node, const arguments& args)
      : node_(node), args_(args) {}

  template <variety V>
  void add_updates(const char* name,
                   std::initializer_list<std::size_t> concurrencies) {
    fill<V>(entity_keys);
    for (auto outstanding : concurrencies)
      add(name, outstanding, [this](const std::string& key, auto& random) {
        return node_.call<item<V>>(key, addition(1 + random() % 1000));
      });
  }

  template <variety V>
  void add_pages(std::size_t entities, const char* layout = "") {
    fill<V>(entities);
    add("Page among " + grouped(static_cast<double>(entities)) + layout, 1,
        [this](const std::string&, auto& random) {
          return node_.find<item<V>>(
              by_rank.all().at_least(random()).limit(50));
        });
  }

  void add_transfers(std::size_t outstanding) {
    add_updates<plain>("Ordinary call", {1});
    add("Transfer by `send`", outstanding,
        [this](const std::string& key, auto& random) {
          Article to;
          to.set_owner(std::to_string(random() % entity_keys));
          return node_.call<item<plain>>(key, to);
        });
    auto atomic = [this](const char* hot, const std::string& key,
                         std::minstd_rand& random) {
      Shift shift;
      shift.set_to(hot ? hot : std::to_string(random() % entity_keys));
      return node_.call<item<plain>>(key, shift);
    };
    add("Atomic transfer", outstanding, std::bind_front(atomic, nullptr));
    add("Atomic transfer", 1, std::bind_front(atomic, nullptr));
    add("To one account that sorts first", 64, std::bind_front(atomic, "!"));
    add("To one account that sorts last", 64, std::bind_front(atomic, "~"));
  }

  void add_checkouts(std::size_t outstanding) {
    Basket basket;
    for (const auto* key : {"tea", "cup", "pot"}) {
      node_.call<stock>(key, addition(INT64_MAX)).get().value();
      basket.add_keys(key);
    }
    auto checkout = [this](const Basket& items, const std::string&, auto&) {
      return node_.call<order>(std::to_string(++last_order_), items);
    };
    for (std::size_t count : {std::size_t{1}, std::size_t{64}, outstanding})
      add("Checkout with an undo", count, std::bind_front(checkout, basket));
    basket.set_holds_all(true);
    add("Checkout with holds", 64, std::bind_front(checkout, basket));
  }

  void run() {
    await_rest();
    for (auto round = args_.count("rounds", 3); round > 0; --round)
      for (auto& one : workloads_) {
        load all{load::seconds{args_.number("warm-up", 1)},
                 load::seconds{args_.number("seconds", 2)}};
        load::result result;
        one.run(all, result);
        if (result.failed > 0 || result.messages == 0)
          fail(one.name + ": calls have failed");
        auto count = static_cast<double>(result.messages);
        one.rates.push_back(count / result.wall.count());
        one.cpu.push_back(result.cpu / 1us / count);
        one.p50.push_back(result.times.quantile(0.5));
      }
    std::puts("| workload | outstanding | per second | CPU us | p50 us |\n"
              "|---|---:|---:|---:|---:|");
    for (auto& one : workloads_)
      std::printf("| %s | %s | %s | %s |\n", one.name.c_str(),
                  grouped(median(one.rates)).c_str(),
                  grouped(median(one.cpu)).c_str(),
                  grouped(median(one.p50)).c_str());
  }

private:
  struct workload {
    std::string name;
    std::function<void(load&, load::result&)> run;
    std::vector<double> rates{}, cpu{}, p50{};
  };

  void add(std::string name, std::size_t outstanding, auto make) {
    name += " | " + grouped(static_cast<double>(outstanding));
    if ((name + " |").find(args_.text("only")) == name.npos)
      return;
    workloads_.push_back({name, [=](load& all, load::result& to) {
                            call_load calls{all, make, outstanding};
                            all.measure(to, [] {});
                          }});
  }

  template <variety V>
  void fill(std::size_t entities) {
    std::minstd_rand random;
    for (std::size_t next = 0; next < entities;) {
      auto count = std::min<std::size_t>(10'000, entities - next);
      auto done = std::make_shared<std::latch>(count);
      for (; count > 0; --count)
        node_
            .call<item<V>>(std::to_string(next++),
                           addition(static_cast<std::int64_t>(random())))
            .then([done](const auto& reply) {
              if (!reply)
                fail(reply.why());
              done->count_down();
            });
      done->wait();
    }
  }

  troupe::node& node_;
  const arguments& args_;
  std::vector<workload> workloads_;
  std::uint64_t last_order_ = 0;
};

void set_up(const std::string& role, troupe::node& node) {
  if (role == "checkouts") {
    node.host<stock>({16});
    node.host<order>({16});
    return;
  }
  node.host<item<plain>>({role == "calls" ? 64u : 16u});
  if (role == "calls")
    node.host<item<spread>>({1000});
  if (role == "calls" || role == "transfers")
    return;
  node.host<item<mirrored>>({16});
  node.host<item<indexed>>({16});
  if (role == "pages") {
    node.host<item<large>>({16});
    node.host<item<wide>>({256});
  }
  node.mirror<item<mirrored>>(
      "down", [](auto&) { throw std::runtime_error{"it is down"}; });
}

void measure(const arguments& args, troupe::node& node) {
  comparison all{node, args};
  auto outstanding = args.count("outstanding", 1024);
  auto entities = args.count("entities", 100'000);
  if (args.role() == "calls") {
    all.add_updates<plain>("64 partitions", {1, 4, 16, 64, outstanding});
    all.add_updates<spread>("1,000 partitions", {64, outstanding});
  } else if (args.role() == "updates") {
    all.add_updates<plain>("Update", {outstanding});
    all.add_updates<indexed>("Update of an indexed field", {outstanding});
    all.add_updates<mirrored>("Update while a mirror is down", {outstanding});
  } else if (args.role() == "pages") {
    all.add_pages<indexed>(entities);
    all.add_pages<large>(10 * entities);
    all.add_pages<wide>(entities, " in 256 partitions");
  } else if (args.role() == "checkouts") {
    all.add_checkouts(outstanding);
  } else {
    all.add_transfers(outstanding);
  }
  all.run();
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  with_three_nodes(std::bind_front(set_up, args.role()),
                   std::bind_front(measure, args));
}
