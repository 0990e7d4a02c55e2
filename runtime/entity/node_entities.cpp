// The members of `node` and `program` that need the entity library.
#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/program.hpp>

namespace troupe {

static entities::entity_runtime& runtime_of(node::impl& parts) {
  return entities::entity_runtime::of(*parts.node_.actors,
                                      entities::entity_runtime::threads::real);
}

entities::call_port& node::entity_port() {
  return runtime_of(*impl_);
}

void node::add_effect(const entities::effect& function) {
  runtime_of(*impl_).effects().replace_effect(function);
}

void node::add_mirror(std::string_view region, std::string_view name,
                      const entities::effect& function) {
  runtime_of(*impl_).add_mirror(region, name, function.run);
}

void node::add_outlet(const std::string& name, caf::actor outlet) {
  runtime_of(*impl_).effects().add_outlet(name, std::move(outlet));
}

entities::call_port& program::entity_port() {
  return node().entity_port();
}

void program::add_mirror(std::string_view region, std::string_view name,
                         const entities::effect& function) {
  node().add_mirror(region, name, function);
}

void program::add_effect(const entities::effect& function) {
  node().add_effect(function);
}

} // namespace troupe
