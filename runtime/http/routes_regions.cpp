#include <troupe/runtime/http/answering.hpp>
#include <troupe/runtime/http/json_body.hpp>
#include <troupe/runtime/http/redaction.hpp>

#include <algorithm>
#include <initializer_list>
#include <limits>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

constexpr std::uint32_t weight_max = 1'000'000;

milliseconds get_regions(api_call& call, respond done) {
  auto list = json::array();
  for (auto& row : call.backend.regions())
    list.push_back(to_json(row));
  done(api_answer{200, to_line(with_age({{"regions", std::move(list)}},
                                        call.backend.health()))});
  return {};
}

milliseconds get_region(api_call& call, respond done) {
  auto view = call.backend.region(call.args[0]);
  if (view)
    for (auto& row : view->partitions)
      redact(call.who, call.args[0], row.failure);
  if (view)
    done(api_answer{200,
                    to_line(with_age(to_json(*view), call.backend.health()))});
  else
    done(to_answer(region_not_found(call.args[0])));
  return {};
}

template <class T>
bool read_number(const json& x, T& to, T min = 0) {
  if (!x.is_number_unsigned() || x.get<std::uint64_t>() < min
      || x.get<std::uint64_t>() > std::numeric_limits<T>::max())
    return false;
  to = x.get<T>();
  return true;
}

/// `{"3": 200, "4": 50}`: partition and weight.
bool read_weights(const json& x, std::map<partition_id, std::uint32_t>& to) {
  if (!x.is_object())
    return false;
  for (auto& [name, value] : x.items()) {
    auto p = parse_number("weights", name);
    std::uint32_t weight = 0;
    if (!p || *p > std::numeric_limits<partition_id>::max()
        || !read_number(value, weight, 1u) || weight > weight_max)
      return false;
    to[static_cast<partition_id>(*p)] = weight;
  }
  return true;
}

bool read_options(const json& x, std::map<std::string, std::string>& to) {
  if (!x.is_object())
    return false;
  for (auto& [name, value] : x.items()) {
    if (!value.is_string())
      return false;
    to[name] = value.get<std::string>();
  }
  return true;
}

bool read_names(const json& x, std::vector<std::string>& to) {
  if (!x.is_array())
    return false;
  for (auto& name : x) {
    if (!name.is_string() || name.get_ref<const std::string&>().empty())
      return false;
    to.push_back(name.get<std::string>());
  }
  return true;
}

bool read_one_of(const json& x, std::initializer_list<std::string_view> all,
                 std::string& to) {
  if (!x.is_string())
    return false;
  to = x.get<std::string>();
  return std::find(all.begin(), all.end(), to) != all.end();
}

bool read_flag(const json& x, bool& to) {
  if (x.is_boolean())
    to = x.get<bool>();
  return x.is_boolean();
}

/// What a body may say of a region.
struct change_member {
  std::string_view name;
  bool (*read)(const json& value, region_change& to);
  const char* hint;
};

constexpr change_member change_members[] = {
    {"partitions",
     [](const json& x, region_change& to) {
       return read_number(x, to.partitions, 1u);
     },
     "write a number from 1"},
    {"weights",
     [](const json& x, region_change& to) {
       return read_weights(x, to.weights);
     },
     R"(write {"PARTITION": WEIGHT}, 1 to 1000000)"},
    {"strategy",
     [](const json& x, region_change& to) {
       if (x.is_string())
         to.strategy = x.get<std::string>();
       return !to.strategy.empty();
     },
     "write a strategy's name"},
    {"strategy_options",
     [](const json& x, region_change& to) {
       return read_options(x, to.strategy_options);
     },
     R"(write {"NAME": "VALUE"})"},
    {"roles",
     [](const json& x, region_change& to) {
       return read_names(x, to.roles.emplace());
     },
     R"(write ["NAME"], or [] for every node)"},
    {"keep_running",
     [](const json& x, region_change& to) {
       return read_flag(x, to.keep_running.emplace());
     },
     "write true or false"},
    {"overrun",
     [](const json& x, region_change& to) {
       return read_one_of(x, {"wait", "fence", "exit"}, to.overrun);
     },
     R"(write "wait", "fence" or "exit")"},
    {"wants",
     [](const json& x, region_change& to) {
       return read_options(x, to.wants.emplace());
     },
     R"(write {"10-63": "gpu=a100"}, all of them, or {} for none)"},
    {"spill",
     [](const json& x, region_change& to) {
       if (x.is_string())
         to.spill = x.get<std::string>();
       return !to.spill.empty();
     },
     R"(write a time, as "60s", or "never")"},
    {"copies_min",
     [](const json& x, region_change& to) {
       return read_number(x, to.copies_min, 1u) && to.copies_min <= 3;
     },
     "write 1, 2 or 3"},
    {"grows_to",
     [](const json& x, region_change& to) {
       return read_number(x, to.grows_to.emplace(), 0u);
     },
     "write a number of partitions, or 0 for no automatic growth"},
    {"if_version",
     [](const json& x, region_change& to) {
       return read_number(x, to.if_version, std::uint64_t{1});
     },
     "GET the region, and write its \"version\""},
    {"force",
     [](const json& x, region_change& to) { return read_flag(x, to.force); },
     "write true or false"},
    {"dry_run",
     [](const json& x, region_change& to) { return read_flag(x, to.dry_run); },
     "write true or false"},
};

