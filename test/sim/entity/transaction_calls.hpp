// What the simulations of transactions share.
#pragma once

#include "caller.hpp"

namespace probe {

using namespace std::chrono_literals;
using raw_call = troupe::entities::call;

template <class M>
raw_call call_to(const std::string& key, const M& message) {
  return {.region = recorder::name,
          .key = key,
          .type = troupe::entities::name_of<M>(),
          .payload = message.SerializeAsString()};
}

/// As an operator, for the entity's hold or else its first receipt.
inline void decide(world& w, const std::string& key, bool commits) {
  using namespace troupe::entities;
  auto& data = w.host_of(key).data();
  auto stored = data.holds().records.find(key);
  if (auto receipt = data.receipts().keys().lower_bound(joined_fields(key));
      !stored && receipt != data.receipts().keys().end())
    stored = data.receipts().records.find(receipt->first);
  if (!stored)
    return;
  troupe::proto::ResolveHold command;
  command.mutable_transaction()->assign(
      transaction_plan::from(hold::from(*stored).plan).id);
  command.set_commits(commits);
  auto request = call_to(key, command);
  request.kind = item_kind::control;
  request.done = [](auto&) {};
  w.entity_port().start(std::move(request));
}

inline std::map<std::string, Record> final_records(world& w) {
  run_until_quiet(w, 600);
  std::map<std::string, Record> records;
  for (unsigned i = 0; i < ledger::keys; ++i)
    records[ledger::key_of(i)] = w.record_of(ledger::key_of(i));
  return records;
}

/// Three keys that ascend, each in a partition of its own.
struct three_parties {
  three_parties() { std::ranges::sort(keys); }

  unsigned partition(int i) { return w.growth().layout.partition_for(keys[i]); }
  bool is_held(int i) { return w.host_of(keys[i]).data().holds().has(keys[i]); }
  troupe::pending_call<void>
  transaction(const std::vector<std::string>& parties) {
    std::vector<raw_call> parts(parties.size());
    std::ranges::transform(parties, parts.begin(),
                           [](auto& key) { return call_to(key, step(1)); });
    return {caller, troupe::entities::atomic_call(parts)};
  }
  void run_for(int seconds) {
    for (int i = 0; i < 10 * seconds; ++i, caller.run())
      w.run_for(100ms);
  }

  world w{1};
  sim_caller caller{w, 0};
  std::vector<std::string> keys{key_in(0), key_in(1), key_in(2)};
};

} // namespace probe
