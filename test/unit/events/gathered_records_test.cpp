#include <troupe/runtime/log/gathered_records.hpp>

#include <test/catch.hpp>
#include <test/sim_fs/sim_fs.hpp>
#include <troupe/runtime/log/crc32c.hpp>
#include <troupe/runtime/log/segment.hpp>

TEST_CASE("gathered records: only intact ones are found", "[unit][log]") {
  using namespace troupe::disk;
  troupe::test::sim_fs fs{1};
  const std::string directory = "/d";
  REQUIRE(make_directory(fs, directory));
  REQUIRE(replace_file(fs, directory + "/" + segment_name(1), "onetwosix"));
  const gathered_records::location first{1, 0, 3, crc32c(0, "one")},
      second{1, 3, 3, crc32c(0, "two")}, damaged{1, 6, 3, crc32c(0, "ten")};
  const gathered_records all{{fs, directory}, {damaged, second, first}};
  CHECK(all.find(first) == "one");
  CHECK(all.find(second) == "two");
  CHECK_FALSE(all.find(damaged));
  CHECK_FALSE(all.find({1, 3, 3, crc32c(0, "new")}));
  CHECK_FALSE(all.find({2, 0, 3, first.checksum}));
}
