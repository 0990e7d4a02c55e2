#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

// The messages of a transaction. It visits its entities in ascending order, and
// its outcome travels back. No protobuf name has a slash.

/// A control call to the first entity, with a `transaction_plan`. Its reply is
/// a list of `step_reply`.
inline constexpr std::string_view atomic_type = "troupe/atomically";
/// To the next entity, with a `transaction_plan`.
inline constexpr std::string_view prepare_type = "troupe/prepare";
/// To the previous entity, with a `transaction_end`.
inline constexpr std::string_view finish_type = "troupe/finish";
/// To the next entity, with the sender and an operator's `transaction_end`.
inline constexpr std::string_view resolve_type = "troupe/resolve";

/// The messages of transactions, and the calls and replies of jobs.
inline bool bypasses_inbox(std::string_view type) {
  return type.starts_with("troupe/");
}

struct step_call {
  std::uint32_t position = 0; // among the arguments of `atomically`
  std::string_view type;
  std::string_view payload;

  void write(std::string& out) const {
    put_fields(out, position, type, payload);
  }
  bool read(std::string_view& in) {
    return take_fields(in, position, type, payload);
  }
};
using step_reply = step_call;

/// The views point into the decoded text.
struct transaction_plan {
  struct step {
    std::string_view region;
    std::string_view key;
    std::string_view calls{}; // a list of `step_call`; empty once it has run
  };

  std::string_view id{};      // from the first hold on
  std::uint32_t next = 0;     // the step to run
  std::string_view replies{}; // of the earlier steps
  std::vector<step> steps{};

  std::string text() const;
  /// Throws `malformed_data`.
  static transaction_plan from(std::string_view text);
};

struct transaction_end {
  std::string_view id;
  bool commits = false;
  outcome result{}; // for the caller

  std::string text() const {
    return joined_fields(id, commits, result.code, result.bytes);
  }
  static transaction_end from(std::string_view text) {
    transaction_end end;
    read_fields(text, end.id, end.commits, end.result.code, end.result.bytes);
    return end;
  }
};

/// Merges at least one call into a single call. Throws `std::invalid_argument`
/// if they cannot form a transaction. [INV-TX-1]
call atomic_call(const std::vector<call>& calls);

} // namespace troupe::entities
