#include <troupe/cluster/entity/format/transaction_plan.hpp>

#include <map>

namespace troupe::entities {

std::string transaction_plan::text() const {
  auto out = joined_fields(id, next, replies);
  for (auto& one : steps)
    put_fields(out, one.region, one.key, one.calls);
  return out;
}

transaction_plan transaction_plan::from(std::string_view text) {
  transaction_plan plan;
  read_fields(text, plan.id, plan.next, plan.replies);
  plan.steps.reserve(4);
  while (!text.empty()) {
    auto& one = plan.steps.emplace_back();
    read_fields(text, one.region, one.key, one.calls);
  }
  if (plan.next >= plan.steps.size())
    throw malformed_data{};
  return plan;
}

call atomic_call(const std::vector<call>& calls) {
  std::map<std::pair<std::string_view, std::string_view>, std::string> steps;
  for (std::uint32_t position = 0; auto& one : calls) {
    if (one.procedure)
      throw std::invalid_argument{
          "atomically takes only calls to handlers, but "
          + std::string{one.type} + " is a procedure or a query"};
    if (!one.idempotency_key.empty() || one.timeout != timeout_default)
      throw std::invalid_argument{"a call in a transaction has no idempotency "
                                  "key or timeout of its own"};
    step_call{position++, one.type, one.payload}.write(
        steps[{one.region, one.key}]);
  }
  if (steps.size() > transaction_entities_max)
    throw impossible_call{"the transaction has " + std::to_string(steps.size())
                          + " entities, the limit is 16"};
  transaction_plan plan;
  for (auto& [entity, list] : steps)
    plan.steps.push_back({entity.first, entity.second, list});
  return {item_kind::control, plan.steps.at(0).region,
          std::string{plan.steps[0].key}, atomic_type, plan.text()};
}

} // namespace troupe::entities
