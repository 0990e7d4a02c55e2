#pragma once

#include <troupe/runtime/management/nodes.hpp>

/// Messages about what is wrong.
namespace troupe::management {

/// Replaces users' data for a caller who may not see it.
inline constexpr auto hidden_text =
    "(hidden without the role data; see the node's log)";

/// A condition of runtime/health/conditions.hpp that holds for one subject.
struct problem {
  TROUPE_MESSAGE(problem, "Problem");
  TROUPE_FIELD(bool, urgent){};
  TROUPE_FIELD(std::string, what){};
  TROUPE_FIELD(std::string, step){}; // the remedy
  TROUPE_FIELD(bool, remark){};
  TROUPE_FIELD(std::string, id, .if_default = omit){};
  TROUPE_FIELD(std::string, subject, .if_default = omit){};
  /// The part of `what` that needs the role `data` for this region.
  std::string quote = {};
  std::string quoted_region = {};
  std::string log_detail = {}; // only the log shows it
  /// The conditions that this one counts without naming them, by `identity_of`.
  std::vector<std::string> stands_for = {};
};

struct health_report {
  TROUPE_MESSAGE(health_report, "Health");
  TROUPE_FIELD(bool, healthy){};
  TROUPE_FIELD(std::vector<problem>, problems){};
  TROUPE_FIELD(view_age, age, .is_inline = true){};
};

struct error_body {
  TROUPE_MESSAGE(error_body, "Error");
  TROUPE_FIELD(std::string, error){};
  TROUPE_FIELD(std::string, detail){};
  TROUPE_FIELD(std::string, hint){};
  TROUPE_FIELD(int, retry_after, .if_default = omit){};
  TROUPE_FIELD(bool, has_map, .if_default = omit){true};
};

} // namespace troupe::management
