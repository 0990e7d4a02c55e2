#include "counter.hpp"

#include <cstdint>

#include <troupe/actors/error.hpp>

counter::Total counter_state::add(const std::string& key,
                                  const counter::Add& what) {
  auto& total = totals[key];
  total.set_total(total.total() + what.by());
  total.set_applied(total.applied() + 1);
  return total;
}

counter::Total counter_state::get(const std::string& key) const {
  auto found = totals.find(key);
  return found == totals.end() ? counter::Total{} : found->second;
}

std::string counter_state::save() const {
  counter::State out;
  for (auto& [key, total] : totals) {
    auto& row = *out.add_totals();
    row.set_key(key);
    *row.mutable_total() = total;
  }
  return troupe::pack_state(out);
}

void counter_state::load(std::string_view bytes) {
  auto in = troupe::unpack_state<counter::State>(bytes);
  for (auto& row : in.totals())
    totals[row.key()] = row.total();
}

caf::behavior
counter_partition(troupe::stateful_partition<counter_state>* self) {
  self->on_event([=](const std::string& key, const counter::Add& what) {
    self->state.add(key, what);
  });
  self->on_save([=] { return self->state.save(); });
  self->on_load([=](std::string_view bytes) { self->state.load(bytes); });
  return {
      [=](const std::string& key,
          const counter::Add& what) -> caf::result<counter::Total> {
        if (std::int64_t sum = 0; __builtin_add_overflow(
                self->state.get(key).total(), what.by(), &sum))
          return troupe::make_error(troupe::errc::handler_failed,
                                    "the total would not fit 64 bits");
        self->persist(key, what);
        return self->state.get(key);
      },
      [=](const std::string& key, const counter::Get&) {
        return self->state.get(key);
      },
  };
}
