// The threads, records and transfers of objects. The random simulations run
// objects too.
#include <ranges>

#include <test/entity_objects.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/proto/entity.pb.h>

#include "random_faults.hpp"
#include "transaction_calls.hpp"

namespace probe {

using namespace troupe::entities;
using troupe::errc;
using troupe::test::bytes_object;

namespace {

struct object_world : world {
  explicit object_world(std::uint64_t seed = 1, size_limits sizes = {})
      : world(seed, {.sizes = with_small_objects(sizes), .has_objects = true}) {
    evicts_objects = false;
  }

  void grow(const std::string& key, std::uint32_t bytes, std::uint64_t id = 1) {
    auto request = step(id);
    request.set_ballast_bytes(bytes);
    auto done = start_step(key, request);
    run_for(1ms);
    run_until_quiet(*this, 1000);
    run_for(1s); // for the survey
    REQUIRE(*done == errc::none);
  }

  /// A step that was deferred counts as `none`.
  std::shared_ptr<std::optional<errc>> start_step(const std::string& key,
                                                  const Step& request) {
    auto code = std::make_shared<std::optional<errc>>();
    entity_port().start(
        {.kind = item_kind::call,
         .region = recorder::name,
         .key = key,
         .type = name_of<Step>(),
         .payload = request.SerializeAsString(),
         .done = [code](const outcome& result) { *code = result.code; }});
    return code;
  }

  std::pair<errc, std::string> control(const std::string& key,
                                       std::string_view type,
                                       std::string payload = {}) {
    std::pair<errc, std::string> reply;
    entity_port().start_and_wait(
        {.kind = item_kind::control,
         .region = recorder::name,
         .key = key,
         .type = type,
         .payload = std::move(payload),
         .done = [&](const outcome& result) {
           reply = {result.code, std::string{result.bytes}};
         }});
    return reply;
  }

  /// Of the key's partition. `between` follows each page.
  std::vector<troupe::proto::EntityRecord>
  export_records(const std::string& key, const std::function<void()>& between) {
    std::vector<troupe::proto::EntityRecord> all;
    troupe::proto::ScanEntities request;
    request.set_records(true);
    request.set_limit(page_keys_max);
    request.set_modulus(initial_partitions);
    do {
      troupe::proto::EntityPage page;
      auto [code, bytes] = control(key, scan_type, request.SerializeAsString());
      REQUIRE(code == errc::none);
      REQUIRE(page.ParseFromString(bytes));
      all.insert(all.end(), page.records().begin(), page.records().end());
      request.set_from(page.next());
      between();
    } while (!request.from().empty());
    return all;
  }

