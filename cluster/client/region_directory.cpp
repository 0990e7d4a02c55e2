#include <troupe/cluster/client/region_directory.hpp>

#include <algorithm>
#include <utility>

namespace troupe::clients {

using namespace std::chrono_literals;

auto region_directory::entry_of(std::string_view name) -> entry& {
  auto found = regions_.find(name);
  if (found == regions_.end()) {
    found = regions_.try_emplace(std::string{name}).first;
    found->second.view.name = found->first;
  }
  return found->second;
}

key_layout region_directory::layout_of(std::string_view name) {
  auto& view = find(name);
  return view.has_entities() ? view.layout : key_layout{0, 0};
}

void region_directory::hold(timed_call call) {
  auto& to = entry_of(call.request.region);
  to.next_deadline = std::min(to.next_deadline, call.deadline);
  to.held.push_back(std::move(call));
}

// A client that makes no calls does not follow the map.
bool region_directory::needs_description(time now, const entry& one) const {
  if (one.is_asking || now < one.next_ask)
    return false;
  if (!one.view.is_known())
    return !one.held.empty();
  return now < one.view.used_at + protocol::silence_max
         && (one.is_doubted
             || one.view.map_version < links_.newest_map_version());
}

void region_directory::flush(time now) {
  if (std::exchange(cluster_changes_, links_.cluster_changes())
      != links_.cluster_changes())
    for (auto& [name, one] : regions_)
      one.view.map_version = 0;
  for (auto& [name, one] : regions_)
    if (needs_description(now, one))
      if (auto link = links_.choose(now, one.view, 0)) {
        links_.add_request(link, {open_request::kind::describe, name})
            .mutable_describe();
        one.is_asking = true;
        one.is_doubted = false;
      }
}

std::deque<timed_call> region_directory::described(time now,
                                                   std::string_view name,
                                                   const v1::Region& region) {
  auto& one = entry_of(name);
  if (region.count() == 0 || region.base() > region.count()
      || region.count() != static_cast<std::uint32_t>(region.owners_size())) {
    refused(now, name,
            {errc::outcome_unknown, "its description is malformed", {}}, {});
    return {};
  }
  one.is_asking = false;
  one.failures = 0;
  one.error.clear();
  one.next_ask = now + 100ms + 50us * region.count();
  if (region.map_version() < one.view.map_version)
    return {};
  auto& view = one.view;
  view.layout = {region.base(), region.count()};
  view.map_version = region.map_version();
  view.owners.assign(region.owners().begin(), region.owners().end());
  view.procedures = {region.procedures().begin(), region.procedures().end()};
  view.hosts.clear();
  for (auto& host : region.hosts())
    view.hosts[host.id()] = host.address();
  one.next_deadline = time::max();
  return std::exchange(one.held, {});
}

// Another node than a seed may not host the region at all.
bool region_directory::refused(time now, std::string_view name,
                               const failure& why,
                               std::optional<std::uint64_t> seed_version) {
  auto& one = entry_of(name);
  one.is_asking = false;
  one.is_doubted = true;
  one.error = why.detail;
  one.next_ask = now + retry_pause(++one.failures);
  if (!seed_version || protocol::is_transient(why.code)
      || why.code == errc::outcome_unknown)
    return false;
  fail_held(one, why);
  if (why.code != errc::unknown_region || !one.view.is_known()
      || *seed_version <= one.view.map_version)
    return false;
  one.view = {one.view.name};
  return true;
}

void region_directory::fail_held(entry& one, const failure& why) {
  for (auto& [request, deadline] : std::exchange(one.held, {}))
    out_.finished(request, request.bytes(), {why.code, {}, why.detail});
}

void region_directory::fail_all(const failure& why) {
  for (auto& [name, one] : regions_)
    fail_held(one, why);
}

void region_directory::tick(time now) {
  for (auto& [name, one] : regions_) {
    if (now < one.next_deadline)
      continue;
    auto text = "no reply before the timeout ("
                + (one.error.empty() ? links_.last_error() : one.error) + ')';
    one.next_deadline = time::max();
    for (auto& call : std::exchange(one.held, {}))
      if (now < call.deadline)
        hold(std::move(call));
      else
        out_.finished(call.request, call.request.bytes(),
                      {errc::expired, {}, text});
  }
}

} // namespace troupe::clients
