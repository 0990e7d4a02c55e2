#include "accounts.hpp"

#include <chrono>
#include <optional>

using namespace std::chrono_literals;

static accounts::letter_name name_of(const bank::Letter& letter) {
  return {letter.from(), letter.what().id()};
}

bool accounts::knows(const std::string& who, const std::string& id) const {
  auto found = all.find(who);
  return found != all.end() && found->second.known.count(id) != 0;
}

bool accounts::has_declined(const std::string& who,
                            const std::string& id) const {
  auto found = all.find(who);
  return found != all.end() && found->second.declined.count(id) != 0;
}

bank::Balance accounts::balance(const std::string& who) const {
  bank::Balance out;
  if (auto found = all.find(who); found != all.end())
    out.set_cents(found->second.cents);
  return out;
}

void accounts::apply(const std::string& who, const bank::Came& event) {
  auto& to = all[who];
  to.cents += event.cents();
  to.known.insert(event.id());
}

void accounts::apply(const std::string& who, const bank::Left& event) {
  auto& from = all[who];
  from.cents -= event.cents();
  from.known.insert(event.id());
  auto& letter = letters[{who, event.id()}];
  letter.set_from(who);
  *letter.mutable_what() = event;
}

void accounts::apply(const std::string& who, const bank::Letter& letter) {
  auto& to = all[who];
  to.cents += letter.what().cents();
  to.received.insert(name_of(letter));
}

void accounts::apply(const std::string& who, const bank::Declined& event) {
  all[who].declined.insert(event.id());
}

void accounts::apply(const std::string& who, const bank::Arrived& event) {
  letters.erase({who, event.id()});
}

bank::State accounts::save() const {
  bank::State out;
  for (auto& [name, has] : all) {
    auto& row = *out.add_accounts();
    row.set_name(name);
    row.set_cents(has.cents);
    for (auto& id : has.known)
      row.add_known(id);
    for (auto& id : has.declined)
      row.add_declined(id);
    for (auto& [from, id] : has.received) {
      auto& letter = *row.add_received();
      letter.set_from(from);
      letter.mutable_what()->set_id(id);
    }
  }
  for (auto& [name, letter] : letters)
    *out.add_letters() = letter;
  return out;
}

void accounts::load(const bank::State& in) {
  for (auto& row : in.accounts()) {
    auto& has = all[row.name()];
    has.cents = row.cents();
    has.known = {row.known().begin(), row.known().end()};
    has.declined = {row.declined().begin(), row.declined().end()};
    for (auto& letter : row.received())
      has.received.insert(name_of(letter));
  }
  for (auto& letter : in.letters())
    letters[name_of(letter)] = letter;
}

namespace {

// It takes more of the largest amount to overflow than a state has room for
// ids.
std::optional<troupe::reject> flaw_of(const std::string& id,
                                      std::int64_t cents) {
  if (id.empty())
    return troupe::reject{"it has no id"};
  if (cents < 1 || cents > 1'000'000'000)
    return troupe::reject{"an amount is 1 to 1,000,000,000 cents"};
  return {};
}

// A letter is sent until it is accepted, so anything that could block it
// forever is rejected before the money leaves. If the receiver could reject it,
// that reply would need an event that refunds the money.
std::optional<troupe::reject> flaw_of(const bank::Transfer& what) {
  constexpr std::size_t name_max = 1024;
  if (what.to().empty())
    return troupe::reject{"it names no destination account"};
  if (what.to().size() > name_max || what.id().size() > name_max)
    return troupe::reject{
        "its id and destination account are limited to 1,024 bytes"};
  return flaw_of(what.id(), what.cents());
}

} // namespace

caf::behavior bank_actor::make_behavior() {
  on_start([this](troupe::epoch) {
    for (auto& [name, letter] : state.letters)
      send(this, letter);
  });
  // Without a key, a letter is the actor's reminder to itself.
  return {[this](const bank::Letter& letter) { deliver(letter); }};
}

bank_actor::balance_reply bank_actor::on(const std::string& who,
                                         const bank::Deposit& deposit) {
  if (auto why = flaw_of(deposit.id(), deposit.cents()))
    return *why;
  if (!state.knows(who, deposit.id())) {
    bank::Came event;
    event.set_id(deposit.id());
    event.set_cents(deposit.cents());
    persist(who, event);
  }
  return state.balance(who);
}

bank_actor::balance_reply bank_actor::on(const std::string& who,
                                         const bank::Transfer& transfer) {
  if (auto why = flaw_of(transfer))
    return *why;
  if (state.knows(who, transfer.id()))
    return state.balance(who);
  if (state.has_declined(who, transfer.id())
      || state.balance(who).cents() < transfer.cents())
    return decline(who, transfer.id());
  bank::Left event;
  event.set_id(transfer.id());
  event.set_to(transfer.to());
  event.set_cents(transfer.cents());
  persist(who, event);
  deliver(state.letters.at({who, transfer.id()}));
  return state.balance(who);
}

bank_actor::balance_reply bank_actor::on(const std::string& who,
                                         const bank::Letter& letter) {
  if (auto why = flaw_of(letter.what().id(), letter.what().cents()))
    return *why;
  auto to = state.all.find(who);
  if (to == state.all.end() || !to->second.received.contains(name_of(letter)))
    persist(who, letter);
  return state.balance(who);
}

bank::Balance bank_actor::on(const std::string& who, const bank::Get&) const {
  return state.balance(who);
}

// The event makes the rejection final. Otherwise a delayed copy of the request
// could succeed once there is enough money.
troupe::reject bank_actor::decline(const std::string& who,
                                   const std::string& id) {
  if (!state.has_declined(who, id)) {
    bank::Declined event;
    event.set_id(id);
    persist(who, event);
  }
  return troupe::reject{"not enough"};
}

// Repeats until the other account confirms that it has the money. The request
// leaves only after the event that debits this account is committed.
void bank_actor::deliver(const bank::Letter& letter) {
  if (!state.letters.contains(name_of(letter)))
    return;
  ask<bank_region>(letter.what().to(), letter)
      .timeout(5s)
      .then([this, letter](const balance_reply& confirmation) {
        if (!confirmation)
          return deliver_later(letter);
        bank::Arrived event;
        event.set_id(letter.what().id());
        try {
          persist(letter.from(), event);
        } catch (const troupe::refusal_thrown&) { // the disk is full
          deliver_later(letter);
        }
      });
}

// The state has the letter, so the next owner sends it too.
void bank_actor::deliver_later(const bank::Letter& letter) {
  delayed_send(this, 1s, letter);
}
