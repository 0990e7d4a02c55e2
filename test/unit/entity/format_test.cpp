#include <boost/algorithm/string/replace.hpp>

#include <test/catch.hpp>
#include <test/entity_store.hpp>
#include <test/mutated.hpp>
#include <troupe/cluster/entity/store/audit.hpp>
#include <troupe/cluster/entity/store/map_changes.hpp>

namespace probe {

using namespace std::chrono_literals;
using namespace std::string_literals;
using namespace troupe::entities;
using troupe::test::mutated;

namespace {

// Stored data: every later release has to read these bytes.
const auto every_table = "TE\1"
                         "M\0\17\0\1\131\1\1\4\6\1\7\2\1\1k\2\0"
                         "E\1k\1s"
                         "N\1k\3\1t\5"
                         "T\14\200\0\0\0\0\0\0\5\1k\1t\6\5\2\1R\1p"
                         "I\1i\11\10\3\0\1R\1p\1k"
                         "X\11\200\0\0\0\0\0\0\10i\0"
                         "L\1k\11\1m\0\1V\1\45\1e"
                         "K\5\1k\1me\3val"
                         "C\1c\3\11\6\0"
                         "Q\3\1k\1\6\1N\1p\1t"
                         "O\2\7\1\14\0\1r\3\1k\1N\1p\0\0"
                         "S\3r/0\2\7\4"s;

/// The same with the uptimes, the latest time and a reply's size, which came
/// later.
std::string with_times(std::string list) {
  using boost::replace_first;
  replace_first(list, "M\0\17\0\1\131\1\1\4\6\1\7\2\1\1k\2\0"s,
                "M\0\21\0\1\135\1\1\4\6\1\7\2\1\1k\2\0\12\13"s);
  replace_first(list, "I\1i\11\10\3\0\1R\1p\1k"s,
                "I\1i\12\10\3\0\1R\1p\1k\14"s);
  replace_first(list, "C\1c\3\11\6\0"s, "C\1c\4\11\6\0\7"s);
  replace_first(list, "\10i\0"s, "\10i\3\12\0\14"s);
  return list;
}

} // namespace

TEST_CASE("entity format: the stored bytes are fixed", "[unit][entity]") {
  troupe::test::stored_partition empty;
  store data{empty.source.get()};
  auto put_entry = [&](std::optional<std::string> value) {
    std::size_t bytes = 0;
    map_changes maps{data, "k", bytes};
    maps.put({"m", key_kind::text, "V"}, "e", std::move(value));
    maps.commit();
  };
  data.split = {4, 6, 1, {7, 2}, {}, {1, "k"}, {2}};
  data.states().write("k", "s");
  put_entry("val");
  data.timers().put("k", "t", {troupe::wall_time{5ms}, 2ms, "R", "p"},
                    troupe::wall_time{5ms});
  data.next_item_number();
  data.window().put({{7, 1}, {target_kind::entity, 3, "r"}, "k", "N", "p"});
  data.put_source("r/0", {7, 4});
  data.clients().put("c", {9, troupe::wall_time{6ms}, {}, 7ms});
  data.recorded().put("i",
                      {troupe::wall_time{8ms}, 3, {}, "R", "p", "k", 12ms});
  data.running = 10ms;
  data.timers().latest_time = troupe::wall_time{11ms};
  // It has further metadata, and no old inbox.
  auto expected = with_times(every_table);
  boost::replace_first(expected, "M\0\21"s, "M\0\31"s);
  boost::replace_first(expected, "\12\13"s, "\12\13\0\0\0\0\1\1\0\20"s);
  boost::replace_first(expected, "Q\3\1k\1\6\1N\1p\1t"s, "");
  CHECK(data.snapshot() == expected);

  store replica{empty.source.get()};
  replica.apply(data.take_writes());
  CHECK(replica.snapshot() == expected);

  put_entry(std::nullopt);
  data.states().write("k", std::nullopt);
  data.timers().erase("k", "t");
  data.window().take({7, 1});
  data.recorded().expire(troupe::wall_time{2h}, data.running = 2h, {});
  data.clients().expire(data.running, 0, 1);
  data.running = 10ms;
  replica.apply(data.take_writes());
  CHECK(replica.snapshot()
        == "TE\1M\0\31\6\1\0\0\0\4\6\1\7\2\1\1k\2\0\12\13"
           "\0\0\0\0\0\1\0\20S\3r/0\2\7\4"s);
  CHECK(replica.bytes() == 0);
  CHECK_THROWS_WITH(replica.apply("TE\2"),
                    troupe::test::has_text("newer release"));
}

TEST_CASE("entity format: the records of a queue are fixed", "[unit][entity]") {
  store data{nullptr};
  queue inbox{{"k"}};
  inbox.is_parked = true;
  data.queues().add(inbox, {.type = "N",
                            .payload = "p",
                            .name = "t",
                            .since = troupe::wall_time{5ms},
                            .position = {{}, 1}});
  data.queues().save(inbox);
  auto id = "\1k\1\0\0\0"s, zero = "\200\0\0\0\0\0\0\0"s;
  CHECK(data.snapshot().ends_with(
      "\12\3\1\0\0\1\1\243\1\1\1\0\0"s // the totals, in the meta record
      + "\0\1\0\20"s // no states, all are counted, and the format
      + "H\6" + id + "\16\1\1\243\1\0\1\1r\0\1\0\0\0\0"s + "U\27" + id + 'i'
      + zero + "\0\0\0\0\0\0\0\1\15\1N\0\1t\5\0\0\0\243\1\0\0"s + "U\10" + id
      + "nt\3\1\1p" + "W\20\1r" + zero + id + '\0'));
}

TEST_CASE("entity format: a newer format is refused", "[unit][entity]") {
  store data{nullptr}, copy{nullptr};
  data.upgrade_to(
      partition_format{static_cast<int>(partition_format::newest) + 1});
  CHECK_THROWS_WITH(copy.apply(data.snapshot()),
                    troupe::test::has_text("newer release"));
}

TEST_CASE("entity format: records without uptimes are read", "[unit][entity]") {
  store data{nullptr};
  data.apply(with_times(every_table));
  data.apply(every_table); // an owner of the last release has taken over
  CHECK(data.running == 0ms);
  CHECK(data.split.modulus == 4);
  CHECK(data.clients().find("c")->last == 9);
  CHECK(data.clients().find("c")->active_at == 0ms);
  CHECK(data.recorded().find("i")->key == "k");
  CHECK(data.recorded().find("i")->held_until == 0ms);
}

TEST_CASE("entity format: the audit finds missing and stranded records",
          "[unit][entity]") {
  store data{nullptr};
  data.split.modulus = 2;
  data.states().write("k", "s");
  auto own = troupe::partition_of("k", 2);
  CHECK(audit(data.snapshot(), own).empty());
  CHECK(audit(data.snapshot(), 1 - own)
        == "has 1 records that a split should have moved");
  CHECK(audit(boost::replace_first_copy(data.snapshot(), "E\1k\1s", ""), own)
        == "has 0 bytes of records instead of 6");
}

TEST_CASE("entity format: corrupt writes are refused or give a valid store",
          "[unit][entity]") {
  troupe::raft::random_engine random{1};
  int refused = 0;
  for (int i = 0; i < 20'000; ++i) {
    store data{nullptr}, copy{nullptr};
    try {
      data.apply(mutated(every_table, random));
    } catch (const std::runtime_error&) {
      ++refused;
      continue;
    }
    copy.apply(data.snapshot());
    REQUIRE(copy.snapshot() == data.snapshot());
  }
  CHECK(refused > 10'000);
}

TEST_CASE("entity format: a trace context follows the fields of a message",
          "[unit][entity]") {
  auto parent =
      "00-" + std::string(32, 'a') + '-' + std::string(16, 'b') + "-01";
  troupe::trace_context trace{parent, "v=1"};
  auto records = "O\2\7\1\107\0\1r\3\1k\1N\1p\0\0\72"s + parent + "v=1";
  store data{nullptr};
  data.apply("TE\1" + records);
  CHECK(data.window().entries().at({7, 1})->trace.packed() == trace.packed());
  CHECK(data.snapshot().ends_with(records));
}

} // namespace probe
