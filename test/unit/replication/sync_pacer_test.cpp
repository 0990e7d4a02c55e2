#include <troupe/cluster/replication/sync_pacer.hpp>

#include <test/catch.hpp>

namespace {

using namespace std::chrono_literals;
using troupe::boot_time;
using troupe::node_id;
using troupe::replication::sync_pacer;

struct paced_disk {
  /// The entries of so many owners have shared the last write.
  explicit paced_disk(std::uint64_t owners, boot_time delay_max = 4ms)
      : pacer(delay_max) {
    for (; owners > 0; --owners)
      wait_after(owners);
    write();
  }

  boot_time wait_after(std::uint64_t owner) {
    pacer.add_entries_of(node_id{owner});
    return std::max(pacer.due(now), now) - now;
  }

  void write() {
    pacer.write_began();
    now += 1ms;
    pacer.disk_is_free(false);
  }

  sync_pacer pacer;
  boot_time now = 1s;
};

} // namespace

TEST_CASE("syncs: owners that take turns never wait", "[unit][replication]") {
  paced_disk disk{1};
  for (std::uint64_t owner : {1, 2, 3, 3, 1}) {
    CHECK(disk.wait_after(owner) == 0ns);
    disk.write();
  }
}

TEST_CASE("syncs: owners that have overlapped share the next write",
          "[unit][replication]") {
  paced_disk disk{3};
  CHECK(disk.wait_after(1) == 400us);
  disk.now += 100us;
  disk.pacer.disk_is_free(true);
  CHECK(disk.wait_after(1) == 300us);
  CHECK(disk.wait_after(2) == 300us);
  CHECK(disk.wait_after(3) == 0ns);
}

TEST_CASE("syncs: owners that have left delay one write",
          "[unit][replication]") {
  paced_disk disk{3};
  disk.now += disk.wait_after(1);
  CHECK(disk.wait_after(1) == 0ns);
  disk.write();
  CHECK(disk.wait_after(2) == 0ns);
}

TEST_CASE("syncs: entries that have waited for the disk wait no longer",
          "[unit][replication]") {
  paced_disk disk{3};
  disk.now += disk.wait_after(1) + disk.wait_after(2);
  disk.pacer.write_began();
  disk.pacer.add_entries_of(node_id{1});
  disk.pacer.disk_is_free(true);
  CHECK(disk.pacer.due(disk.now) == disk.now);
  disk.write();
  CHECK(disk.wait_after(1) == 400us);
}

TEST_CASE("syncs: the wait can be switched off", "[unit][replication]") {
  CHECK(paced_disk{3, 0ms}.wait_after(1) == 0ns);
}

TEST_CASE("syncs: a few of many owners suffice", "[unit][replication]") {
  paced_disk disk{100};
  for (std::uint64_t owner = 1; owner < sync_pacer::owners_max; ++owner)
    CHECK(disk.wait_after(owner) > 0ns);
  CHECK(disk.wait_after(50) == 0ns);
}
