#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/map/assignment.hpp>

/// The rule that places replicas: rank the nodes, and take one step towards the
/// best of them, adding before removing.
namespace troupe {

/// From the best to the worst.
enum class eligibility : std::uint8_t {
  owner,   // now, or after the planned move
  learner, // is catching up
  eligible,
  full,
  leaving, // drains, has weight 0 or lacks a role
  unreachable,
};

/// A node that has or could get a replica of one partition. The members are in
/// the order in which they rank.
struct replica_candidate {
  node_id node;
  troupe::eligibility eligibility = eligibility::eligible;
  bool is_slow = false;
  fit affinity = fit::good;
  std::string_view zone{}; // ranks by the number of better candidates in it
  bool needs_copy = false;
  double load = 0; // replicas per unit of weight
};

/// The best `count` candidates, in order.
std::vector<node_id> best_replicas(std::vector<replica_candidate> candidates,
                                   std::size_t count);

/// Makes the first of the `best` that is no replica the learner. Once all of
/// them are replicas, removes the others except for the owner.
replica_set step_towards(const std::vector<node_id>& best, replica_set replicas,
                         node_id owner);

} // namespace troupe
