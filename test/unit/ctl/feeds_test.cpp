#include <test/unit/ctl/ctl_fixture.hpp>

#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/proto/feed.pb.h>

using namespace troupe;
using namespace troupe::ctl;

namespace {

/// The reader of a stream whose message 4711 fails.
struct reader {
  explicit reader(http::fake_backend& of) {
    now.set_region("counter");
    now.set_stream("ORDERS");
    now.set_position(4710);
    now.set_lag(12);
    auto& one = *now.add_failing();
    one.set_partition(3);
    one.set_number(4711);
    one.set_tries(5);
    one.set_why("no \x1b[31mstock");
    of.fed = true;
    of.on_send = [this](const http::send_request& what,
                        const http::callback<http::send_reply>& done) {
      proto::SkipFeed skipped;
      if (what.type == troupe::type_name_of(skipped)) {
        REQUIRE(skipped.ParseFromString(what.payload));
        CHECK(skipped.partition() == 3);
        CHECK(skipped.number() == 4711);
        now.clear_failing();
      }
      done(http::send_reply{.type = troupe::type_name_of(now),
                            .node = "n2",
                            .payload = now.SerializeAsString()});
    };
  }

  proto::FeedStatus now;
};

} // namespace

TEST_CASE("troupectl: feeds shows what holds them up, and feed skip goes on",
          "[unit][ctl]") {
  ctl_fixture f;
  CHECK(f.run({"feeds"}).out == "no stream is read\n");
  reader orders{f.backend};
  auto x = f.run({"feeds"});
  CHECK(x.code == 0);
  CHECK(x.out
        == "REGION   STREAM  STATE    READER  POSITION  LAG  OLDEST S  BEHIND  "
           "FAILING\n"
           "counter  ORDERS  reading  n2          4710   12         -       0  "
           "      1\n"
           "message 4711 of ORDERS failed 5 times in partition 3 of counter: "
           "no ?[31mstock\n");
  x = f.run({"feed", "retry", "counter", "ORDERS", "4711"});
  CHECK(x.code == 0);
  CHECK(contains(x.out, "message 4711"));
  x = f.run({"feed", "skip", "counter", "ORDERS", "12"});
  CHECK(x.code == 1);
  CHECK(contains(x.err, "message 12 is not failing"));
  CHECK(contains(x.err, "failing messages: 4711"));
  x = f.run({"feed", "skip", "counter", "ORDERS", "4711"});
  CHECK(x.code == 0);
  CHECK(x.out == "no message fails any more\n");
  x = f.run({"feed", "skip", "counter", "a b", "4711"});
  CHECK(x.code == 1);
  CHECK(contains(x.err, "no stream 'a b' is read for region 'counter'"));
  CHECK(f.run({"feed", "skip", "counter", "ORDERS", "0"}).code == 2);
  CHECK(f.run({"feed"}).code == 2);
}

TEST_CASE("troupectl: feeds names a reader that does not answer",
          "[unit][ctl]") {
  ctl_fixture f;
  f.backend.fed = true;
  f.backend.on_send = [](const http::send_request&,
                         const http::callback<http::send_reply>& done) {
    done(http::api_error{http::api_errc::no_owner, "nobody reads"});
  };
  auto x = f.run({"feeds"});
  CHECK(x.code == 0);
  CHECK(contains(x.out, "counter  ORDERS  unknown"));
  CHECK(contains(x.out, "ORDERS for counter: nobody reads\n"));
}
