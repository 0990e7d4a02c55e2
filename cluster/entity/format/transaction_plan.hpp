#pragma once

#include <charconv>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

// The messages of a transaction. It visits its entities one after another, and
// its outcome travels back. No protobuf name has a slash.

/// A control call to the first entity, with a `transaction_plan`. Its reply is
/// a list of `step_reply`.
inline constexpr std::string_view atomic_type = "troupe/atomically";
/// The same for a plan that has steps with an undo.
inline constexpr std::string_view saga_type = "troupe/saga";
/// To the next entity, with a `transaction_plan`.
inline constexpr std::string_view prepare_type = "troupe/prepare";
/// To the previous entity, with a `transaction_end`.
inline constexpr std::string_view finish_type = "troupe/finish";
/// To the next entity, with the sender and an operator's `transaction_end`.
inline constexpr std::string_view resolve_type = "troupe/resolve";

/// The type of the reply to a `claim_type` call from map level 16 on. A slash
/// and the cluster's release number follow, unless that is 0. It is recorded,
/// so each repetition of the procedure chooses the same plans and calls.
inline constexpr std::string_view undo_allowed_type = "troupe/undo-allowed";

inline std::string claim_reply_type(std::uint32_t release) {
  return std::string{undo_allowed_type}
         + (release > 0 ? '/' + std::to_string(release) : "");
}

inline std::uint32_t release_in_claim(std::string_view reply_type) {
  auto digits = reply_type.substr(reply_type.rfind('/') + 1);
  std::uint32_t release = 0;
  std::from_chars(digits.begin(), digits.end(), release);
  return release;
}

inline bool starts_transaction(std::string_view type) {
  return type == atomic_type || type == saga_type;
}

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

/// Some reply of this list of `step_reply` is not empty.
bool has_content(std::string_view replies);

/// The views point into the decoded text.
struct transaction_plan {
  struct step {
    std::string_view region;
    std::string_view key;
    std::string_view calls{}; // a list of `step_call`; empty once it has run
    std::string_view undos{}; // likewise; the last call's undo is the first
  };

  std::string_view id{};      // from the first hold on
  std::uint32_t next = 0;     // the step to run
  std::string_view replies{}; // of the earlier steps
  std::vector<step> steps{};
  std::uint32_t undoable = 0; // so many steps at the front have an undo

  bool next_has_undo() const { return next < undoable; }
  bool next_is_last() const { return next + 1 == steps.size(); }
  std::string text() const;
  /// Throws `malformed_data`.
  static transaction_plan from(std::string_view text);
};

struct transaction_end {
  std::string_view id;
  bool commits = false;
  outcome result{}; // for the caller
  /// The receiver's step, because an entity can have a receipt and a hold. It
  /// is valid only for a plan that has steps with an undo.
  std::uint32_t step = 0;

  std::string text() const {
    return joined_fields(id, commits, result.code, result.bytes, step);
  }
  static transaction_end from(std::string_view text) {
    transaction_end end;
    read_fields(text, end.id, end.commits, end.result.code, end.result.bytes);
    read_added_fields(text, end.step);
    return end;
  }
};

/// By the position of the call that each undoes.
using undo_list = std::map<std::uint32_t, calls::undo_message>;

/// Merges at least one call into a single call. Throws `std::invalid_argument`
/// if they cannot form a transaction. [INV-TX-1]
/// With `avoids_undo`, it holds all entities unless they are too many.
call atomic_call(const std::vector<call>& calls, const undo_list& undos = {},
                 bool avoids_undo = false);

} // namespace troupe::entities
