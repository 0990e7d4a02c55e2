#include <troupe/cluster/entity/format/transaction_plan.hpp>

#include <algorithm>
#include <tuple>

namespace troupe::entities {

bool has_content(std::string_view replies) {
  for (step_reply one; one.read(replies);)
    if (!one.payload.empty())
      return true;
  return false;
}

// A plan with an undo has a zero where others have their first region's length.
std::string transaction_plan::text() const {
  constexpr std::size_t length_bytes = 16; // enough for most steps
  auto bytes = id.size() + replies.size() + length_bytes;
  for (auto& one : steps)
    bytes += one.region.size() + one.key.size() + one.calls.size()
             + one.undos.size() + length_bytes;
  std::string out;
  out.reserve(bytes);
  put_fields(out, id, next, replies);
  if (undoable > 0)
    put_fields(out, '\0', undoable);
  for (auto& one : steps)
    if (undoable > 0)
      put_fields(out, one.region, one.key, one.calls, one.undos);
    else
      put_fields(out, one.region, one.key, one.calls);
  return out;
}

transaction_plan transaction_plan::from(std::string_view text) {
  transaction_plan plan;
  read_fields(text, plan.id, plan.next, plan.replies);
  if (char marker = 0; text.starts_with(marker))
    read_fields(text, marker, plan.undoable);
  plan.steps.reserve(plan.undoable > 0 ? 8 : 4);
  while (!text.empty()) {
    auto& one = plan.steps.emplace_back();
    read_fields(text, one.region, one.key, one.calls);
    if (plan.undoable > 0)
      read_fields(text, one.undos);
  }
  if (plan.next >= plan.steps.size() || plan.undoable > plan.steps.size())
    throw malformed_data{};
  return plan;
}

namespace {

/// The calls to one entity.
struct merged_calls {
  std::string_view region;
  std::string_view key;
  std::string calls{};
  std::string undos{};
  bool is_held = false;
};

void check_part(const call& one) {
  if (one.procedure)
    throw std::invalid_argument{"atomically takes only calls to handlers, but "
                                + std::string{one.type}
                                + " is a procedure or a query"};
  if (!one.idempotency_key.empty() || one.timeout != timeout_default)
    throw std::invalid_argument{"a call in a transaction has no idempotency "
                                "key or timeout of its own"};
}

// In the order of their first calls.
std::vector<merged_calls> merge_by_entity(const std::vector<call>& calls,
                                          const undo_list& undos) {
  std::vector<merged_calls> all;
  all.reserve(std::min(calls.size(), transaction_entities_max));
  for (auto position = 0u; position < calls.size(); ++position) {
    auto& one = calls[position];
    check_part(one);
    auto found = std::ranges::find_if(all, [&](auto& entity) {
      return entity.key == one.key && entity.region == one.region;
    });
    if (found == all.end() && all.size() == transaction_entities_max)
      throw impossible_call{"the transaction has more than 100 entities"};
    auto& to = found != all.end()
                   ? *found
                   : all.emplace_back(merged_calls{one.region, one.key});
    step_call{position, one.type, one.payload}.write(to.calls);
    to.is_held = to.is_held || !undos.contains(position);
  }
  for (auto next = undos.rbegin(); next != undos.rend(); ++next)
    for (auto& [position, undo] = *next; auto& to : all)
      if (to.key == calls[position].key && to.region == calls[position].region)
        step_call{position, undo.type, undo.payload}.write(to.undos);
  return all;
}

} // namespace

// The first entity records the result, so a plan with an undo begins at the one
// that the caller has named first, and not at a popular one.
call atomic_call(const std::vector<call>& calls, const undo_list& undos,
                 bool avoids_undo) {
  auto entities = merge_by_entity(calls, undos);
  if (avoids_undo && entities.size() <= held_entities_max)
    for (auto& one : entities)
      one.is_held = true;
  std::size_t held = std::ranges::count(entities, true, &merged_calls::is_held);
  if (held > held_entities_max)
    throw impossible_call{"the transaction has " + std::to_string(held)
                          + " entities, the limit is 16 unless their calls "
                            "have an undo"};
  transaction_plan plan;
  plan.steps.reserve(entities.size() + 1);
  if (auto& first = entities.at(0); first.is_held && held < entities.size())
    plan.steps.push_back({first.region, first.key});
  for (auto& one : entities)
    if (!one.is_held)
      plan.steps.push_back({one.region, one.key, one.calls, one.undos});
  plan.undoable = static_cast<std::uint32_t>(plan.steps.size());
  for (auto& one : entities)
    if (one.is_held)
      plan.steps.push_back({one.region, one.key, one.calls});
  std::sort(plan.steps.begin() + plan.undoable, plan.steps.end(),
            [](auto& x, auto& y) {
              return std::tie(x.region, x.key) < std::tie(y.region, y.key);
            });
  return {item_kind::control, plan.steps[0].region,
          std::string{plan.steps[0].key},
          plan.undoable > 0 ? saga_type : atomic_type, plan.text()};
}

} // namespace troupe::entities
