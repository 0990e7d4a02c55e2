// The JSON bodies of the built-in routes. A test checks real responses against
// them.
//
// Each member is `name:type`, and `name?:type` if it may be absent. A type is
// text, int, number, bool, any, a|b (one of these texts), Name, [type] (an
// array), {type} (an object with any keys) or type? (it may be null).
#include <sstream>

#include <troupe/runtime/http/openapi.hpp>

namespace troupe::http {

namespace {

#define TROUPE_VIEW_AGE " quorum:bool age_ms:int has_map?:bool"
#define TROUPE_RATES                                                           \
  " calls_per_second:number errors_per_second:number p50_ms:number? "          \
  "p99_ms:number?"

constexpr std::pair<const char*, const char*> body_types[] = {
    {"Error",
     "error:text detail:text hint:text retry_after?:int has_map?:bool"},
    {"Empty", ""},

    {"Status",
     "cluster_id:text leader:text? term:int map_version:int map_level:int "
     "map_level_newest:int voters:[text] learners:[text] lease_ms:number "
     "version:text node:OwnNode messages:MessageCounts "
     "degraded:[Degraded]" TROUPE_VIEW_AGE},
    {"OwnNode",
     "id:int name:text incarnation:int address:text http:text role:text "
     "status:text roles:[text] labels:{text} weight:number uptime_s:number"},
    {"MessageCounts",
     "accepted:int settled:int unknown:int under_way:int delivered:int "
     "processed:int answered:int sent:int returned:int held:int held_bytes:int "
     "dropped:{int}"},
    {"Degraded", "region:text level:text seconds:number"},
    {"NodeList", "nodes:[Node]" TROUPE_VIEW_AGE},
    {"Node",
     "id:int name:text incarnation:int address:text http:text roles:[text] "
     "labels:{text} weight:number status:text member:text? partitions:{int} "
     "version:text reserved:bool failed_starts?:[FailedStarts]"},
    {"FailedStarts", "region:text partitions:int failure:text"},
    {"Health", "healthy:bool problems:[Problem]" TROUPE_VIEW_AGE},
    {"Problem", "urgent:bool what:text step:text remark:bool"},
    {"SettingList", "settings:[Setting]"},
    {"Setting", "name:text value:text unit:text default:text description:text "
                "applies:text? from:text? next:text?"},

    {"RegionList", "regions:[RegionSummary]" TROUPE_VIEW_AGE},
    {"RegionSummary", "region:text settings:RegionSettings unassigned:int "
                      "starting:int running:int pausing:int parked:int"},
    {"RegionSettings",
     "partitions:int strategy:text strategy_options:{text} roles:[text] "
     "keep_running:bool overrun:text durability:text wants:{text} spill:text "
     "copies_min:int grows_to?:int"},
    {"Region", "region:text version:int settings:RegionSettings hosts:[text] "
               "partitions:[Partition] other_keys?:[text] "
               "growing?:Growth" TROUPE_VIEW_AGE},
    {"Growth", "partitions:int target:int"},
    {"Partition",
     "partition:int owner:text? epoch:int? "
     "stage:unassigned|starting|running|pausing "
     "next?:text weight?:int quarantined?:bool suspended?:text blocked?:text "
     "failure?:text state_on?:text keepers?:[text] keepers_left?:[text] "
     "learner?:text wants?:text unmet?:text parked?:bool"},
    {"RegionChange",
     "partitions?:int weights?:{int} strategy?:text strategy_options?:{text} "
     "roles?:[text] keep_running?:bool overrun?:wait|fence|exit wants?:{text} "
     "spill?:text copies_min?:int grows_to?:int if_version?:int force?:bool "
     "dry_run?:bool"},
    {"RegionChanged", "region:text map_version:int dry_run?:bool change?:text "
                      "waiting_for?:text? moves?:[Move]"},
    {"RegionDeletion", "force?:bool"},
    {"RegionSchema", "region:text kind:entities|partition_actors state:text? "
                     "messages:[Method] types:{TypeDefinition}"},
    {"Method", "type:text reply:text? read_only:bool procedure:bool"},
    {"TypeDefinition", "fields?:[Field] values?:[text]"},
    {"Field", "name:text json_name:text number:int type:text oneof?:text"},

    {"Ping", "partition:int node:text epoch:int? hops:int path:[text]"},
    {"SendRequest", "type:text message:any timeout_ms?:int mode?:ask|tell"},
    {"SendReply", "type:text? message:any node:text? partition:int epoch:int? "
                  "path:[text] detail?:text"},

    {"Caller", "name:text roles:[text] send:[text] data:[text]"},
    {"RegionMap", "region:text nodes:[text] owners:[int] stages:text"},
    {"Activity", "step_ms:int points:[ActivityPoint] regions:[RegionActivity] "
                 "nodes:[NodeActivity]"},
    {"ActivityPoint", "time_ms:int" TROUPE_RATES},
    {"RegionActivity", "region:text outbox_messages:int parked_messages:int "
                       "late_timers:int" TROUPE_RATES},
    {"NodeActivity",
     "node:text cpu:number calls_per_second:number memory_bytes:int "
     "memory_limit_bytes:int disk_free_bytes:int disk_bytes:int"},

    {"Load", "nodes:[LoadRow] partitions:[LoadRow] keys:[LoadRow]"},
    {"LoadRow", "node:text? calls_per_second:number busy:number region?:text "
                "partition?:int stored_bytes?:int key?:text"},
    {"Plan", "map_version:int waiting_for:text? moves:[Move]"},
    {"Move",
     "region:text partition:int from:text? to:text? reason?:text epoch?:int?"},
    {"MoveRequest",
     "region:text partition:int to:text empty?:bool accept_loss?:bool"},
    {"NodeCommand",
     "node:text status:text partitions:int begin_empty?:int last_copies?:int"},
    {"Reloaded", "node:text taken:[text] waiting:[text]"},
    {"UpgradeFinished", "map_version:int"},

    {"FeedList", "feeds:[Feed]"},
    {"Feed",
     "region:text stream:text state:reading|paused|waiting|unknown why:text? "
     "reader?:text? position?:int lag?:int last?:int oldest_s?:number? "
     "behind?:int failing?:[FailingMessage]"},
    {"FailingMessage", "partition:int number:int tries:int why:text"},

    {"EntityPage", "keys:[text] next:text?"},
    {"Entity",
     "stored:bool state:EntityItem maps:[EntityMap] timers:[EntityItem] "
     "effects:[EntityItem] parked:[EntityItem] parked_count:int "
     "attempts:int last_error:text?"},
    {"EntityMap", "name:text type:text size:int"},
    {"EntityItem", "type:text message:any detail?:text name?:text due_ms?:int "
                   "period_ms?:int id?:text number?:int timer?:text?"},
    {"Imported", "records:int"},
};

#undef TROUPE_VIEW_AGE
#undef TROUPE_RATES

json member_schema(std::string_view type) {
  auto inner = [&] { return member_schema(type.substr(1, type.size() - 2)); };
  if (type.ends_with('?')) {
    auto out = member_schema(type.substr(0, type.size() - 1));
    out["nullable"] = true;
    return out;
  }
  if (type.starts_with('['))
    return {{"type", "array"}, {"items", inner()}};
  if (type.starts_with('{'))
    return {{"type", "object"}, {"additionalProperties", inner()}};
  if (type == "any")
    return json::object();
  if (type == "int")
    return {{"type", "integer"}, {"format", "int64"}};
  if (type == "number" || type == "bool")
    return {{"type", type == "bool" ? "boolean" : "number"}};
  if (type.front() < 'a')
    return schema_reference("troupe." + std::string{type});
  json out{{"type", "string"}};
  std::istringstream values{std::string{type}};
  for (std::string one; type != "text" && std::getline(values, one, '|');)
    out["enum"].push_back(one);
  return out;
}

} // namespace

json schema_reference(const std::string& name) {
  return {{"$ref", "#/components/schemas/" + name}};
}

json builtin_schemas() {
  json all;
  for (auto [name, definition] : body_types) {
    json object{{"type", "object"}, {"properties", json::object()}};
    std::istringstream members{definition};
    for (std::string member; members >> member;) {
      auto field = member.substr(0, member.find_first_of("?:"));
      object["properties"][field] =
          member_schema(member.substr(member.find(':') + 1));
      if (member[field.size()] == ':')
        object["required"].push_back(field);
    }
    all["troupe." + std::string{name}] = std::move(object);
  }
  return all;
}

} // namespace troupe::http
