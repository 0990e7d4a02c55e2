// A region changed by command, over what its programs say.
#include <algorithm>
#include <tuple>
#include <utility>

#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

std::uint32_t weight_of(std::uint32_t given) {
  return std::max(1u, given);
}

// Calls `f` for each option with its value in all of `xs`.
template <class F, class... Settings>
void each_option(F f, Settings&... xs) {
  f(xs.partitions...);
  f(std::tie(xs.strategy, xs.strategy_options)...);
  f(xs.roles...);
  f(xs.keep_running...);
  f(xs.overrun...);
  f(xs.wants...);
  f(xs.spill...);
  f(xs.copies_min...);
  f(xs.grows_to...);
}

std::string with_commas(const std::vector<std::string>& xs) {
  std::string out;
  for (auto& x : xs)
    out += (out.empty() ? "" : ",") + x;
  return out;
}

std::string or_none(std::string text) {
  return text.empty() ? "none" : text;
}

const char* on_off(bool x) {
  return x ? "on" : "off";
}

// As a shell takes it.
std::string for_shell(const std::string& text) {
  constexpr const char* plain = "abcdefghijklmnopqrstuvwxyz"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_=,./:";
  if (!text.empty() && text.find_first_not_of(plain) == text.npos)
    return text;
  std::string out = "'";
  for (char c : text)
    out += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return out + "'";
}

std::string wishes_text(const partition_wishes& all) {
  std::string out;
  for (auto& wish : all)
    out += (out.empty() ? "" : ",") + to_string(wish.of) + '=' + wish.label;
  return or_none(for_people(out, 200));
}

// What makes the region of the cluster as `wanted` says.
std::string command_for(const region_settings& wanted,
                        const region_settings& now) {
  auto out = "troupectl region " + for_shell(wanted.name);
  if (wanted.partitions != now.partitions)
    out += " --partitions " + std::to_string(wanted.partitions);
  if (wanted.strategy != now.strategy
      || wanted.strategy_options != now.strategy_options) {
    out += " --strategy " + for_shell(wanted.strategy);
    for (auto& [name, value] : wanted.strategy_options)
      out += ' ' + for_shell(name + '=' + value);
  }
  if (wanted.roles != now.roles)
    out += " --roles " + for_shell(with_commas(wanted.roles));
  if (wanted.keep_running != now.keep_running)
    out += std::string{" --keep-running "} + on_off(wanted.keep_running);
  if (wanted.overrun != now.overrun)
    out += " --overrun " + std::string{to_string(wanted.overrun)};
  if (wanted.wants != now.wants) {
    if (wanted.wants.empty())
      out += " --want ''";
    for (auto& wish : wanted.wants)
      out += " --want " + for_shell(to_string(wish.of) + '=' + wish.label);
  }
  if (wanted.spill != now.spill)
    out += " --spill " + spill_text(wanted.spill);
  if (wanted.copies_min != now.copies_min)
    out += " --copies-min " + std::to_string(wanted.copies_min);
  if (wanted.grows_to != now.grows_to)
    out += " --grows-to " + std::to_string(wanted.grows_to);
  return out;
}

// Names what a command asks for and the region does not have: empty if nothing.
std::string change_of(const region_record& region, const region_settings& next,
                      const proto::ConfigureRegion& cmd) {
  std::string out;
  auto add = [&](const std::string& text) {
    out += (out.empty() ? "" : ", ") + text;
  };
  auto& now = region.settings;
  auto before = now.entities ? region.growth.target : now.partitions;
  if (cmd.partitions() != 0 && cmd.partitions() != before)
    add(std::to_string(before) + " to " + std::to_string(cmd.partitions())
        + " partitions");
  if (next.strategy != now.strategy
      || next.strategy_options != now.strategy_options)
    add("strategy " + now.strategy + " to " + next.strategy);
  if (next.roles != now.roles)
    add("roles " + or_none(with_commas(now.roles)) + " to "
        + or_none(with_commas(next.roles)));
  if (next.keep_running != now.keep_running)
    add(std::string{"keep_running "} + on_off(next.keep_running));
  if (next.overrun != now.overrun)
    add("overrun " + std::string{to_string(now.overrun)} + " to "
        + std::string{to_string(next.overrun)});
  if (next.wants != now.wants)
    add("wants " + wishes_text(now.wants) + " to " + wishes_text(next.wants));
  if (next.spill != now.spill)
    add("spill " + spill_text(now.spill) + " to " + spill_text(next.spill));
  if (next.copies_min != now.copies_min)
    add("copies_min " + std::to_string(now.copies_min) + " to "
        + std::to_string(next.copies_min));
  if (next.grows_to != now.grows_to)
    add("grows_to " + std::to_string(now.grows_to) + " to "
        + std::to_string(next.grows_to));
  auto reweighted =
      std::count_if(cmd.weights().begin(), cmd.weights().end(), [&](auto& kv) {
        auto weight = kv.first < region.partitions.size()
                          ? region.partitions[kv.first].weight
                          : 1;
        return weight_of(kv.second) != weight;
      });
  if (reweighted > 0)
    add(std::to_string(reweighted)
        + (reweighted == 1 ? " weight" : " weights"));
  return out;
}

