#include <random>

#include "fixture.hpp"

namespace probe {

struct stadium : troupe::entity<stadium, Count> {
  static constexpr auto name = "stadium";
  static constexpr troupe::map_of<int, Book> seats{"seats"};
  using api = troupe::messages<Book, Read>;

  troupe::reply<Seats> on(const Book& request) {
    if (request.clear())
      edit(seats).clear();
    for (Book value; auto seat : request.put()) {
      value.set_from(seat);
      edit(seats).put(seat, value);
    }
    for (auto seat : request.erase())
      edit(seats).erase(seat);
    if (request.reject())
      return troupe::reject{"sold out"};
    Seats found;
    found.set_size(state(seats).size());
    for (auto& [seat, value] :
         request.descends()
             ? state(seats).before(request.from(), request.count())
             : state(seats).range(request.from(), request.count()))
      found.add_seats(state(seats).get(seat).value().from());
    return found;
  }
  void on(const Read&) const {
    state(troupe::map_of<std::string, Book>{"seats"}).contains("1");
  }
};

TEST_CASE("maps: they equal a std::set through rejections, moves and erasure",
          "[actor][entity]") {
  auto durability =
      GENERATE(troupe::durability::none, troupe::durability::replicated);
  troupe::testing::cluster c{3, without_cache()};
  c.host<stadium>({1, durability});
  std::minstd_rand random{1};
  auto any_seat = [&] { return static_cast<int>(random() % 40) - 20; };
  std::map<std::string, std::set<int>> expected;
  for (int step = 1; step <= 400; ++step) {
    std::string key(random() % 3, 'k');
    Book request;
    request.set_clear(random() % 20 == 0);
    request.set_reject(random() % 5 == 0);
    request.set_from(any_seat());
    request.set_count(random() % 12);
    request.set_descends(random() % 2 == 0);
    auto next = request.clear() ? std::set<int>{} : expected[key];
    for (int i = 0; i < 3; ++i)
      request.add_put(*next.insert(any_seat()).first);
    request.add_erase(any_seat());
    next.erase(request.erase(0));
    auto reply = c.call<stadium>(key, request).get();
    REQUIRE(reply.code() == (request.reject() ? errc::rejected : errc::none));
    if (reply) {
      std::vector<int> range{next.lower_bound(request.from()), next.end()};
      if (request.descends())
        range.assign(std::reverse_iterator{next.lower_bound(request.from())},
                     next.rend());
      range.resize(std::min<std::size_t>(range.size(), request.count()));
      REQUIRE(std::ranges::equal(reply.value().seats(), range));
      REQUIRE(reply.value().size() == next.size());
      expected[key] = next;
    }
    c.run_for(20ms);
    if (step % 70 == 0) {
      c.restart(step % 3);
      REQUIRE(c.erase<stadium>(key).get());
      expected.erase(key);
    }
  }
  CHECK(c.scan<stadium>().get().value().entries.size() == 3);
  CHECK_THAT(c.call<stadium>("k", Read{}).get().why(),
             has_text("another key or value type"));
}

struct folder : troupe::entity<folder, Count> {
  static constexpr auto name = "folder";
  static constexpr troupe::map_of<std::string, Read> files{"files"};
  using api = troupe::messages<Read>;

  Note on(const Read&) {
    for (auto* path : {"a", "b/", "b/1", "b/2", "b0"})
      edit(files).put(path, {});
    auto inside = state(files).with_prefix("b/");
    Note found;
    for (auto& page : {inside.first(9), inside.last(2), inside.before("z", 1),
                       inside.before("b/1", 9), inside.range("c", 9),
                       inside.before("", 9)}) {
      for (auto& [path, value] : page)
        found.mutable_from()->append(path + ' ');
      found.mutable_from()->append("|");
    }
    return found;
  }
};

TEST_CASE("maps: a prefix limits both directions", "[actor][entity]") {
  troupe::testing::cluster c{1};
  c.host<folder>({1});
  CHECK(c.call<folder>("k", Read{}).get()->from()
        == "b/ b/1 b/2 |b/2 b/1 |b/2 |b/ |||");
}

TEST_CASE("maps: one of 50,000 entries is logged and loaded alone",
          "[actor][entity]") {
  troupe::testing::cluster c{1};
  c.host<stadium>({1});
  Book request;
  for (int seat = 0; seat < 50'000; ++seat)
    request.add_put(seat);
  REQUIRE(c.call<stadium>("k", request).get());
  c.run_for(12s);
  auto& disk = machine_of(c, 0).disk;
  auto before = disk.events().bytes_written();
  request.mutable_put()->Truncate(1);
  CHECK(c.call<stadium>("k", request).get().value().size() == 50'000);
  CHECK(disk.events().bytes_written() - before < 300);
  CHECK(disk.resolve(disk.partitions().at(0)).state->bytes->size() < 500);
}

} // namespace probe
