#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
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

  std::string save() const;
  void load(std::string_view bytes);
};

/// `others`: the region itself, once it is spawned.
caf::behavior account_partition(troupe::stateful_partition<accounts>* self,
                                const std::shared_ptr<troupe::region>& others);
