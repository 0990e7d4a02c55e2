// A node that was about to found a cluster when another one came about.
#include <test/catch.hpp>
#include <test/free_port.hpp>

#include <troupe/cluster/bootstrap/founding_set.hpp>
#include <troupe/runtime/log/first_snapshot.hpp>
#include <troupe/runtime/log/identity_file.hpp>
#include <troupe/runtime/node/membership/own_identity.hpp>
#include <troupe/troupe.hpp>

#include "directory.hpp"

using namespace troupe;
using troupe::test::directory;

namespace {

/// Two nodes of three founders, before their first start.
struct founders {
  founders() {
    auto port = ':' + test::free_port("127.0.34.1");
    for (int i = 1; i <= 3; ++i) {
      auto& one = options.emplace_back();
      one.name = 'n' + std::to_string(i);
      one.listen = "127.0.34." + std::to_string(i) + port;
      one.data = data / one.name;
      addresses.push_back(one.listen);
    }
    for (auto& one : options) {
      one.join = addresses;
      one.expect = 2;
    }
  }

  /// What the first two agree to found.
  boot::founding_set set() const {
    boot::founding_set out;
    out.generation = 1;
    out.candidates = addresses;
    for (std::size_t i = 0; i < 2; ++i)
      out.founders.push_back({{bytes_as<decltype(boot::uuid::bytes)>(uuids[i])},
                              options[i].name,
                              addresses[i]});
    out.first_index = boot::first_index_max; // beyond all logs of today
    out.map_level = 2;
    return out;
  }

  /// Makes the node's directory: it is the one of `set`.
  template <class F>
  void prepare(std::size_t i, F more) const {
    std::filesystem::create_directory(options[i].data);
    auto lock = disk::directory_lock::acquire(disk::posix_file_system(),
                                              options[i].data);
    REQUIRE(lock);
    disk::identity who;
    who.name = options[i].name;
    who.node_uuid = uuids[i];
    more(*lock, who);
    REQUIRE(disk::identity_file{*lock}.store(who));
  }

  directory data;
  std::vector<std::string> addresses;
  std::vector<node_options> options;
  disk::uuid uuids[2] = {disk::random_uuid(), disk::random_uuid()};
};

} // namespace

TEST_CASE("node: who has agreed to found a cluster joins the one that its "
          "partner is in",
          "[actor][node]") {
  founders all;
  all.prepare(0, [](auto&, auto&) {});
  all.prepare(1, [&](auto&, auto& who) { who.founding = to_bytes(all.set()); });
  auto alone = all.options[0];
  alone.join.clear();
  alone.expect = 0;
  node member{alone};
  REQUIRE_FALSE(member.start());
  for (int starts = 0; starts < 2; ++starts) {
    node other{all.options[1]};
    CHECK_FALSE(other.start());
    other.stop(node::stop_kind::restart);
  }
}

TEST_CASE("node: a log that begins with a cluster which was never founded is "
          "refused by name",
          "[actor][node]") {
  founders all;
  all.prepare(1, [&](disk::directory_lock& lock, disk::identity& who) {
    who.cluster = disk::random_uuid();
    who.node = node_id{3};
    who.founding = to_bytes(all.set());
    REQUIRE(disk::identity_file{lock}.store(who));
    auto opened = disk::raft_store::open(lock, {}, who);
    REQUIRE(opened);
    raft::snapshot_meta begins{
        raft::log_index{boot::first_index_max}, raft::term{1}, {}};
    begins.conf.voters = {node_id{1}, node_id{2}};
    REQUIRE(disk::install_first_snapshot(*opened->store, begins, "map"));
  });
  node stuck{all.options[1]};
  CHECK(stuck.start().detail.find("bootstrap never completed")
        != std::string::npos);
}