  errc import_record(const troupe::proto::EntityRecord& record) {
    return control(record.key(), import_type, record.SerializeAsString()).first;
  }
};

} // namespace

TEST_CASE("objects: a load holds up its key alone [INV-OBJECT-4]",
          "[sim][entity]") {
  object_world w;
  auto large = key_in(0), other = key_in(0, 1);
  w.grow(large, 5000);
  w.restart(0);
  w.holds_object_work = true;
  w.start_step(large, step(2));
  auto beside = w.start_step(other, step(3, {large}));
  for (int i = 0; i < 5; ++i)
    w.run_for(10ms);
  CHECK(*beside == errc::none);
  CHECK(w.host_of(large).data().queues().total_of().items == 2);
  w.holds_object_work = false;
  run_until_quiet(w, 1000);
  auto record = w.record_of(large);
  CHECK(ids_in(record.steps()) == ids{1, 2});
  CHECK(ids_in(record.notes()) == ids{3});
}

TEST_CASE("objects: a loaded one awaits its calls for a second [INV-OBJECT-5]",
          "[sim][entity]") {
  object_world w;
  auto key = key_in(0);
  w.grow(key, 5000);
  w.restart(0);
  auto& objects = *w.host_of(key).objects();
  REQUIRE(w.host_of(key).must_wait(key));
  while (!objects.is_idle())
    w.run_for(1ms);
  CHECK_FALSE(objects.oldest_use());
  w.run_for(1s);
  CHECK(objects.oldest_use());
}

TEST_CASE("objects: backpressure refuses without a rebuild", "[sim][entity]") {
  object_world w{1, {.backlog_bytes = 20'000, .flow_bytes = 600}};
  auto key = key_in(0);
  w.grow(key, 5000);
  w.service = [](auto&) { return effect_fate::hangs; };
  auto request = step(2);
  request.set_work(true);
  request.set_ballast_bytes(5000);
  std::size_t refused = 0;
  for (int i = 0; i < 600; ++i) {
    auto code = w.start_step(key, request);
    w.run_for(1ms);
    refused += *code == errc::overloaded;
  }
  CHECK(refused > 300);
  CHECK(w.host_of(key).data().counts().object_rebuilds == 0);
  w.service = [](auto&) { return effect_fate::succeeds; };
  run_until_quiet(w, 1000);
  auto record = w.record_of(key);
  CHECK(record.steps_size() < 200);
  CHECK(record.results_size() == record.steps_size() - 1);
  w.grow(key, 5000);
}

TEST_CASE("objects: an erasure leaves no record [INV-OBJECT-3]",
          "[sim][entity]") {
  object_world w{GENERATE(range(1U, 9U))};
  auto key = key_in(0);
  w.grow(key, 20'000);
  REQUIRE(w.control(key, erase_type).first == errc::none);
  w.restart(0);
  run_until_quiet(w, 1000);
  CHECK(w.host_of(key).data().census().count == 0);
  w.check_object_records();
  CHECK(w.record_of(key).ByteSizeLong() == 0);
}

TEST_CASE(
    "objects: an export has one state, while the object changes and moves",
    "[sim][entity]") {
  object_world w{GENERATE(range(1U, 9U))}, other{2};
  auto key = key_in(0);
  w.grow(key, 6000);
  w.grow(key_in(0, 1), 10);
  std::uint64_t id = 1;
  auto records = w.export_records(key, [&] {
    auto request = step(++id);
    request.set_ballast_bytes(6000);
    w.start_step(key, request);
    if (id == 6)
      w.restart(0);
    w.run_for(10ms);
  });
  REQUIRE(records.size() > 10);

  other.grow(key, 3000, 1000);
  for (std::size_t i = 0; auto& record : records) {
    for (int times = 1 + i % 2; times > 0; --times)
      REQUIRE(other.import_record(record) == errc::none);
    if (++i == 5) {
      other.grow(key, 3000, 1001); // the old object is still in use
      other.restart(0);
    }
  }
  other.grow(key, 6000, 2000);
  other.restart(0);
  auto steps = ids_in(other.record_of(key).steps());
  REQUIRE(steps.back() == 2000);
  steps.pop_back();
  CHECK(std::ranges::equal(steps, std::views::iota(1UZ, steps.size() + 1)));
  CHECK(other.record_of(key_in(0, 1)).steps_size() == 1);
  other.stall(2h);
  other.run_for(1s);
  run_until_quiet(other, 1000);
  other.check_object_records();
}

TEST_CASE("objects: incomplete or damaged pieces change nothing",
          "[sim][entity]") {
  object_world w, other{2};
  auto key = key_in(0);
  w.grow(key, 3000);
  auto records = w.export_records(key, [&] { w.run_for(10ms); });
  other.grow(key, 10, 7);
  CHECK(other.import_record(records.at(1)) == errc::conflict);
  records.at(1).mutable_value()->back() ^= 1;
  for (auto& record : records)
    CHECK(
        other.import_record(record)
        == (&record == &records.back() ? errc::malformed_message : errc::none));
  CHECK(ids_in(other.record_of(key).steps()) == ids{7});
  other.stall(2h);
  other.run_for(1s);
  run_until_quiet(other, 1000);
  other.check_object_records();
}

TEST_CASE(
    "objects: one that exceeds the limit keeps its events, and is reported",
    "[sim][entity]") {
  object_world w{1, {.snapshot_bytes = 2000}};
  auto key = key_in(0);
  auto degraded = [&] {
    auto& found = w.host_of(key).findings().result();
    return found ? found->objects.degraded : troubled_objects{};
  };
  w.grow(key, 3000);
  CHECK(degraded().key == key);
  CHECK(degraded().cause.contains("the limit is 2000"));
  w.restart(0);
  CHECK(w.record_of(key).ballast().size() == 3000);
  w.grow(key, 10);
  CHECK(degraded().count == 0);
}

TEST_CASE("objects: a hold commits after the kind of state has changed",
          "[sim][entity]") {
  auto& plain = typed_api<recorder>::type();
  three_parties all;
  all.w.set_lagging(all.partition(1), true);
  all.transaction({all.keys[0], all.keys[1]}).then([](auto) {});
  all.run_for(1);
  REQUIRE(all.is_held(0));
  all.w.set_type(troupe::test::with_objects(plain));
  all.w.restart(all.partition(0));
  all.w.set_lagging(all.partition(1), false);
  run_until_quiet(all.w);
  all.w.deploy(plain);
  for (int i : {0, 1})
    CHECK(ids_in(all.w.record_of(all.keys[i]).steps()) == ids{1});
}

TEST_CASE("objects: below map level 17 nothing is stored", "[sim][entity]") {
  world w{1, {.format = partition_format::oldest}};
  sim_caller caller{w, 0};
  auto key = key_in(0);
  w.call<recorder>(key, step(1)).get().value();
  w.deploy(troupe::test::with_objects(typed_api<recorder>::type()));
  CHECK(w.call<recorder>(key_in(1), step(2)).get().code() == errc::conflict);
  caller.start_and_wait([] {
    auto request = migration_call(recorder::name, "renewal", renew_type, "");
    request.done = [](const outcome& x) { REQUIRE(x.code == errc::none); };
    return request;
  }());
  w.run_for(1s);
  CHECK_THAT(w.host_of(key).data().views().all().begin()->second.error,
             troupe::test::has_text("map level 17"));
}

TEST_CASE("objects: an idle one leaves the memory", "[sim][entity]") {
  object_world w;
  auto key = key_in(0);
  w.grow(key, 3000);
  w.record_of(key);
  auto& cache = w.host_of(key).objects()->cache();
  w.run_for(4min);
  CHECK(cache.bytes() > object_memory_factor * 3000);
  w.run_for(2min);
  CHECK(cache.size() == 0);
  CHECK(cache.bytes() == 0);
}

} // namespace probe
