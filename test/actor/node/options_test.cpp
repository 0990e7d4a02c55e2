#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <test/catch.hpp>

#include <troupe/runtime/node_options.hpp>

using namespace troupe;

namespace {

struct any_value {
  template <class T>
  operator T() const;
};

template <class T, class... Values>
constexpr std::size_t field_count() {
  if constexpr (requires { T{Values{}..., any_value{}}; })
    return field_count<T, Values..., any_value>();
  else
    return sizeof...(Values);
}

std::string value_of(const node_options& options, const std::string& name) {
  for (auto& row : settings_of(options))
    if (row.name == name)
      return row.value;
  return "(none)";
}

} // namespace

TEST_CASE("node options: lists may have spaces", "[actor][node]") {
  node_options options;
  REQUIRE_FALSE(set_setting(options, "join=a:1, b:2 ,"));
  CHECK(options.join == std::vector<std::string>{"a:1", "b:2"});
}

TEST_CASE("node options: each field has a row, which sets it and nothing else",
          "[actor][node]") {
  auto rows = settings_of({});
  // `settings` and `tls` are structs of others, and neither `configure_caf` nor
  // `sources` is an option. "preset" has no field.
  CHECK(rows.size()
        == field_count<node_options>() - 4 + field_count<cluster_settings>()
               + field_count<tls_options>() + 1);
  for (auto& row : rows) {
    CAPTURE(row.name, row.unit);
    CHECK((row.applies == "restart" || row.applies == "cluster"
           || row.applies.starts_with("at once")));
    CHECK_FALSE(row.description.empty());
    if (row.name == "preset")
      continue;
    bool number =
        !row.value.empty()
        && row.value.find_first_not_of("0123456789") == row.value.npos;
    auto other = number ? std::to_string(std::stoull(row.value) + 1)
                 : row.name == "labels"     ? "a=1,b=x=y"
                 : row.name == "log"        ? "debug"
                 : row.name == "tls.mode"   ? "allow"
                 : row.name == "log_format" ? "json"
                 : row.value == "true"      ? "false"
                 : row.value == "false"     ? "true"
                                            : "a,b";
    node_options changed;
    REQUIRE_FALSE(set_setting(changed, row.name + "=" + other));
    for (auto& after : settings_of(changed))
      CHECK(after.name + "=" + after.value
            == after.name + "="
                   + (after.name == row.name ? other : after.standard));
  }
}

TEST_CASE("node options: a name is as good for an environment variable",
          "[actor][node]") {
  std::set<std::string> variables;
  for (auto& row : settings_of({})) {
    auto name = row.name;
    std::replace(name.begin(), name.end(), '.', '_');
    CAPTURE(name);
    CHECK(variables.insert(name).second);
    // Kubernetes sets TROUPE_PORT and others for a service named troupe.
    for (auto taken : {"port", "service"})
      CHECK(name.find(taken) != 0);
  }
  node_options options;
  REQUIRE_FALSE(set_setting(options, "http_listen=127.0.0.1:1"));
  REQUIRE_FALSE(set_setting(options, "hold.bytes.max=5"));
  CHECK(options.http == "127.0.0.1:1");
  CHECK(options.settings.hold_bytes_max == 5);
  CHECK(set_setting(options, "http=1").code == errc::invalid_setting);
  CHECK(set_setting(options, "labels=a").hint == "write it as name=value,...");
  CHECK(set_setting(options, "weight=1000001").hint
        == "it takes a number from 0 to 1000000");
  CHECK(value_of(options, "http.listen") == "127.0.0.1:1");
}

TEST_CASE("node options: presets are sound, and the death of a leader stops no "
          "known route with any",
          "[actor][node]") {
  for (auto name : {"normal", "fast", "wan"}) {
    CAPTURE(name);
    auto found = settings_preset(name);
    REQUIRE(found);
    node_options options;
    options.settings = *found;
    auto why = check(options);
    INFO(why.detail);
    CHECK_FALSE(why);
    auto& s = *found;
    // A lease outlasts the longest election and the heartbeats around it.
    CHECK(s.lease - s.handler_budget > s.election_max + 2 * s.heartbeat);
    // Two clocks whose rates differ by 2 %, and the timers' steps.
    CHECK(s.margin >= s.lease / 25 + 2 * s.tick);
    // What is held outlasts a failover, a stop, and the wait for a fence's
    // answer.
    CHECK(s.held_message > 2 * (s.lease + s.margin));
    CHECK(s.held_message > s.fence_deadline);
    CHECK(s.held_message > s.stop_deadline);
    CHECK(s.move_step > 2 * (s.lease + s.margin));
  }
  CHECK_FALSE(settings_preset("slow"));
  CHECK_FALSE(settings_preset(""));
}

