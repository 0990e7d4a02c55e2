// What a partition starts from is read a part at a time.
#include <troupe/actors/partition/state_parts.hpp>

#include <sys/mman.h>

#include <climits>
#include <random>
#include <string>

#include <test/catch.hpp>
#include <troupe/cluster/varint.hpp>
#include <troupe/proto/keep.pb.h>

using namespace troupe;

TEST_CASE("state in parts: it is what protobuf reads, whatever the bytes",
          "[actor][durable]") {
  std::mt19937_64 random{GENERATE(range(1u, 21u))};
  proto::KeptState made;
  if (random() % 4 != 0)
    made.set_saved(std::string(random() % 300, 's'));
  made.set_number(random());
  made.add_commands()->set_id("c");
  auto bytes = made.SerializeAsString();
  bool large = random() % 4 == 0;
  for (auto n = random() % 20; n > 0; --n) { // as a log adds them
    made.Clear();
    made.add_events()->add_events()->set_data(
        std::string(random() % (large ? 900'000 : 30), 'e'));
    made.set_number(random());
    bytes += made.SerializeAsString();
  }
  for (int damage = 0; damage < (large ? 2 : 500); ++damage) {
    auto tried = bytes;
    if (damage % 2 == 1)
      tried[random() % tried.size()] = static_cast<char>(random());
    else if (damage > 0)
      tried.resize(random() % tried.size());
    proto::KeptState ours;
    bool read = replication::read_in_parts(
        tried, [&](std::string_view x) { ours.set_saved(std::string{x}); },
        [&](proto::KeptState& part) { ours.MergeFrom(part); });
    REQUIRE((read || damage > 0));
    proto::KeptState theirs;
    if (read)
      REQUIRE((theirs.ParseFromString(tried)
               && theirs.SerializeAsString() == ours.SerializeAsString()));
  }
}

TEST_CASE("state in parts: it may have more than 2 GiB", "[actor][durable]") {
  constexpr std::size_t saved_bytes = INT_MAX;
  std::string head{1 << 3 | 2};
  put_varint(saved_bytes, head);
  proto::KeptState last;
  last.set_number(7);
  auto tail = last.SerializeAsString();
  auto size = head.size() + saved_bytes + tail.size();
  // Pages that nobody touches take no memory.
  auto* at = static_cast<char*>(
      ::mmap(nullptr, size, PROT_READ | PROT_WRITE,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0));
  REQUIRE(static_cast<void*>(at) != MAP_FAILED);
  head.copy(at, head.size());
  tail.copy(at + size - tail.size(), tail.size());
  std::size_t loaded = 0;
  std::uint64_t number = 0;
  CHECK(replication::read_in_parts(
      {at, size}, [&](std::string_view x) { loaded = x.size(); },
      [&](proto::KeptState& part) { number = part.number(); }));
  ::munmap(at, size);
  CHECK(loaded == saved_bytes);
  CHECK(number == 7);
}
