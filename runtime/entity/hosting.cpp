// Registers entity types with a node, and gives durable ones their store.
#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/runtime/entity/region_options.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/program.hpp>
#include <troupe/runtime/store/rocks/rocks_store.hpp>

namespace troupe {

region node::add_entity(const entities::entity_type& type,
                        const entity_options& options,
                        entities::presence role) {
  std::string name{type.name};
  auto& runtime = static_cast<entities::entity_runtime&>(entity_port());
  impl_->node_.events.hide_data_of(name);
  auto region = entities::region_options_of(options);
  auto make = runtime.add_type(type, region.partitions, options.effect_threads);
  auto open = [&runtime, half = impl_->node_.options.settings.entity_memory
                                / 2](auto& directory) {
    auto records = std::make_shared<storage::record_store>(
        storage::open_rocks(directory, half));
    runtime.use_store(records, half);
    return records;
  };
  bool hosts = role == entities::presence::host;
  if (hosts && options.durability == durability::replicated)
    if (auto why = impl_->node_.store.add_region(name, open)) {
      impl_->refuse_region(name, why);
      hosts = false;
    }
  return impl_->host(name, std::move(region), hosts ? make : nullptr);
}

void program::add_entity(const entities::entity_type& type,
                         const entity_options& options,
                         entities::presence role) {
  node().add_entity(type, options, role);
}

} // namespace troupe