failure check_count(const region_record& region,
                    const proto::ConfigureRegion& cmd) {
  auto& now = region.settings;
  auto subject = "region '" + now.name + "' ";
  if (std::max(cmd.partitions(), cmd.grows_to()) > partitions_max)
    return {errc::invalid_setting,
            "a region has at most " + std::to_string(partitions_max)
                + " partitions",
            "choose a smaller number"};
  if (!now.entities && cmd.grows_to() > 0)
    return {errc::conflict,
            subject + "has partition actors, which cannot split",
            "only regions of entities grow by themselves"};
  if (now.entities && cmd.partitions() != 0
      && cmd.partitions() < now.partitions)
    return {errc::conflict,
            subject + "has " + std::to_string(now.partitions)
                + " partitions, and cannot shrink",
            "idle partitions cost little; to have fewer, run troupectl export "
                + now.name + ", and import the file into a new region"};
  return {};
}

} // namespace

// Of a process that runs one partition, the others being elsewhere.
static std::optional<partition_id> only_one(const region_settings& of) {
  for (partition_id p = 0; !of.wants.empty() && p < of.partitions; ++p)
    if (wanted_by(of.wants, p).empty())
      return of.wants.front().label == wished_elsewhere ? std::optional{p}
                                                        : std::nullopt;
  return std::nullopt;
}

failure other_settings(const region_settings& mine,
                       const region_settings& theirs) {
  if (auto before = only_one(theirs), now = only_one(mine);
      before && now && before != now)
    return {errc::conflict,
            "the data directory belongs to the process with number "
                + std::to_string(*before) + " of region '" + mine.name
                + "', and this one has number " + std::to_string(*now),
            "give each number a directory of its own"};
  if (mine.entities && theirs.entities && mine.partitions < theirs.partitions) {
    auto grown = mine;
    grown.partitions = theirs.partitions;
    return other_settings(grown, theirs);
  }
  bool fixed = mine.durable() != theirs.durable()
               || mine.entities != theirs.entities
               || (theirs.durable() && !theirs.entities
                   && mine.partitions != theirs.partitions);
  return {errc::conflict,
          "region '" + mine.name
              + "' has other settings: " + difference(mine, theirs),
          "start this node with the cluster's settings, or "
              + (fixed
                     ? "give the region another name: its content and "
                       "durability never "
                       "change, nor does the number of durable partition actors"
                     : "change those first: " + command_for(mine, theirs))};
}

bool region_record::agrees(const region_settings& mine) const {
  return mine.durable() == settings.durable() && options_agree(mine);
}

// A program names only the initial count of a region of entities, and one that
// only sends to it need not know that it has entities.
bool region_record::options_agree(const region_settings& declared) const {
  auto mine = declared;
  if (settings.entities) {
    if (mine.partitions > growth.target)
      return false;
    mine.partitions = settings.partitions;
    if (!std::exchange(mine.entities, true))
      mine.grows_to = settings.grows_to;
  }
  if (mine.entities != settings.entities)
    return false;
  if (mine == settings || (announced && mine == *announced))
    return true;
  if (!announced)
    return false;
  bool all = true;
  each_option(
      [&](auto&& said, auto&& now, auto&& before) {
        all = all && (said == now || before != now);
      },
      mine, settings, *announced);
  return all;
}

