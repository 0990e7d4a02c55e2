// Partitions that earlier formats have left behind.
#include <test/recorded.hpp>

#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;
using namespace std::string_view_literals;
using namespace troupe::entities;

namespace {

// The recorded senders. Each has messages for the receiver and effects in its
// outbox, and parked messages from the first key of partition 1.
constexpr unsigned senders = 6;
constexpr unsigned parked_each = 3;

void start_from(world& w, const recorded::Split& split,
                const recorded::Split::Moment& moment) {
  std::vector<world::partition_log> logs;
  for (int p = 0; p < moment.lengths_size(); ++p) {
    auto& log = logs.emplace_back();
    for (auto& one : split.logs(p).entries())
      if (log.size() < moment.lengths(p))
        log.emplace_back(troupe::epoch{one.epoch()}, one.writes());
  }
  w.restore({{world::initial_partitions, moment.count()},
             static_cast<std::uint32_t>(logs.size()),
             static_cast<troupe::split_phase>(moment.phase())},
            logs);
  for (unsigned node = 0; node < world::nodes; ++node) {
    w.apply_map(node);
    w.restart_node(node);
  }
}

void check_senders(world& w, unsigned steps_min) {
  auto receiver = w.record_of(key_in(2));
  CHECK(receiver.out_of_order() == 0);
  for (unsigned i = 0; i < senders; ++i) {
    auto sender = w.record_of(key_in(0, i));
    CHECK(std::cmp_greater_equal(sender.steps_size(), steps_min));
    CHECK(std::cmp_equal(receiver.received().at(key_in(0, i)),
                         sender.steps_size()));
    CHECK(sender.results_size() == sender.steps_size());
    CHECK(sender.notes_size() == parked_each);
    CHECK(sender.out_of_order() == 0);
  }
}

} // namespace

TEST_CASE("old formats: a split finishes from each of its steps "
          "[INV-UPGRADE-4] [INV-SPLIT-5]",
          "[sim][entity]") {
  auto all = troupe::test::read_recorded<recorded::Splits>("splits.bin");
  std::uint64_t seed = 0;
  for (auto& split : all.splits())
    for (auto& moment : split.moments()) {
      CAPTURE(split.origin(), ++seed);
      world w{seed,
              {.split = {.page_records = 2},
               .sizes = {.page_records = 2},
               .format = seed % 3 == 0 ? partition_format::oldest
                                       : partition_format::newest}};
      std::optional<broken_handlers> broken{std::in_place};
      w.hurry = 1;
      start_from(w, split, moment);
      w.set_writable(2, false);
      for (int round = 0; round < 150; ++round) {
        w.run_round(10ms);
        if (seed % 2 == 0 && round < 20) // during the conversion
          w.restart(round % 2 == 0 ? 0 : w.partitions() - 1);
      }
      // These must not overtake the messages in the parent's outbox.
      for (unsigned i = 0; i < senders; ++i) {
        auto next = step(1000 + i, {key_in(2)});
        next.set_work(true);
        REQUIRE(w.call<recorder>(key_in(0, i), next).get());
      }
      w.restart(0);
      w.set_writable(2, true);
      broken.reset();
      run_until_quiet(w);
      check_senders(w, moment.steps() + 1);
      for (unsigned i = 0; i < senders; ++i) // of the caller [INV-SPLIT-4]
        CHECK(w.host_of(key_in(0, i)).data().clients().find("1"));
    }
  CHECK(seed > 100);
}

TEST_CASE("old formats: many parked messages convert in small entries",
          "[sim][entity][long]") {
  constexpr int count = 100'000;
  world w{1};
  auto key = key_in(0);
  write_list parked{true};
  for (int n = 1; n <= count; ++n) {
    Note note;
    note.set_number(n);
    parked.put_record(
        table::old_inboxes, joined_fields(key, std::uint64_t(n)),
        joined_fields(name_of<Note>(), note.SerializeAsString(), ""sv));
  }
  auto log = w.log_of(0);
  log.emplace_back(log.back().first, parked.take());
  std::size_t largest = 0;
  w.observer = [&](auto&, auto entry) {
    largest = std::max(largest, entry.size());
  };
  broken_handlers broken;
  w.rewind(0, log);
  while (w.host_of(key).data().is_upgrading())
    w.run_for(1ms);
  CHECK(w.host_of(key).data().queues().get({key}).count == count);
  CHECK(largest < 2u << 20);
}

} // namespace probe
