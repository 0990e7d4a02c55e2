// Entities in a simulated cluster.
#include <stdexcept>

#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/runtime/entity/codec.hpp>
#include <troupe/runtime/entity/region_options.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

namespace {

entities::entity_runtime& entities_of(process& node) {
  return entities::entity_runtime::of(
      node.actors(), entities::entity_runtime::threads::simulated);
}

void open_store(process& node, std::size_t memory) {
  if (node.disk().applier())
    return;
  auto regions = [&node] {
    std::set<region_id> ids;
    for (auto& [id, region] : node.core().map().regions())
      if (entities_of(node).find_type(region.settings.name))
        ids.insert(id);
    return ids;
  };
  entities_of(node).use_store(node.disk().open_store(regions), memory / 2);
}

void prepare_all(cluster::impl& all, std::function<void(process&)> step) {
  for (auto& machine : all.machines_)
    if (machine->running)
      step(*machine->running);
  all.preparations_.push_back(std::move(step));
}

template <class Reply>
Reply run_control(entities::call_port& port, entities::call&& request) {
  Reply reply;
  failure why;
  request.done = [&](const entities::outcome& result) {
    why = {result.code, std::string{result.bytes}, {}};
    if (!why)
      entities::decode(result.bytes, reply);
  };
  port.start_and_wait(std::move(request));
  if (why)
    throw refused{why.code, why.detail};
  return reply;
}

std::string describe_parked(entities::call_port& port,
                            std::string_view region) {
  proto::ScanEntities request;
  request.set_parked(true);
  request.set_limit(1);
  auto scan = entities::scan_call(region, {}, {});
  scan.payload = request.SerializeAsString();
  auto text = "entity type " + std::string{region} + " has a parked message";
  auto page = run_control<proto::EntityPage>(port, std::move(scan));
  for (auto& key : page.keys())
    text += " for key '" + key + "': "
            + run_control<proto::EntityDetails>(
                  port, {entities::item_kind::control, region, key,
                         entities::inspect_type})
                  .error();
  return text;
}

// One line for each node and region.
std::string describe_jobs(cluster::impl& all) {
  std::string text;
  for (auto& machine : all.machines_)
    if (machine->running)
      for (auto& [region, sum] :
           entities_of(*machine->running).backlog().regions)
        if (auto& job = sum.job; !job.type.empty())
          text += "a job " + job.type + " of " + region + " '" + job.key
                  + "' waits for " + job.waits_for
                  + (job.error.empty() ? "" : ": " + job.error) + '\n';
  return text;
}

} // namespace

region cluster::add_entity(const entities::entity_type& type,
                           const entity_options& options,
                           entities::presence role) {
  if (role != entities::presence::host)
    throw std::logic_error{"all nodes of a test cluster host an entity type: "
                           "limit its owners with entity_options::roles"};
  auto add_to = [&type, options, &all = *impl_](process& node) {
    if (all.options_.checks_replay)
      entities_of(node).check_replay =
          std::bind_front(&impl::check_object, &all);
    return entities_of(node).add_type(
        type, entities::region_options_of(options).partitions, 0);
  };
  prepare_all(*impl_, add_to);
  if (options.durability == durability::replicated)
    prepare_all(*impl_, [memory = impl_->options_.settings.entity_memory](
                            process& node) { open_store(node, memory); });
  return host(std::string{type.name}, entities::region_options_of(options),
              [add_to](caf::actor_system& system, partition_context context) {
                auto& node =
                    static_cast<process&>(context.region->plane->listener());
                return add_to(node)(system, std::move(context));
              });
}

void cluster::add_effect(const entities::effect& function) {
  prepare_all(*impl_, [function](process& node) {
    entities_of(node).effects().replace_effect(function);
  });
}

void cluster::add_mirror(std::string_view region, std::string_view name,
                         const entities::effect& function) {
  prepare_all(*impl_,
              [region, name = std::string{name}, function](process& node) {
                entities_of(node).add_mirror(region, name, function.run);
              });
}

proto::EntityDetails cluster::inspect_entity(std::string_view region,
                                             std::string_view key) {
  return run_control<proto::EntityDetails>(
      entity_port(), {entities::item_kind::control, region, std::string{key},
                      entities::inspect_type});
}

void cluster::run_until_idle() {
  auto is_idle = [](auto& machine) {
    return !machine->running || entities_of(*machine->running).is_idle();
  };
  do { // a partition that starts may have work
    try {
      impl_->run_until(
          [&] { return std::ranges::all_of(impl_->machines_, is_idle); },
          impl_->options_.patience, "the work of the entities did not finish");
    } catch (const timed_out& error) {
      std::string text = error.what(); // its first line precedes the picture
      throw timed_out{text.insert(text.find('\n') + 1, describe_jobs(*impl_))};
    }
    settle();
  } while (!std::ranges::all_of(impl_->machines_, is_idle));
  for (auto& machine : impl_->machines_)
    if (machine->running)
      impl_->mistakes_.merge(entities_of(*machine->running).program_mistakes());
  for (auto& [region, text] : impl_->mistakes_)
    throw entity_bug{"entity type " + region + ": " + text};
  for (auto& machine : impl_->machines_) {
    if (!machine->running)
      continue;
    auto& node = entities_of(*machine->running);
    for (auto& [region, sum] : node.backlog().regions)
      if (sum.parked_entities > 0)
        throw entity_bug{
            describe_parked(entity_port(), node.find_type(region)->name)};
  }
}

void cluster::advance_clock(std::chrono::milliseconds span) {
  impl_->time_.shift_wall_clock(span);
  run_for(std::chrono::seconds{2}); // partitions read the clock every second
}

wall_time cluster::wall_clock() const {
  return wall_time{std::chrono::milliseconds{impl_->time_.wall_ms()}};
}

} // namespace troupe::testing