// Keys are spread over the number of partitions, so another number sends most
// keys to other partitions than those that have their state, and what is cut
// off ends with its state. Only a region that never ran takes that unforced.
command_result shard_map::on(apply_context& ctx,
                             const proto::ConfigureRegion& cmd) {
  auto* named = region(cmd.region());
  if (!named)
    return refuse(errc::unknown_region, "no region '" + cmd.region() + "'",
                  "list the regions with 'troupectl regions'");
  auto& region = regions_.at(named->id);
  auto next = region.settings;
  if (auto why = check_count(region, cmd))
    return {why, {}, {}};
  if (cmd.partitions() != 0 && !next.entities)
    next.partitions = cmd.partitions();
  if (cmd.has_grows_to())
    next.grows_to = cmd.grows_to();
  if (!cmd.strategy().empty()) {
    next.strategy = cmd.strategy();
    next.strategy_options = from_proto(cmd.strategy_options());
  }
  if (cmd.has_roles()) {
    next.roles.assign(cmd.roles().roles().begin(), cmd.roles().roles().end());
    std::sort(next.roles.begin(), next.roles.end());
  }
  if (cmd.has_keep_running())
    next.keep_running = cmd.keep_running();
  if (cmd.has_overrun() && cmd.overrun() <= 2)
    next.overrun = static_cast<overrun_policy>(cmd.overrun());
  if (cmd.has_wants())
    next.wants = from_proto(cmd.wants().wants());
  if (cmd.has_spill_ms())
    next.spill = spill_of(cmd.spill_ms());
  if (auto why = wishes_beyond(next.wants, next.partitions))
    return {why, {}, {}};
  if (cmd.copies_min() > 0)
    next.copies_min = std::min(cmd.copies_min(), region_settings::copies);
  for (auto& [partition, weight] : cmd.weights())
    if (partition >= next.partitions)
      return refuse(errc::partition_out_of_range,
                    "there is no partition " + std::to_string(partition)
                        + " among " + std::to_string(next.partitions),
                    "partitions are numbered from 0");
  auto change = change_of(region, next, cmd);
  if (change.empty())
    return {}; // said before, or by somebody else
  if (cmd.expected_version() != 0
      && cmd.expected_version() != region.version.value)
    return refuse(
        errc::conflict,
        "region '" + cmd.region() + "' is at version "
            + std::to_string(region.version.value) + ", not "
            + std::to_string(cmd.expected_version()),
        "the region was changed concurrently: read it again, and repeat the "
        "change with the new version if it is still needed");
  if (next.partitions != region.settings.partitions && next.durable())
    return refuse(
        errc::conflict,
        "region '" + cmd.region()
            + "' is durable: changing the number of partitions would separate "
              "keys from their state",
        "only regions of entities can split; add a region with another name "
        "and more partitions, and send it the state of each key");
  bool ran = std::any_of(region.partitions.begin(), region.partitions.end(),
                         [](auto& a) { return bool{a.epoch}; });
  if (next.partitions != region.settings.partitions && ran && !cmd.force())
    return refuse(errc::conflict,
                  "region '" + cmd.region() + "' has run with "
                      + std::to_string(region.settings.partitions)
                      + " partitions; with another number most keys belong to "
                        "another partition, and state does not follow them",
                  "use --force (\"force\": true) to change it anyway: state in "
                  "memory is lost; or create a region with another name");
  if (next != region.settings) {
    auto before = region.announced.value_or(region.settings);
    if (!ctx.old.compares_all_options)
      each_option(
          [](auto&& other, auto&& now, auto&& wanted) {
            if (other == wanted)
              other = now;
          },
          before, region.settings, next);
    region.announced = std::move(before);
    if (region.announced == next)
      region.announced.reset();
  }
  for (auto p = next.partitions; p < region.partitions.size(); ++p)
    ctx.out.partitions.push_back({region.id, p});
  region.settings = std::move(next);
  if (region.settings.entities && cmd.partitions() != 0)
    region.growth.target = cmd.partitions();
  region.partitions.resize(region.settings.partitions, ctx.at);
  for (auto& [partition, weight] : cmd.weights())
    region.partitions.change(partition).weight = weight_of(weight);
  region.version = ctx.at;
  ctx.out.regions.push_back(region.id);
  auto& event = emit(ctx, proto::EVENT_KIND_REGION_CONFIGURED);
  event.set_region(cmd.region());
  bool known = !cmd.cause().empty();
  event.set_cause(known ? cmd.cause() : stored_text(cause_kind::requested));
  event.set_text(change);
  return {};
}

} // namespace troupe
