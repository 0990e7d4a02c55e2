// Which of two copies of a partition `raft recover` goes on from.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/log/identity_file.hpp>

using namespace troupe;
using namespace troupe::chaos;
using replication::log_record;

namespace {

const partition_key key{region_id{7}, 0}; // of no region that runs

// The log of events of a node that does not run.
class log_of {
public:
  explicit log_of(const counter_node& node)
      : lock_(
          disk::directory_lock::acquire(disk::posix_file_system(), node.data)) {
    REQUIRE(lock_);
    auto who = disk::identity_file{*lock_}.load();
    REQUIRE((who && *who));
    auto opened = disk::event_log::open(*lock_, **who, false);
    REQUIRE(opened);
    log_ = std::move(*opened);
  }

  replication::entry_id last() const { return log_->last(key); }

  void add(const log_record& what) {
    std::string bytes;
    replication::write(what, bytes);
    REQUIRE(log_->append(bytes));
  }

  // Each says that the one before it is kept.
  void add_events(std::uint64_t of, std::uint64_t upto) {
    for (auto end = last(); end.index < upto; end = last())
      add({log_record::kind::entry, key, epoch{of}, end.index + 1, end.epoch,
           end.index});
  }

private:
  disk::result<disk::directory_lock> lock_;
  std::unique_ptr<disk::event_log> log_;
};

} // namespace

TEST_CASE("of two disks a recovery takes the copy with what was kept last",
          "[chaos][durable][long]") {
  cluster c{{3, 1, {"--durable"}}};
  c.start();
  for (std::size_t i : {1, 2, 0}) // the first one's log is the newest
    c[i].child.kill();
  std::size_t better = GENERATE(0, 1);
  replication::entry_id end;
  {
    log_of wins{c[better]};
    log_of loses{c[1 - better]};
    SECTION("a start on an earlier copy never ran") {
      wins.add_events(1, 9);
      loses.add_events(1, 3);
      loses.add_events(2, 4);
    }
    SECTION("the state has events whose loss was accepted") {
      wins.add_events(1, 5);
      wins.add_events(2, 20);
      loses.add({log_record::kind::snapshot, key, epoch{1}, 9});
    }
    end = wins.last();
  }
  auto said =
      run({TROUPECTL_PATH, "raft", "recover", c[0].data, "--with", c[1].data},
          seconds{20});
  INFO(said.output);
  REQUIRE(said.status == 0);
  CHECK(log_of{c[0]}.last() == end);
}
