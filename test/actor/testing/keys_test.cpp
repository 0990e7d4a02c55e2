// Keys for which there is work without messages.
#include "world.hpp"

#include <test/expose.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

using namespace troupe;
using namespace troupe::test;

TROUPE_FIELD(inside, cluster, impl_)

namespace {

/// Which partitions' actors work on a key now.
using workers = std::map<std::string, std::multiset<partition_id>>;

class poller final : public partition {
public:
  poller(caf::actor_config& cfg, partition_context context,
         std::shared_ptr<workers> all)
      : partition(cfg, context), all_(std::move(all)) {}
  ~poller() override {
    for (auto& key : mine_)
      end(key);
  }

  caf::behavior make_behavior() override {
    on_keys([this](const key_changes& what) {
      if (what.added.count("broken") != 0 && !failed_) {
        failed_ = true;
        throw std::runtime_error{"not yet"};
      }
      for (auto& [key, weight] : what.added)
        if (mine_.insert(key).second)
          (*all_)[key].insert(number());
      for (auto& key : what.removed) {
        mine_.erase(key);
        end(key);
      }
    });
    return {[](const std::string&, int) {}};
  }

private:
  void end(const std::string& key) {
    auto& who = (*all_)[key];
    who.erase(who.find(number()));
    if (who.empty())
      all_->erase(key);
  }

  std::shared_ptr<workers> all_;
  std::set<std::string> mine_;
  bool failed_ = false;
};

key_weights numbered(int from, int to) {
  key_weights out;
  for (; from < to; ++from)
    out["k" + std::to_string(from)] = 1;
  return out;
}

/// Nodes whose programs name the keys of one region.
struct polled {
  std::shared_ptr<workers> at_work = std::make_shared<workers>();
  cluster c;
  troupe::testing::region polls;

  polled(std::size_t nodes, std::uint32_t partitions)
      : c{nodes},
        polls{c.spawn_region<poller>("poll", {.partitions = partitions},
                                     at_work)} {
    c.settle();
  }
  void name(const key_weights& all) {
    for (std::size_t node = 0; node < c.size(); ++node)
      if (c.running(node))
        polls.set_keys(node, all);
  }
  int owned_by(std::optional<std::size_t> node) const {
    int out = 0;
    for (partition_id p = 0; p < polls.partitions(); ++p)
      out += polls.owner(p) == node;
    return out;
  }
};

} // namespace

TEST_CASE("keys: each is worked on by one partition, wherever that runs",
          "[actor][testing]") {
  polled x{3, 8};
  auto& c = x.c;
  auto& polls = x.polls;
  CHECK(x.at_work->empty());
  auto are = [&x](const key_weights& all) {
    if (x.at_work->size() != all.size())
      return false;
    for (auto& [key, who] : *x.at_work)
      if (all.count(key) == 0 || who.size() != 1)
        return false;
    return true;
  };
  x.name(numbered(0, 40));
  c.run_for(100ms);
  CHECK(are(numbered(0, 40)));
  x.name(numbered(10, 50));
  c.run_for(100ms);
  CHECK(are(numbered(10, 50)));
  polls.move(0u, (*polls.owner(0u) + 1) % 3);
  c.settle();
  CHECK(are(numbered(10, 50)));
  c.crash(1);
  c.settle();
  CHECK(are(numbered(10, 50)));
  auto more = numbered(10, 50);
  more["broken"] = 1;
  x.name(more);
  c.run_for(100ms);
  CHECK_FALSE(are(more));
  c.run_for(2s);
  CHECK(are(more));
  x.name({});
  c.run_for(100ms);
  CHECK(are({}));
}

TEST_CASE("keys: each has a partition again when there are more or fewer",
          "[actor][testing]") {
  polled x{2, 16};
  auto& [at_work, c, polls] = x;
  x.name(numbered(0, 50));
  for (std::uint32_t partitions : {4, 24}) {
    proto::CommandRequest what;
    auto& change = *what.mutable_map()->mutable_configure_region();
    change.set_region("poll");
    change.set_partitions(partitions);
    change.set_force(true);
    CHECK(field<inside>(c)->command(what, "another number of partitions").code()
          == 0);
    c.settle();
    c.run_for(100ms);
    CHECK(at_work->size() == 50);
    for (auto& [key, who] : *at_work)
      CHECK(who == std::multiset<partition_id>{polls.partition_of(key)});
  }
}

