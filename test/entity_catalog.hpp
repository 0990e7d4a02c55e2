// An entity with an index, a map, a migration and transactions.
#pragma once

#include <filesystem>
#include <thread>

#include <test/protos/catalog.pb.h>
#include <troupe/entity.hpp>

namespace probe {

struct article : troupe::entity<article, Article> {
  static constexpr auto name = "article";
  static constexpr troupe::map_of<std::string, Look> tags{"tags"};
  static constexpr troupe::index_of<std::string, std::int64_t> by_owner{
      "by_owner", {"owner", "rank"}};
  using indexes = troupe::index_list<by_owner>;
  using api = troupe::messages<Article, Look, Add, Shift, Total, Basket>;
  using internal = troupe::messages<Migrate, Refill>;

  const Article& on(const Look&) const { return state(); }
  void on(Article next) {
    for (auto& tag : next.tags())
      edit(tags).put(tag, {});
    next.set_migrations(state().migrations());
    edit() = std::move(next);
  }
  troupe::reply<void> on(const Migrate&) {
    if (state().owner() == "poison")
      throw std::runtime_error{"cannot convert"};
    if (state().sold())
      return troupe::reject{"sold"};
    edit().set_migrations(state().migrations() + 1);
    return {};
  }
  troupe::reply<Article> on(const Add& m) {
    while (state().owner() == "stalls" && std::filesystem::exists("stall"))
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
    edit().set_rank(state().rank() + m.amount());
    if (state().rank() < 0)
      return troupe::reject{"too little"};
    return state();
  }

  static troupe::task<Article> on(troupe::context cx, Shift m) {
    Add take, give;
    take.set_amount(-m.amount());
    give.set_amount(m.amount());
    auto both = co_await troupe::atomically(cx.call<article>(cx.key(), take),
                                            cx.call<article>(m.to(), give));
    co_return std::get<0>(*both);
  }
  void on(const Refill&) { edit().set_rank(state().rank() + 1); }
  static troupe::task<Article> on(troupe::context cx, Basket m) {
    Add take, last;
    take.set_amount(-1);
    last.set_amount(m.amount());
    std::vector<troupe::pending_call<Article>> items;
    for (auto& key : m.keys()) {
      auto one = cx.call<article>(key, take);
      items.push_back(m.holds_all() ? std::move(one)
                                    : std::move(one).undo(Refill{}));
    }
    auto all = co_await troupe::atomically(cx.call<article>(cx.key(), last),
                                           std::move(items));
    co_return std::get<0>(*all);
  }
  static troupe::task<Add> on(troupe::read_context cx, Total m) {
    std::vector<troupe::pending_call<Article>> reads;
    for (unsigned i = 0; i < m.keys(); ++i)
      reads.push_back(cx.call<article>(std::to_string(i), Look{}));
    auto all = co_await troupe::atomically(std::move(reads));
    Add sum;
    for (auto& one : std::get<0>(*all))
      sum.set_amount(sum.amount() + one.rank());
    co_return sum;
  }
};

inline Article article_of(const std::string& owner, std::int64_t rank) {
  Article made;
  made.set_owner(owner);
  made.set_rank(rank);
  return made;
}

} // namespace probe
