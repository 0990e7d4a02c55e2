#include "boxes.hpp"

#include <string>
#include <vector>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

TEST_CASE("outbox: without a session nothing is taken", "[unit][link]") {
  settings what;
  outbox box{what};
  CHECK(put(box, frame_class::data, "x") == send_result::unknown_peer);
  box.open(1);
  CHECK(put(box, frame_class::data, "x") == send_result::accepted);
  box.close();
  CHECK(put(box, frame_class::data, "x") == send_result::unknown_peer);
}

TEST_CASE("outbox: data waits for a connection, control does not",
          "[unit][link]") {
  settings what;
  outbox box{what};
  box.open(1);
  CHECK(put(box, frame_class::data, "data") == send_result::accepted);
  CHECK(put(box, frame_class::control, "beat") == send_result::not_connected);
  CHECK(collect(box).empty());
  REQUIRE(box.connect(0));
  auto bytes = collect(box);
  auto out = pieces_of(bytes);
  REQUIRE(out.size() == 1);
  CHECK(out[0].payload == "data");
  CHECK(out[0].header.number == 1);
}

TEST_CASE("outbox: control goes first, the ack before it", "[unit][link]") {
  settings what;
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  put(box, frame_class::data, "data");
  put(box, frame_class::control, "beat");
  auto bytes = collect(box, {.received = 7});
  auto out = pieces_of(bytes);
  REQUIRE(out.size() == 3);
  CHECK(out[0].header.type == piece_type::ack);
  CHECK(out[0].header.number == 7);
  CHECK(out[1].payload == "beat");
  CHECK(out[2].payload == "data");
  SECTION("the same ack is not said twice") {
    CHECK(collect(box, {.received = 7, .ack_due = true}).empty());
  }
  SECTION("an ack alone waits until it is due") {
    CHECK(collect(box, {.received = 8}).empty());
    CHECK(collect(box, {.received = 8, .ack_due = true}).size()
          == header_bytes);
  }
  SECTION("a ping is said when there is nothing else") {
    bytes = collect(box, {.received = 7, .ping_due = true});
    REQUIRE(bytes.size() == header_bytes);
    CHECK(pieces_of(bytes)[0].header.type == piece_type::ping);
  }
  SECTION("an ack that waits is as good") {
    bytes = collect(box, {.received = 8, .ping_due = true});
    REQUIRE(bytes.size() == header_bytes);
    CHECK(pieces_of(bytes)[0].header.type == piece_type::ack);
  }
}

TEST_CASE("outbox: over the window data is refused and reserved is not "
          "[R-22]",
          "[unit][link]") {
  auto what = small();
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  std::string frame(10000, 'x');
  std::size_t taken = 0;
  while (put(box, frame_class::data, frame) == send_result::accepted)
    ++taken;
  CHECK(taken == what.unacknowledged_bytes_max / (10000 + header_bytes));
  CHECK(put(box, frame_class::data, frame) == send_result::overloaded);
  CHECK(put(box, frame_class::reserved, "fence") == send_result::accepted);
  CHECK(put(box, frame_class::data, frame) == send_result::overloaded);
  while (!collect(box).empty()) {
  }
  REQUIRE(box.acknowledge(taken + 1));
  CHECK(box.unacknowledged_bytes() == 0);
  CHECK(box.idle());
  CHECK(put(box, frame_class::data, frame) == send_result::accepted);
  CHECK(box.count().overloaded == 3);
  CHECK(put(box, frame_class::data, std::string(300001, 'x'))
        == send_result::too_large);
}

TEST_CASE("outbox: answers have as much room again [R-22]", "[unit][link]") {
  auto what = small();
  outbox box{what};
  box.open(1);
  std::string frame(10000, 'x');
  auto fill = [&](frame_class how) {
    while (put(box, how, frame) == send_result::accepted) {
    }
    return box.unacknowledged_bytes() + frame.size() + header_bytes;
  };
  CHECK(fill(frame_class::data) > what.unacknowledged_bytes_max);
  CHECK(put(box, frame_class::answer, frame) == send_result::accepted);
  CHECK(fill(frame_class::answer) > 2 * what.unacknowledged_bytes_max);
  CHECK(box.unacknowledged_bytes() <= 2 * what.unacknowledged_bytes_max);
  CHECK(put(box, frame_class::reserved, frame) == send_result::accepted);
}

TEST_CASE("outbox: what is reserved leaves answers their room",
          "[unit][link]") {
  auto what = small();
  outbox box{what};
  box.open(1);
  std::string frame(10000, 'x');
  while (box.unacknowledged_bytes() < 3 * what.unacknowledged_bytes_max)
    REQUIRE(put(box, frame_class::reserved, frame) == send_result::accepted);
  auto before = box.unacknowledged_bytes();
  std::size_t answers = 0;
  while (put(box, frame_class::answer, frame) == send_result::accepted)
    ++answers;
  CHECK(answers > 0);
  CHECK(box.unacknowledged_bytes() - before
        <= 2 * what.unacknowledged_bytes_max);
}

TEST_CASE("outbox: what goes back may be as large as what came",
          "[unit][link]") {
  auto what = small();
  what.received_frame_bytes_max = 2 * what.frame_bytes_max;
  outbox box{what};
  box.open(1);
  std::string frame(what.frame_bytes_max + 1, 'x');
  CHECK(put(box, frame_class::data, frame) == send_result::too_large);
  CHECK(put(box, frame_class::answer, frame) == send_result::too_large);
  CHECK(put(box, frame_class::control, frame) != send_result::too_large);
  CHECK(put(box, frame_class::reserved, frame) == send_result::accepted);
}