TEST_CASE("node options: a preset is printed, and single settings change it",
          "[actor][node]") {
  node_options options;
  options.settings = *settings_preset("fast");
  REQUIRE_FALSE(set_setting(options, "margin=45"));
  auto value = [&](const std::string& name) {
    for (auto& row : settings_of(options))
      if (row.name == name)
        return row.value + " not " + row.standard + ' ' + row.unit;
    return std::string{};
  };
  CHECK(value("heartbeat") == "15 not 100 ms");
  CHECK(value("election_min") == "100 not 350 ms");
  CHECK(value("election_max") == "200 not 700 ms");
  CHECK(value("lease") == "300 not 1000 ms");
  CHECK(value("margin") == "45 not 100 ms");
  CHECK(value("drain") == "60000 not 60000 ms");
}

TEST_CASE("node options: an address that nobody can dial is refused",
          "[actor][node]") {
  for (auto listen : {"0.0.0.0:7101", "[::]:7101"}) {
    node_options options;
    options.listen = listen;
    auto why = check(options);
    CHECK(why.code == errc::invalid_setting);
    CHECK(why.hint.find("advertise") != std::string::npos);
    options.advertise = "n1.example:7101";
    CHECK_FALSE(check(options));
  }
}

TEST_CASE("node options: a name of several nodes counts for no founder",
          "[actor][node]") {
  auto joins = [](std::vector<std::string> join, std::uint32_t expect = 0) {
    node_options options;
    options.join = std::move(join);
    options.expect = expect;
    return check(options);
  };
  CHECK_FALSE(joins({"dns+pods.test:7101"}));
  CHECK_FALSE(joins({"n1.pods.test:7101", "dns+pods.test:7101"}, 1));
  auto why = joins({"dns+pods.test:7101"}, 1);
  CHECK(why.detail == "expect is 1, but join lists 0");
  CHECK(why.hint.find("a dns+ entry does not count") != std::string::npos);
  CHECK(joins({"n1.pods.test:7101", "dns+pods.test:7101"}, 2).detail
        == "expect is 2, but join lists 1");
  CHECK(joins({"a:1", "a:1"}, 2).detail == "expect is 2, but join lists 1");
  CHECK(joins({"a:1", "b:1"}, 1).detail.ends_with("two groups could form"));
  CHECK_FALSE(joins({"a:1", "b:1", "c:1"}, 2));
  for (auto wrong : {"dns+", "dns+pods.test", "dns+:7101", "dns+pods.test:x"}) {
    why = joins({wrong});
    CHECK(why.detail
          == '\'' + std::string{wrong}
                 + "' in the join list is not an address");
    CHECK(why.hint.find("dns+host:port") != std::string::npos);
  }
}

TEST_CASE("node options: HTTP is told to others by an address that they can "
          "use",
          "[actor][node]") {
  node_options options;
  options.http_advertise = "n1.example:80";
  CHECK(check(options).detail == "http.advertise is set without http.listen");
  options.http = "0.0.0.0:8101";
  CHECK_FALSE(check(options));
  for (auto nobodys : {"0.0.0.0:8101", "[::]:80", "n1.example"}) {
    options.http_advertise = nobodys;
    CHECK(check(options).code == errc::invalid_setting);
  }
  options.http_advertise.clear();
  options.http_hosts = {"n1.example", "*.example", "n1.example:8101", "::1"};
  CHECK_FALSE(check(options));
  options.http_hosts = {"http://n1.example/"};
  CHECK(check(options).code == errc::invalid_setting);
}

TEST_CASE("node options: times that do not fit together are refused with what "
          "to do",
          "[actor][node]") {
  auto refused = [](std::vector<std::string> changes) {
    node_options options;
    for (auto& one : changes)
      REQUIRE_FALSE(set_setting(options, one));
    return check(options).detail;
  };
  auto says = [&](std::vector<std::string> changes, const char* text) {
    auto got = refused(std::move(changes));
    CAPTURE(got, text);
    CHECK(got.find(text) != std::string::npos);
  };
  CHECK(refused({}).empty());
  says({"heartbeat=5", "tick=10"}, "shorter than a tick");
  says({"election_max=600"}, "not twice election_min");
  says({"heartbeat=40", "election_min=100", "election_max=200"},
       "three heartbeats");
  CHECK(refused({"election_min=100", "election_max=200"}).empty());
  says({"heartbeat=60", "lease=100"}, "lease is not longer");
  CHECK(refused({"lease=100"}).empty());
  says({"margin=9"}, "hundredth of the lease");
  CHECK(refused({"margin=10"}).empty());
  says({"frame_bytes_max=2097152", "heartbeat_facts_max=65537"},
       "a heartbeat of heartbeat_facts_max");
  CHECK(refused({"frame_bytes_max=2097152"}).empty());
}
