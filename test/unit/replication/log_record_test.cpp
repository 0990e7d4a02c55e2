#include <test/catch.hpp>

#include <random>

#include <troupe/cluster/replication/log_record.hpp>

using namespace troupe;
using namespace troupe::replication;

namespace {

std::uint64_t any_number(std::mt19937_64& random) {
  return random() >> (random() % 64);
}

log_record any_row(std::mt19937_64& random, std::string& body) {
  log_record out;
  out.type = static_cast<log_record::kind>(1 + random() % 7);
  out.key = {
      region_id{static_cast<std::uint32_t>(1 + any_number(random) % 9999)},
      static_cast<partition_id>(any_number(random) % partitions_max)};
  out.epoch = epoch{1 + any_number(random) / 2};
  if (out.type == log_record::kind::erase)
    return out;
  out.index = 1 + any_number(random) / 2;
  if (out.has_only_id())
    return out;
  body.assign(random() % 300, '\0');
  for (auto& c : body)
    c = static_cast<char>(random());
  out.body = body;
  if (out.type == log_record::kind::entry) {
    out.committed = random() % out.index;
    if (out.index > 1)
      out.previous_epoch = epoch{1 + random() % out.epoch.value};
  } else {
    out.offset = any_number(random) / 4;
    out.total = out.offset + body.size() + random() % 3;
  }
  return out;
}

bool same(const log_record& a, const log_record& b) {
  return a.type == b.type && a.key == b.key && a.epoch == b.epoch
         && a.index == b.index && a.previous_epoch == b.previous_epoch
         && a.committed == b.committed && a.offset == b.offset
         && a.total == b.total && a.body == b.body;
}

} // namespace

TEST_CASE("keep: rows are read as they were written", "[unit][keep]") {
  std::mt19937_64 random{7};
  for (int round = 0; round < 2000; ++round) {
    std::string bytes;
    std::vector<std::string> bodies(1 + random() % 4);
    std::vector<log_record> rows;
    for (auto& body : bodies) {
      rows.push_back(any_row(random, body));
      write(rows.back(), bytes);
    }
    std::string_view rest = bytes;
    for (auto& one : rows) {
      auto read = take_record(rest);
      REQUIRE(read);
      REQUIRE(same(*read, one));
    }
    REQUIRE(rest.empty());
  }
}

TEST_CASE("keep: bytes that no writer made are no row, or one that is written "
          "the same",
          "[unit][keep]") {
  std::mt19937_64 random{8};
  int refused = 0;
  for (int round = 0; round < 20000; ++round) {
    std::string bytes, body;
    write(any_row(random, body), bytes);
    if (random() % 2 == 0)
      bytes.resize(random() % bytes.size());
    else
      for (auto n = 1 + random() % 3; n > 0; --n)
        bytes[random() % std::min<std::size_t>(bytes.size(), 24)] =
            static_cast<char>(random());
    std::string_view rest = bytes;
    auto read = take_record(rest);
    if (!read) {
      ++refused;
      REQUIRE(rest.size() == bytes.size());
      continue;
    }
    std::string again;
    write(*read, again);
    std::string_view twice = again;
    REQUIRE(same(*take_record(twice), *read));
  }
  REQUIRE(refused > 5000);
}

TEST_CASE("row: any number of them is gone through, up to what no writer made",
          "[unit][keep]") {
  using replication::log_record;
  std::string bytes;
  for (std::uint64_t count = 0; count < 70; ++count) {
    for (std::string end : {"", "\x01\x01"}) {
      std::string seen, again;
      std::uint64_t warmed = 0;
      auto use = [&](const log_record& one, std::string_view own) {
        seen += own;
        replication::write(one, again);
        REQUIRE(one.body.empty()
                == one.has_only_id()); // nothing of earlier ones
      };
      CHECK(replication::for_each_record(bytes + end, use,
                                         [&](partition_key) { ++warmed; })
            == end.empty());
      REQUIRE(seen == bytes);
      REQUIRE(again == bytes);
      REQUIRE(warmed == count);
    }
    log_record next{count % 3 ? log_record::kind::entry
                              : log_record::kind::commit,
                    {region_id{1}, 300},
                    epoch{1ull << 40},
                    count + 2,
                    epoch{7}};
    next.body = "body";
    replication::write(next, bytes);
  }
}
