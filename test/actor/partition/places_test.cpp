// Messages that a stream from outside brings take effect once.
#include <test/actor/fed.hpp>
#include <test/actor/partition/journal.hpp>
#include <test/catch.hpp>

#include <troupe/actors/partition/feed_offsets.hpp>
#include <troupe/actors/plane/endpoint/ledger.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

/// Message `number` of the stream "S", by way of a node's router.
void feed_one(world& w, std::size_t node, std::uint64_t number,
              caf::message what, std::uint64_t series = 1) {
  test::feed(*w.sys, w.router(node), {"S", series, number}, std::move(what),
             [&w](std::string x) { w.answers.push_back(std::move(x)); });
  w.run();
}
caf::message number(int x) {
  return caf::make_message(std::string{"a"}, x);
}
caf::message word(caf::atom_value x) {
  return caf::make_message(std::string{"a"}, x);
}

/// Saves nothing.
world::behavior_function plain(lines& log) {
  return [&log](partition* self) -> caf::behavior {
    return {[self, &log](const std::string&, int x) {
      auto* at = self->place();
      log.push_back(std::to_string(x) + " at "
                    + (at ? std::to_string(at->number) : "none"));
      if (x < 0)
        throw std::runtime_error{"less than nothing"};
    }};
  };
}

} // namespace

TEST_CASE("places: a message that was done is answered, and not begun again",
          "[actor][partition][places]") {
  lines log;
  world w;
  w.place(1, epoch{5}, plain(log));
  feed_one(w, 1, 3, number(30));
  feed_one(w, 1, 3, number(30));
  feed_one(w, 1, 2, number(20)); // was done before that one
  feed_one(w, 1, 7, number(70));
  w.tell(1, std::string{"a"}, 1);
  w.run();
  CHECK(log == lines{"30 at 3", "70 at 7", "1 at none"});
  CHECK(w.answers == lines{"nothing", "nothing", "nothing", "nothing"});
}

TEST_CASE("places: after an error the same message may come again",
          "[actor][partition][places]") {
  lines log;
  world w;
  w.place(1, epoch{5}, plain(log));
  feed_one(w, 1, 3, number(-1));
  feed_one(w, 1, 3, number(-1));
  feed_one(w, 1, 3, number(1));
  feed_one(w, 1, 3, number(1));
  CHECK(log == lines{"-1 at 3", "-1 at 3", "1 at 3"});
  CHECK(w.answers
        == lines{"handler_failed", "handler_failed", "nothing", "nothing"});
}

TEST_CASE("places: a message is not begun before the one that it names is done",
          "[actor][partition][places]") {
  lines log;
  world w;
  w.place(1, epoch{5}, plain(log));
  auto feed_after = [&](std::uint64_t before, std::uint64_t at, int what) {
    test::feed(*w.sys, w.router(1), {"S", 1, at, false, before}, number(what),
               [&w](std::string x) { w.answers.push_back(std::move(x)); });
    w.run();
  };
  feed_after(3, 5, 50);
  feed_after(0, 3, -1); // fails
  feed_after(3, 5, 50);
  feed_after(0, 3, 30);
  feed_after(3, 5, 50);
  feed_after(5, 6, 60);
  CHECK(log == lines{"-1 at 3", "30 at 3", "50 at 5", "60 at 6"});
  CHECK(w.answers
        == lines{"overloaded", "handler_failed", "overloaded", "nothing",
                 "nothing", "nothing"});
}

TEST_CASE("places: a message waits for the answer of the one before it, though "
          "that has recorded its events",
          "[actor][partition][places]") {
  feed_offsets all;
  ledger owed;
  auto id = [](std::uint64_t x) { return caf::make_message_id(x); };
  using verdict = feed_offsets::verdict;
  owed.begin(nullptr, id(1));
  CHECK(all.begin({"S", 1, 3}, nullptr, id(1), owed) == verdict::begin);
  all.done({"S", 1, 3});
  stream_place next{"S", 1, 5, false, 3};
  CHECK(all.begin(next, nullptr, id(2), owed) == verdict::early);
  owed.end(nullptr, id(1));
  all.answered(nullptr, id(1), false);
  CHECK(all.begin(next, nullptr, id(3), owed) == verdict::begin);
}

