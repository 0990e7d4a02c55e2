#pragma once

#include <map>
#include <set>
#include <string>

#include <troupe/cluster/group/roster.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe::raft {

/// Where the members of a group are now, as one member knows it. The roster
/// lists the address with which each member was added, and never changes it.
///
/// In:      links that open and close, and what other members know.
/// Out:     the addresses to dial, and those to ask for missing members.
/// Threads: none of its own.
class address_book {
public:
  /// `seeds` are configured addresses, at which any member may be.
  explicit address_book(std::set<std::string> seeds = {})
      : seeds_(std::move(seeds)) {}

  /// The member has stated its own address. This member counts as linked.
  void linked(member_id id, const std::string& address);
  void unlinked(member_id id) { linked_.erase(id); }
  /// Another member has a link to `found`. A link of our own takes precedence.
  void reported(const roster& members, const member_row& found);

  bool is_linked(member_id id) const { return linked_.contains(id); }
  std::string address_of(const member_row& member) const;
  /// The address under which the roster lists, or is to list, the member that
  /// is now at `address`.
  std::string listed_as(const roster& members, std::string address) const;

  /// The addresses to ask now. The pauses grow while a member stays missing.
  std::set<std::string> to_ask(const roster& members, boot_time now);

private:
  void remember(member_id id, const std::string& address);

  std::set<std::string> seeds_;
  std::map<member_id, std::string> known_;
  std::set<member_id> linked_;
  boot_time pause_{0}; // zero: no member is missing
  boot_time ask_at_{0};
};

} // namespace troupe::raft