result<region_change> parse_change(const api_call& call) {
  region_change out;
  out.region = call.args[0];
  if (!call.backend.partition_count(out.region))
    return region_not_found(out.region);
  auto members = split_json_object(call.body);
  if (!members)
    return members.error();
  std::string names;
  for (auto& one : change_members) {
    names += (names.empty() ? "" : ", ") + std::string{one.name};
    auto said = members->find(std::string{one.name});
    if (said == members->end())
      continue;
    if (!one.read(json::parse(said->second), out))
      return api_error{api_errc::malformed,
                       '"' + said->first + "\" has an invalid value", one.hint};
    members->erase(said);
  }
  if (!members->empty())
    return api_error{api_errc::malformed,
                     "the body has an unknown member \""
                         + members->begin()->first + '"',
                     "it takes " + names};
  if (out.strategy.empty() && !out.strategy_options.empty())
    return api_error{api_errc::malformed,
                     "\"strategy_options\" without \"strategy\"",
                     "name the strategy that they are for"};
  if (out.partitions == 0 && out.weights.empty() && out.strategy.empty()
      && !out.roles && !out.keep_running && out.overrun.empty() && !out.wants
      && out.spill.empty() && out.copies_min == 0 && !out.grows_to)
    return api_error{
        api_errc::malformed, "the body changes nothing",
        "give partitions, weights, a strategy, roles, "
        "keep_running, overrun, wants, spill, copies_min or grows_to"};
  return out;
}

/// Weights only move work about; programs may feel the rest.
role needed_for(const region_change& x) {
  bool more = x.partitions != 0 || !x.strategy.empty() || x.roles
              || x.keep_running || !x.overrun.empty() || x.force || x.wants
              || !x.spill.empty() || x.copies_min != 0 || x.grows_to;
  return more && !x.dry_run ? role::admin : role::operate;
}

milliseconds post_region(api_call& call, respond done) {
  auto change = parse_change(call);
  if (change)
    if (auto no = refusal_of(call, needed_for(*change)))
      change = std::move(*no);
  if (!change)
    done(to_answer(change.error()));
  else if (change->dry_run)
    call.backend.try_region(std::move(*change),
                            answering<region_trial>(std::move(done), 200));
  else
    call.backend.configure(call.who, std::move(*change),
                           answering<region_changed>(std::move(done), 200));
  return change ? call.limits.command_timeout : milliseconds{};
}

result<bool> parse_force(const api_call& call) {
  bool force = false;
  if (call.body.empty())
    return force;
  auto members = split_json_object(call.body);
  if (!members)
    return members.error();
  for (auto& [name, raw] : *members)
    if (name != "force" || !read_flag(json::parse(raw), force))
      return api_error{api_errc::malformed,
                       '"' + name + "\" has an invalid value",
                       R"(send no body, or {"force": true})"};
  return force;
}

milliseconds post_delete(api_call& call, respond done) {
  auto force = parse_force(call);
  if (!force) {
    done(to_answer(force.error()));
    return {};
  }
  call.backend.delete_region(call.who, call.args[0], *force,
                             answering<region_changed>(std::move(done), 200));
  return call.limits.command_timeout;
}

} // namespace

std::span<const route> region_routes() {
  static const route table[] = {
      {"GET",
       "/v1/regions",
       role::read,
       {},
       get_regions,
       {"listRegions",
        "All regions, with the number of partitions in each stage.", "", 200,
        "RegionList"}},
      {"GET",
       "/v1/regions/{region}",
       role::read,
       {},
       get_region,
       {"getRegion",
        "A region's options and hosts, and the owner of each partition.", "",
        200, "Region"}},
      {"POST",
       "/v1/regions/{region}",
       role::operate,
       {},
       post_region,
       {"changeRegion",
        "Changes partition weights or, with the `admin` role, region options.",
        "RegionChange", 200, "RegionChanged"}},
      {"POST",
       "/v1/regions/{region}/delete",
       role::admin,
       {},
       post_delete,
       {"deleteRegion",
        "Deletes a region and all its data. The body `{\"force\": true}` "
        "deletes it even if members are still listed as its hosts.",
        "RegionDeletion", 200, "RegionChanged"}},
  };
  return table;
}

} // namespace troupe::http