TEST_CASE("a region with a feed keeps its number of partitions",
          "[actor][testing]") {
  polled x{1, 4};
  x.c.spawn_region<poller>("poll.feed.ORDERS", {.partitions = 1}, x.at_work);
  x.c.settle();
  proto::CommandRequest what;
  auto& change = *what.mutable_map()->mutable_configure_region();
  change.set_region("poll");
  change.set_partitions(2);
  change.set_force(true);
  CHECK_THROWS_WITH(field<inside>(x.c)->command(what, "fewer partitions"),
                    troupe::test::has_text("has a feed"));
}

TEST_CASE("keys: none rests on a node whose program has named none yet",
          "[actor][testing]") {
  polled x{3, 16};
  auto& [at_work, c, polls] = x;
  x.name(numbered(0, 50));
  c.settle();
  CHECK(x.owned_by(2) > 0);
  c.crash(2);
  c.run_for(5s);
  c.start(2);
  c.settle();
  c.run_for(20s);
  CHECK(at_work->size() == 50);
  CHECK(x.owned_by(2) == 0);
  polls.set_keys(2, numbered(0, 50));
  c.settle();
  CHECK(at_work->size() == 50);
  CHECK(x.owned_by(2) > 0);
}

TEST_CASE(
    "keys: nor if that node keeps a durable partition whose owner is lost",
    "[actor][testing]") {
  auto at_work = std::make_shared<workers>();
  cluster c{5};
  auto polls = c.spawn_region<poller>(
      "poll", {.partitions = 64, .durability = durability::replicated},
      at_work);
  for (std::size_t node = 0; node < c.size(); ++node)
    polls.set_keys(node, numbered(0, 500));
  c.settle();
  c.crash(0);
  c.run_for(5s);
  c.start(0); // with its copies, and without keys
  c.run_for(20s);
  REQUIRE(at_work->size() == 500);
  c.crash(GENERATE(1u, 2u, 3u));
  c.run_for(30s);
  CHECK(at_work->size() == 500);
}

TEST_CASE("keys: a few of them are spread as evenly as many",
          "[actor][testing]") {
  polled x{3, 64};
  auto& [at_work, c, polls] = x;
  key_weights all;
  std::set<partition_id> used; // two keys of one partition stay together
  for (int i = 0; all.size() < 12; ++i)
    if (auto key = "k" + std::to_string(i);
        used.insert(polls.partition_of(key)).second)
      all[key] = 1;
  x.name(all);
  c.settle();
  std::map<std::size_t, int> keys;
  for (auto& [key, weight] : all)
    ++keys[*polls.owner(key)];
  for (auto& [node, count] : keys)
    CHECK(count == 4);
}

TEST_CASE("keys: regions are balanced by what their partitions have to do",
          "[actor][testing]") {
  polled x{2, 8};
  auto& [at_work, c, polls] = x;
  auto all = numbered(0, 100);
  all["heavy"] = 1000;
  x.name(all);
  c.settle();
  auto owner = polls.owner("heavy");
  auto beside = [&] { return x.owned_by(owner) - 1; };
  CHECK(beside() == 0);
  x.name({});
  c.settle();
  CHECK(beside() == 3); // there is as little to do in each
}

TEST_CASE(
    "keys: a hook that is set late is called, and once a second if it throws",
    "[actor][testing][keys]") {
  cluster c{1};
  int calls = 0;
  auto r = c.spawn_region("r",
                          [&](partition* self) -> caf::behavior {
                            return {[&, self](const std::string&, int) {
                              self->on_keys([&](const key_changes&) {
                                ++calls;
                                throw std::runtime_error{"not now"};
                              });
                            }};
                          },
                          {.partitions = 1});
  r.ask(0, "k", 1);
  c.run_for(10ms);
  CHECK(calls == 0); // there is no list yet
  r.set_keys(0, {});
  c.run_for(10ms);
  CHECK(calls == 1);
  for (int i = 1; i < 20; ++i) {
    r.set_keys(0, numbered(0, i));
    c.run_for(10ms);
  }
  calls = 0;
  c.run_for(3s);
  CHECK(calls == 3);
}
