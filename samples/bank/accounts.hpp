#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include <troupe/troupe.hpp>

#include "bank.pb.h"

/// The accounts of a partition, and the money that has left them and not
/// arrived yet. Ids are kept for ever: a real bank would let old ones go.
struct accounts {
  /// Of a transfer: its sender and its id, which others may use too.
  using letter_name = std::pair<std::string, std::string>;
  struct account {
    std::int64_t cents = 0;
    std::set<std::string> known; // ids of what took effect
    std::set<std::string> declined;
    std::set<letter_name> received;
  };
  std::map<std::string, account> all;
  std::map<letter_name, bank::Letter> letters;

  bool knows(const std::string& who, const std::string& id) const;
  bool has_declined(const std::string& who, const std::string& id) const;
  bank::Balance balance(const std::string& who) const;

  // Only these change it.
  void apply(const std::string& who, const bank::Came& event);
  void apply(const std::string& who, const bank::Left& event);
  void apply(const std::string& who, const bank::Letter& letter);
  void apply(const std::string& who, const bank::Declined& event);
  void apply(const std::string& who, const bank::Arrived& event);

  bank::State save() const;
  void load(const bank::State& in);
};

struct bank_region {
  static constexpr auto name = "bank";
  using api =
      troupe::messages<bank::Balance(bank::Deposit),
                       bank::Balance(bank::Transfer),
                       bank::Balance(bank::Letter), bank::Balance(bank::Get)>;
};

class bank_actor : public troupe::durable_partition<bank_region, accounts> {
public:
  using durable_partition::durable_partition;
  using balance_reply = troupe::reply<bank::Balance>;

  caf::behavior make_behavior() override;

  balance_reply on(const std::string& who, const bank::Deposit& deposit);
  balance_reply on(const std::string& who, const bank::Transfer& transfer);
  balance_reply on(const std::string& who, const bank::Letter& letter);
  bank::Balance on(const std::string& who, const bank::Get&) const;

private:
  troupe::reject decline(const std::string& who, const std::string& id);
  void deliver(const bank::Letter& letter);
  void deliver_later(const bank::Letter& letter);
};