TEST_CASE("outbox: the control lane is bounded and dies with its connection",
          "[unit][link]") {
  auto what = small();
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  std::string frame(100000, 'x');
  std::size_t taken = 0;
  while (put(box, frame_class::control, frame) == send_result::accepted)
    ++taken;
  CHECK(taken == 3);
  box.disconnect();
  CHECK(box.count().control_dropped == 3);
  REQUIRE(box.connect(0));
  CHECK(collect(box).empty());
}

TEST_CASE("outbox: a new connection goes on behind what the peer has",
          "[unit][link]") {
  settings what;
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  for (int i = 1; i <= 9; ++i)
    put(box, frame_class::data, std::to_string(i));
  collect(box);
  put(box, frame_class::data, "10");
  REQUIRE(box.acknowledge(2));
  std::uint64_t has = GENERATE(2, 3, 5, 8, 9);
  REQUIRE(box.connect(has));
  auto bytes = collect(box);
  auto out = pieces_of(bytes);
  REQUIRE(out.size() == 10 - has);
  for (auto& x : out)
    CHECK(x.payload == std::to_string(++has));
}

TEST_CASE("outbox: the peer cannot have what was never written",
          "[unit][link]") {
  settings what;
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  put(box, frame_class::data, "1");
  put(box, frame_class::data, "2");
  CHECK(!box.acknowledge(1));
  collect(box);
  CHECK(!box.acknowledge(3));
  CHECK(box.acknowledge(1));
  CHECK(box.acknowledge(1));
  CHECK(!box.connect(3));
  CHECK(!box.connect(0));
  REQUIRE(box.connect(1));
  // On this connection 2 was not written yet.
  CHECK(!box.acknowledge(2));
}

TEST_CASE("outbox: the end of a session counts whole frames", "[unit][link]") {
  auto what = small();
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  put(box, frame_class::data, "1");
  put(box, frame_class::data, std::string(200000, 'x')); // pieces 2 to 5
  put(box, frame_class::data, "3");
  while (!collect(box).empty()) {
  }
  std::uint64_t number = GENERATE(0, 1, 2, 4, 5, 6);
  REQUIRE(box.acknowledge(number));
  auto totals = box.close();
  CHECK(totals.frames_accepted == 3);
  CHECK(totals.frames_acknowledged
        == (number == 0   ? 0U
            : number < 5  ? 1U
            : number == 5 ? 2U
                          : 3U));
}

TEST_CASE("outbox: chunks under way are not written over", "[unit][link]") {
  settings what;
  outbox box{what};
  box.open(1);
  REQUIRE(box.connect(0));
  put(box, frame_class::data, "first");
  batch under_way;
  box.collect(under_way, {});
  std::string before{under_way.slices.at(0)};
  REQUIRE(box.acknowledge(1));
  CHECK(box.unacknowledged_bytes() == 0);
  put(box, frame_class::data, "second");
  CHECK(std::string{under_way.slices.at(0)} == before);
  box.collect(under_way, {});
  REQUIRE(under_way.slices.size() == 1);
  CHECK(under_way.slices[0].ends_with("second"));
}

TEST_CASE("inbox: numbers are taken once and in order [R-5]", "[unit][link]") {
  settings what;
  inbox in{what};
  taker got;
  CHECK(!got.take(in, data_piece(1, "a")));
  CHECK(!got.take(in, data_piece(1, "a")));
  CHECK(!got.take(in, data_piece(2, "b")));
  CHECK(!got.take(in, data_piece(1, "a")));
  CHECK(got.take(in, data_piece(4, "d")) == malformed_reason::sequence);
  CHECK(!got.take(in, data_piece(3, "c")));
  CHECK(got.frames == std::vector<std::string>{"a", "b", "c"});
  CHECK(in.count().pieces_duplicate == 2);
  CHECK(in.received() == 3);
}

TEST_CASE("inbox: fragments survive a reconnect, control ones do not",
          "[unit][link]") {
  settings what;
  inbox in{what};
  taker got;
  CHECK(!got.take(in, data_piece(1, "ab", flag_first | flag_more)));
  piece part{{.length = 1,
              .type = piece_type::control,
              .kind = 1,
              .flags = flag_first | flag_more},
             "x"};
  CHECK(!got.take(in, part));
  in.connect();
  CHECK(!got.take(in, data_piece(1, "ab", flag_first | flag_more)));
  CHECK(!got.take(in, data_piece(2, "cd", 0)));
  part.header.flags = 0;
  CHECK(got.take(in, part) == malformed_reason::fragment);
  CHECK(got.frames == std::vector<std::string>{"abcd"});
}

TEST_CASE("inbox: fragments out of place and frames that grow are refused "
          "[R-21]",
          "[unit][link]") {
  auto what = small();
  inbox in{what};
  taker got;
  CHECK(got.take(in, data_piece(1, "x", 0)) == malformed_reason::fragment);
  CHECK(got.take(in, data_piece(1, "x", flag_more))
        == malformed_reason::fragment);
  CHECK(!got.take(in, data_piece(1, "x", flag_first | flag_more)));
  CHECK(got.take(in, data_piece(2, "x", flag_first | flag_more))
        == malformed_reason::fragment);
  auto other = data_piece(2, "x", 0);
  other.header.kind = 2;
  CHECK(got.take(in, other) == malformed_reason::fragment);
  CHECK(got.take(in, data_piece(2, "", flag_more))
        == malformed_reason::fragment);
  std::string part(60000, 'x');
  for (std::uint64_t i = 2; i <= 5; ++i)
    CHECK(!got.take(in, data_piece(i, part, flag_more)));
  CHECK(got.take(in, data_piece(6, part, flag_more))
        == malformed_reason::oversized);
  CHECK(got.frames.empty());
}
