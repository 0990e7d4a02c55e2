#pragma once

#include <map>
#include <string>

#include <test/catch.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/testing.hpp>

namespace troupe::test {

struct accounts {
  std::map<std::string, std::int64_t> money;
  int loads = 0;

  std::int64_t of(const std::string& who) const {
    return money.contains(who) ? money.at(who) : 0;
  }
};

inline Add add(std::int64_t how_much) {
  Add out;
  out.set_by_how_much(how_much);
  return out;
}

inline Total total(std::int64_t value) {
  Total out;
  out.set_value(value);
  return out;
}

/// Adds to an account, and answers what it has. `Total{}` asks alone. Throws
/// for what would leave less than nothing, when that is recorded already.
inline caf::behavior account(stateful_partition<accounts>* self) {
  self->on_event([=](const std::string& who, const Add& event) {
    self->state.money[who] += event.by_how_much();
  });
  self->on_save([=] {
    std::string out;
    for (auto& [who, has] : self->state.money)
      out += who + ' ' + std::to_string(has) + '\n';
    return out;
  });
  self->on_load([=](std::string_view saved) {
    std::istringstream in{std::string{saved}};
    std::string who;
    for (std::int64_t has = 0; in >> who >> has;)
      self->state.money[who] = has;
    ++self->state.loads;
  });
  return {
      [=](const std::string& who, const Add& what) {
        self->persist(who, what);
        if (self->state.money[who] < 0)
          throw std::runtime_error{"not enough"};
        return total(self->state.money[who]);
      },
      [=](const std::string& who, const Total&) {
        return total(self->state.of(who));
      },
  };
}

inline std::int64_t ask(const testing::region& accounts, std::size_t node,
                        const std::string& who) {
  return accounts.ask<Total>(node, who, Total{}).value();
}

inline void start_all(testing::cluster& c) {
  for (std::size_t node = 0; node < c.size(); ++node)
    c.start(node);
  c.settle();
}

} // namespace troupe::test
