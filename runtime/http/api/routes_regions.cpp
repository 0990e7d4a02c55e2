#include <troupe/cluster/map/codec.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/json/message_reader.hpp>

#include <initializer_list>

namespace troupe::http {

namespace {

result<region_rows> get_regions(api_call& call) {
  return region_rows{call.view().regions(), call.view().health().view()};
}

result<region_view> get_region(api_call& call) {
  auto view = call.view().region(call.args[0]);
  if (!view)
    return region_not_found(call.args[0]);
  for (auto& row : view->partitions)
    redact(call.who, call.args[0], row.failure);
  view->age = call.view().health().view();
  return std::move(*view);
}

result<proto::ConfigureRegion> command_of(const region_change& change) {
  proto::ConfigureRegion out;
  out.set_expected_version(change.if_version);
  out.set_partitions(change.partitions);
  for (auto& [partition, weight] : change.weights)
    (*out.mutable_weights())[partition] = weight;
  out.set_strategy(change.strategy);
  to_proto(change.strategy_options, *out.mutable_strategy_options());
  out.set_force(change.force);
  if (change.roles)
    out.mutable_roles()->mutable_roles()->Assign(change.roles->begin(),
                                                 change.roles->end());
  if (change.keep_running)
    out.set_keep_running(*change.keep_running);
  for (auto x :
       {overrun_policy::wait, overrun_policy::fence, overrun_policy::exit})
    if (change.overrun == to_string(x))
      out.set_overrun(static_cast<std::uint32_t>(x));
  if (change.wants) {
    partition_wishes wishes;
    if (auto why = read_wishes(*change.wants, wishes))
      return api_error{api_errc::malformed, why.detail, why.hint};
    to_proto(wishes, *out.mutable_wants()->mutable_wants());
  }
  out.set_copies_min(change.copies_min);
  if (change.grows_to)
    out.set_grows_to(*change.grows_to);
  if (!change.spill.empty()) {
    auto spill = read_spill(change.spill);
    if (!spill)
      return api_error{
          api_errc::malformed,
          "a spill of '" + for_people(change.spill, 100) + "'",
          "use a duration of at most 365 days, such as 60s, or never"};
    out.set_spill_ms(static_cast<std::uint64_t>(spill->count()));
  }
  return out;
}

/// Weights only move work about; programs may feel the rest.
role needed_for(region_change change) {
  change.weights.clear();
  return change.dry_run || (change.changes_nothing() && !change.force)
             ? role::operate
             : role::admin;
}

pending post_region(api_call& call, callback<region_reply> done) {
  if (!call.view().partition_count(call.args[0]))
    return region_not_found(call.args[0]);
  auto change = read_body<region_change>(call.body);
  if (!change)
    return change.error();
  if (change->strategy.empty() && !change->strategy_options.empty())
    return api_error{api_errc::malformed,
                     "\"strategy_options\" without \"strategy\"",
                     "name the strategy that they are for"};
  if (change->changes_nothing())
    return api_error{
        api_errc::malformed, "the body changes nothing",
        "give partitions, weights, a strategy, roles, keep_running, overrun, "
        "wants, spill, copies_min or grows_to"};
  if (auto refusal = refusal_of(call, needed_for(*change)))
    return *refusal;
  if (change->partitions > 1
      && call.backend.messages().is_singleton(call.args[0]))
    return api_error{to_api(errc::conflict),
                     "region '" + call.args[0] + "' is a singleton",
                     "it must keep its one partition"};
  auto configure = command_of(*change);
  if (!configure)
    return configure.error();
  configure->set_region(call.args[0]);
  if (change->dry_run) {
    call.backend.commands().try_region(*configure, std::move(done));
    return call.limits.command_timeout;
  }
  proto::MapCommand command;
  *command.mutable_configure_region() = *configure;
  return submit_for_region(call, command, std::move(done));
}

pending post_delete(api_call& call, callback<region_reply> done) {
  auto body = read_body<region_deletion>(
      call.body.empty() ? "{}" : call.body,
      {.usage = region_deletion::usage, .unknown_is_invalid = true});
  if (!body)
    return body.error();
  proto::MapCommand command;
  command.mutable_delete_region()->set_region(call.args[0]);
  command.mutable_delete_region()->set_force(body->force);
  return submit_for_region(call, command, std::move(done));
}

} // namespace

std::vector<route> region_routes() {
  return {
      route("GET /v1/regions", role::read, "listRegions", get_regions,
            "All regions, with the number of partitions in each stage."),
      route("GET /v1/regions/{region}", role::read, "getRegion", get_region,
            "A region's options and hosts, and the owner of each partition."),
      route("POST /v1/regions/{region}", role::operate, "changeRegion",
            post_region,
            "Changes partition weights or, with the `admin` role, region "
            "options.")
          .takes(body_type::of<region_change>()),
      route("POST /v1/regions/{region}/delete", role::admin, "deleteRegion",
            post_delete,
            "Deletes a region and all its data. The body `{\"force\": true}` "
            "deletes it even if members are still listed as its hosts.")
          .takes(body_type::of<region_deletion>()),
  };
}

} // namespace troupe::http
