#pragma once

#include <chrono>
#include <string>

#include <caf/scoped_actor.hpp>

#include <troupe/troupe.hpp>

namespace troupe::test {

/// A partition that answers a number with itself.
inline caf::behavior mirror(partition* /*self*/) {
  return {[](const std::string&, int x) { return x; }};
}

/// Whether a region of such partitions answers.
inline bool answers(node& by, const region& to) {
  const caf::scoped_actor self{by.system()};
  bool out = false;
  self->request(to.router(), std::chrono::seconds{30}, std::string{"k"}, 1)
      .receive([&](int) { out = true; }, [](const caf::error&) {});
  return out;
}

} // namespace troupe::test
