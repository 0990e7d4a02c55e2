#include <troupe/cluster/group/address_book.hpp>

#include <algorithm>

namespace troupe::raft {

void address_book::remember(member_id id, const std::string& address) {
  if (address.starts_with("0.0.0.0:") || address.starts_with("[::]:")
      || !flaw_of_address(address).empty())
    return;
  std::erase_if(known_, [&](auto& entry) { return entry.second == address; });
  known_[id] = address;
}

void address_book::linked(member_id id, const std::string& address) {
  linked_.insert(id);
  remember(id, address);
}

void address_book::reported(const roster& members, const member_row& found) {
  auto* row = members.find(found.id);
  bool is_taken = std::ranges::any_of(known_, [&](auto& entry) {
    return entry.second == found.address && linked_.contains(entry.first);
  });
  if (row && !linked_.contains(found.id) && !is_taken
      && (row->uuid.empty() || found.uuid.empty() || row->uuid == found.uuid))
    remember(found.id, found.address);
}

std::string address_book::address_of(const member_row& member) const {
  if (auto known = known_.find(member.id); known != known_.end())
    return known->second;
  auto address = member.address; // without the zeros of `listed_as`
  auto port = address.rfind(':') + 1;
  return address.erase(port, address.find_first_not_of('0', port) - port);
}

std::string address_book::listed_as(const roster& members,
                                    std::string address) const {
  for (auto& row : members.rows())
    if (!row.leaving && known_.contains(row.id) && address_of(row) == address)
      return row.address;
  // Every release's roster refuses an address that it lists, even if that
  // member has moved. A leading zero in the port makes a new name for the same
  // address.
  for (auto* row = members.find(address); row && known_.contains(row->id);
       row = members.find(address))
    address.insert(address.rfind(':') + 1, "0");
  return address;
}

std::set<std::string> address_book::to_ask(const roster& members,
                                           boot_time now) {
  constexpr boot_time pause_min = std::chrono::milliseconds{250};
  constexpr boot_time pause_max = std::chrono::seconds{8};
  if (std::ranges::all_of(members.rows(),
                          [&](auto& row) { return is_linked(row.id); })) {
    pause_ = {};
    return {};
  }
  if (pause_ > boot_time{0} && now < ask_at_)
    return {};
  bool is_first = pause_ == boot_time{0}; // the dials get their chance first
  pause_ = std::clamp(2 * pause_, pause_min, pause_max);
  ask_at_ = now + pause_;
  if (is_first)
    return {};
  std::erase_if(known_,
                [&](auto& entry) { return members.is_removed(entry.first); });
  auto out = seeds_;
  for (auto& row : members.rows())
    out.insert(is_linked(row.id) ? address_of(row) : row.address);
  return out;
}

} // namespace troupe::raft