TEST_CASE("places: numbers that begin anew are not taken for old ones",
          "[actor][partition][places]") {
  lines log;
  world w;
  w.place(1, epoch{5}, plain(log));
  feed_one(w, 1, 900, number(1));
  feed_one(w, 1, 1, number(2), 2);
  feed_one(w, 1, 901, number(3)); // by a reader that does not know
  CHECK(log == lines{"1 at 900", "2 at 1"});
  CHECK(w.answers == lines{"nothing", "nothing", "conflict"});
}

TEST_CASE("places: times tell what is new, whatever the series [INV-FEED-6]",
          "[actor][partition][places]") {
  using verdict = feed_offsets::verdict;
  feed_offsets all;
  ledger owed;
  std::uint64_t requests = 0;
  auto begin = [&](std::uint64_t series, std::uint64_t number,
                   std::int64_t stored, bool queued = false) {
    return all.begin({"S", series, number, false, 0, stored, 0, queued},
                     nullptr, caf::make_message_id(++requests), owed);
  };
  all.done({"S", 2, 9, false, 0, 100});
  for (std::uint64_t series : {1, 2, 3})
    CHECK(begin(series, 8, 90) == verdict::done);
  SECTION("a number that has come back") {
    CHECK(begin(GENERATE(1u, 2u, 3u), 8, 110) == verdict::begin);
  }
  SECTION("also while its first bearer is open") {
    REQUIRE(begin(2, 10, 110) == verdict::begin);
    owed.begin(nullptr, caf::make_message_id(requests));
    CHECK(begin(2, 10, 110) == verdict::open);
    CHECK(begin(3, 10, 120) == verdict::begin);
  }
  SECTION("a late one of a stream that is no more") {
    CHECK(begin(1, 900, 50) == verdict::stale);
  }
  SECTION("a work queue from a backup has what never ran") {
    CHECK(begin(3, 8, 90, true) == verdict::begin);
  }
}

TEST_CASE("places: who repeats a message that is open waits for its answer",
          "[actor][partition][places]") {
  journal j;
  world w(2);
  w.place(1, epoch{5}, j.actor());
  feed_one(w, 2, 4, word(caf::atom("later")));
  feed_one(w, 1, 4, word(caf::atom("later")));
  CHECK(w.answers == lines{"overloaded"});
  CHECK(j.log == lines{"start 5", "later"});
  answer_later(w, epoch{5}, 1);
  w.run();
  feed_one(w, 1, 4, word(caf::atom("later")));
  CHECK(w.answers == lines{"overloaded", "done", "nothing"});
  CHECK(j.log.size() == 2);
}

TEST_CASE("places: they go to the next owner, with and without a state",
          "[actor][partition][places]") {
  journal j;
  lines log;
  bool saves = GENERATE(true, false);
  auto actor = saves ? j.actor() : plain(log);
  world w(2);
  w.place(1, epoch{5}, actor);
  feed_one(w, 2, 3, number(3));
  w.pause(1, epoch{5});
  feed_one(w, 1, 4, number(4)); // waits, with its place
  w.place(2, epoch{9}, actor, 0, state_of(w.on(1).saved));
  w.run();
  feed_one(w, 1, 3, number(3));
  feed_one(w, 1, 4, number(4));
  feed_one(w, 2, 5, number(5));
  if (saves)
    CHECK(j.log
          == lines{"start 5", "a 3", "stop", "save", "load saved", "start 9",
                   "a 4", "a 5"});
  else
    CHECK(log == lines{"3 at 3", "4 at 4", "5 at 5"});
}

TEST_CASE("places: what earlier releases saved is read as it is",
          "[actor][partition][places]") {
  for (std::string saved : {"", "x", "saved", "\x9d\x1f\xb6\x42"}) {
    CHECK(append_offsets(saved, {}) == saved);
    auto back = split_offsets(saved);
    CHECK(back.saved == saved);
    CHECK(back.offsets.empty());
  }
}

TEST_CASE("places: any state comes back as it was saved",
          "[actor][partition][places]") {
  std::vector<stream_place> two{{"S", 1, 7}, {std::string{"\0x", 2}, 2, 9}};
  auto with = append_offsets("saved", two);
  for (auto state : {std::string{}, std::string{"saved"}, with, with + "x",
                     with.substr(with.size() - 16)})
    for (auto& offsets : {std::vector<stream_place>{}, two}) {
      auto joined = append_offsets(state, offsets);
      auto back = split_offsets(joined);
      CHECK(back.saved == state);
      CHECK(back.offsets == offsets);
    }
  CHECK_FALSE(split_offsets(append_offsets(std::nullopt, two)).saved);
}
