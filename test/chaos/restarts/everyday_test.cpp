// What an ordinary machine does to a node, and what others do at its addresses:
// the healthy ones go on.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <test/chaos/cluster/words.hpp>

using namespace troupe::chaos;

namespace {

// A pipe with a name, open for reading; who has it open for writing too keeps
// it from ever ending.
int open_pipe(const std::string& path, int how) {
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  int fd = ::open(path.c_str(), how | O_NONBLOCK | O_CLOEXEC);
  REQUIRE(fd >= 0);
  return fd;
}

} // namespace

TEST_CASE("a node whose log nobody reads goes on, and ends when it is told to",
          "[chaos][log]") {
  cluster c;
  auto &full = c[0], &unread = c[1];
  full.log = c.directory() + "/full";
  unread.log = c.directory() + "/unread";
  int stuck = open_pipe(full.log, O_RDWR);
  std::string page(4096, '\n');
  while (::write(stuck, page.data(), page.size()) > 0)
    ;
  int reader = open_pipe(unread.log, O_RDONLY);
  c.start();
  ::close(reader);
  c[2].child.kill(); // they log that, and are the quorum
  c.wait_settled();
  CHECK(eventually(seconds{10}, [&] {
    return unread.metric("troupe_log_lines_dropped_total") > 0;
  }));
  for (auto* one : {&full, &unread}) {
    one->child.signal(SIGTERM);
    CHECK(one->child.wait(seconds{30}) == 0);
  }
  ::close(stuck);
}

TEST_CASE("a node returns though another cluster has an address of its own",
          "[chaos][start]") {
  cluster c;
  c.start();
  c[0].child.kill();
  c.wait_settled();
  cluster other{{1, 12, {}}};
  other[0].address = c[0].address;
  other.start();
  c[1].child.kill();
  c[1].start();
  c.wait_settled();
  CHECK(eventually(seconds{10}, [&] {
    return says(c[1].child.output(), "belongs to cluster");
  }));
  CHECK_FALSE(says(c[1].child.output(), "empty data directory"));
  CHECK(eventually(seconds{10}, [&] {
    return says(other[0].get("/v1/health").text, "another cluster");
  }));
}

TEST_CASE("a copy from when a node was alone ends, and is no second cluster",
          "[chaos][start]") {
  cluster c{{1, 12, {}}};
  c.start();
  c[0].copy_disk();
  for (int i = 0; i < 2; ++i)
    c.add().start();
  c.wait_settled();
  REQUIRE(eventually(seconds{30}, [&] { return c[1].voters() == 3; }));
  c[0].child.kill();
  c.wait_settled();
  c[0].restore_disk();
  c[0].flags.insert(c[0].flags.end(), {"--join", c[1].address});
  c[0].start();
  // The leader may reach it before it has elected itself: then it catches up.
  REQUIRE(eventually(seconds{20}, [&] {
    return !c[0].child.running()
           || (c[0].ready() && c[0].voters() == 3 && c.settled());
  }));
  if (c[0].child.running())
    return;
  CHECK(c[0].child.wait(seconds{1}) == 1);
  CHECK(says(c[0].child.output(), "a copy from when it was the only node"));
}

TEST_CASE("a first node that would found again is warned once others join",
          "[chaos][start]") {
  const std::string warning = "it may bootstrap a second cluster";
  cluster c{{1, 4, {}}};
  c.start();
  CHECK_FALSE(says(c[0].child.output(), warning));
  c.add().start();
  c.wait_settled();
  CHECK(eventually(seconds{20},
                   [&] { return says(c[0].child.output(), warning); }));
  CHECK_FALSE(says(c[1].child.output(), warning));
}

TEST_CASE("a copied data directory is refused while its node runs [AR-9]",
          "[chaos][start][quick]") {
  cluster c;
  c.start();
  auto& original = c[2];
  auto before = c[0].partitions();
  auto ports = free_ports(2);
  for (bool asks_original : {true, false}) {
    counter_node copy;
    copy.name = original.name;
    copy.address = own_host() + ':' + ports[0];
    copy.http = own_host() + ':' + ports[1];
    copy.data = c.directory() + (asks_original ? "/copy" : "/another");
    copy.log = copy.data + ".log";
    copy.flags = {"--partitions", "12", "--join",
                  c[0].address + (asks_original ? ',' + original.address : "")};
    original.copy_disk();
    std::filesystem::rename(original.data + ".copy", copy.data);
    copy.start();
    auto status = copy.child.wait(seconds{30});
    INFO(copy.child.output());
    CHECK(status == 1);
    CHECK(says(copy.child.output(), "copied data directory"));
    CHECK(std::filesystem::exists(copy.data + "/refused-as-copy"));
  }
  REQUIRE(original.child.running());
  CHECK(original.status()["node"]["incarnation"] == 1);
  CHECK(c[0].partitions() == before);
  // Of whichever node has refused it first.
  CHECK(says(c[0].get("/v1/health").text + c[1].get("/v1/health").text,
             "a copy of a data directory"));
  // Its own next start is none.
  original.child.kill();
  original.start();
  c.wait_settled();
}

TEST_CASE("a copy that meets one node and ends leaves all partitions in reach",
          "[chaos][start]") {
  // Of five, so that the two are no majority; the lease outlasts the meeting.
  cluster c{
      {.nodes = 5, .flags = {"--set", "lease=60s", "--set", "margin=1s"}}};
  c.start();
  c.wait_balanced();
  auto before = c[0].partitions();
  auto& original = c[0];
  auto& other = c[4];
  auto all_answer = [&](counter_node& by) {
    for (std::size_t p = 0; p < before.size(); ++p)
      if (!by.post(region_path + "/send?partition=" + std::to_string(p),
                   R"({"type": "counter.Get", "message": {}})")
               .good())
        return false;
    return true;
  };
  REQUIRE(all_answer(other));
  original.copy_disk();
  for (std::size_t i = 0; i < 4; ++i)
    c[i].child.signal(SIGSTOP);
  auto links = [&] { return other.metric("troupe_links"); };
  REQUIRE(eventually(seconds{30}, [&] { return links() == 0; }));
  auto ports = free_ports(2);
  counter_node copy;
  copy.name = original.name;
  copy.address = own_host() + ':' + ports[0];
  copy.http = own_host() + ':' + ports[1];
  copy.data = original.data + ".copy";
  copy.log = copy.data + ".log";
  copy.flags = original.flags;
  copy.start();
  REQUIRE(eventually(seconds{30}, [&] { return links() == 1; }));
  copy.child.kill();
  for (std::size_t i = 0; i < 4; ++i)
    c[i].child.signal(SIGCONT);
  c.wait_settled();
  CHECK(eventually(seconds{30},
                   [&] { return all_answer(other) && all_answer(original); }));
  CHECK(c[0].partitions() == before);
}
