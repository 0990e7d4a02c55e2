// The largest things that the limits allow, under the smallest settings.
#include <troupe/cluster/entity/format/control.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

constexpr std::size_t almost_a_mib = 1'040'000;

Record ballast(std::size_t bytes) {
  Record large;
  large.mutable_ballast()->resize(bytes, 'x');
  return large;
}

struct giant : troupe::entity<giant, Record> {
  static constexpr auto name = "giant";
  using api = troupe::messages<Count, Read, Spread, Note>;
  using internal = troupe::messages<Record>;

  // Sets the group of four large timers that has this number.
  void on(const Count& m) {
    for (int i = 0; i < 4; ++i)
      set_timer(std::to_string(4 * m.steps() + i), 24h, ballast(almost_a_mib));
  }
  Record on(const Read&) const { return ballast(almost_a_mib); }
  void on(const Record&) { edit().add_notes(1); }
  void on(const Note& m) { send_to(name, m.from(), m); }

  // The first entity has the largest hold, and its `prepare` has the largest
  // replies and requests.
  static troupe::task<void> on(troupe::context cx, Spread m) {
    *co_await troupe::atomically(
        cx.call<giant>(m.keys(0), Count{}), cx.call<giant>(m.keys(0), Read{}),
        cx.call<giant>(m.keys(1), ballast(almost_a_mib)));
  }
};

troupe::testing::cluster_options smallest_settings() {
  troupe::testing::cluster_options options;
  auto& all = options.settings;
  all.frame_bytes_max = 2u << 20;
  all.key_bytes_max = 1;
  all.hold_bytes_max = all.hold_node_bytes_max = 0;
  all.stream_bytes_max = all.stream_messages_max = 1;
  all.mailbox_bytes_max = all.unkept_bytes_max = 65536;
  all.mailbox_node_bytes_max = 1u << 20;
  all.entity_memory = 0;
  options.checks_local_messages = true;
  return options;
}

struct giants : troupe::testing::cluster {
  giants() : cluster(3, smallest_settings()), all(host<giant>({2})) {
    settle();
  }

  bool is_growing() {
    return troupe::field<troupe::test::cluster_parts>(
               static_cast<cluster&>(*this))
        ->newest_map()
        ->region(giant::name)
        ->growth.is_growing();
  }

  troupe::testing::region all;
};

std::string key_with(troupe::partition_id partition_of_four, char letter) {
  std::string key{letter};
  while (troupe::partition_of(key, 4) != partition_of_four)
    key += letter;
  return key;
}

} // namespace

TEST_CASE("limits: the largest transaction is delivered, split and copied "
          "[INV-ENTITY-18]",
          "[actor][entity][long]") {
  giants c;
  Spread both;
  both.add_keys(key_with(2, 'a')); // it moves to the first child
  both.add_keys(key_with(1, 'b'));
  int count = 0;
  c.all.grow_to(3);
  for (; count < 20 && c.is_growing(); ++count)
    REQUIRE(c.via(count % 3).call<giant>("k", both).get());
  c.run_until([&] { return !c.is_growing(); });
  c.add_node();
  c.drain(0);
  c.settle();
  CHECK(count > 0);
  CHECK(c.inspect<giant>(both.keys(0)).timers_size() > 0);
  Record last;
  REQUIRE(
      last.ParseFromString(c.inspect<giant>(both.keys(1)).state().payload()));
  CHECK(last.notes_size() == count);
}

TEST_CASE("limits: an export has the largest timers of one entity",
          "[actor][entity]") {
  giants c;
  Count group;
  for (; group.steps() < 5; group.set_steps(group.steps() + 1))
    REQUIRE(c.call<giant>("k", group).get());
  std::multiset<std::string> names;
  troupe::proto::ScanEntities scan;
  scan.set_records(true);
  scan.set_limit(1000);
  auto elsewhere = (c.all.owner(c.all.partition_of("k")).value() + 1) % 3;
  do {
    auto request = troupe::entities::scan_call(giant::name, {}, {});
    request.payload = scan.SerializeAsString();
    troupe::proto::EntityPage page;
    request.done = [&](const troupe::entities::outcome& result) {
      REQUIRE(result.code == errc::none);
      REQUIRE(page.ParseFromString(std::string{result.bytes}));
    };
    c.via(elsewhere).entity_port().start_and_wait(std::move(request));
    for (auto& record : page.records())
      names.insert(record.timer().name());
    scan.set_from(page.next());
  } while (!scan.from().empty());
  CHECK(names.size() == 20);
  CHECK(std::set(names.begin(), names.end()).size() == 20);
}

TEST_CASE(
    "limits: a message that no router would take is refused before the commit",
    "[actor][entity]") {
  giants c;
  Note note;
  note.set_from("too long");
  CHECK(c.call<giant>("k", note).get().code() == errc::key_too_long);
}

} // namespace probe
