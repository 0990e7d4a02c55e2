#include "accounts.hpp"

#include <stdexcept>

#include <troupe/actors/error.hpp>

bool accounts::knows(const std::string& who, const std::string& id) const {
  auto found = all.find(who);
  return found != all.end() && found->second.known.count(id) != 0;
}

bank::Balance accounts::balance(const std::string& who) const {
  bank::Balance out;
  if (auto found = all.find(who); found != all.end())
    out.set_cents(found->second.cents);
  return out;
}

std::string accounts::save() const {
  bank::State out;
  for (auto& [name, has] : all) {
    auto& row = *out.add_accounts();
    row.set_name(name);
    row.set_cents(has.cents);
    for (auto& id : has.known)
      row.add_known(id);
  }
  for (auto& [id, letter] : letters)
    *out.add_letters() = letter;
  return out.SerializeAsString();
}

void accounts::load(std::string_view bytes) {
  bank::State in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw std::runtime_error{"the saved state is none of a bank"};
  for (auto& row : in.accounts())
    all[row.name()] = {row.cents(), {row.known().begin(), row.known().end()}};
  for (auto& letter : in.letters())
    letters[letter.what().id()] = letter;
}

namespace {

using partition = troupe::stateful_partition<accounts>;

// To the other account, again and again until it says that it has the money. It
// leaves once the event that took it from here is kept.
void deliver(partition* self, const std::shared_ptr<troupe::region>& others,
             const std::string& id) {
  auto found = self->state.letters.find(id);
  if (found == self->state.letters.end())
    return;
  auto& letter = found->second;
  bank::Deposit what;
  what.set_id(id);
  what.set_cents(letter.what().cents());
  self->request(others->router(), std::chrono::seconds{5}, letter.what().to(),
                what)
      .then(
          [=, from = letter.from()](const bank::Balance&) {
            bank::Arrived event;
            event.set_id(id);
            try {
              self->persist(from, event);
            } catch (const troupe::refusal_thrown&) { // the disk is full
              self->delayed_send(self, std::chrono::seconds{1}, id);
            }
          },
          [=](const caf::error&) {
            self->delayed_send(self, std::chrono::seconds{1}, id);
          });
}

} // namespace

caf::behavior account_partition(partition* self,
                                const std::shared_ptr<troupe::region>& others) {
  // All that changes the state.
  self->on_event([=](const std::string& who, const bank::Came& event) {
    auto& to = self->state.all[who];
    to.cents += event.cents();
    to.known.insert(event.id());
  });
  self->on_event([=](const std::string& who, const bank::Left& event) {
    auto& from = self->state.all[who];
    from.cents -= event.cents();
    from.known.insert(event.id());
    auto& letter = self->state.letters[event.id()];
    letter.set_from(who);
    *letter.mutable_what() = event;
  });
  self->on_event([=](const std::string&, const bank::Arrived& event) {
    self->state.letters.erase(event.id());
  });
  self->on_save([=] { return self->state.save(); });
  self->on_load([=](std::string_view bytes) { self->state.load(bytes); });

  self->on_start([=](troupe::epoch) {
    for (auto& [id, letter] : self->state.letters)
      self->send(self, id);
  });
  return {
      [=](const std::string& who, const bank::Deposit& msg) {
        if (!self->state.knows(who, msg.id())) {
          bank::Came event;
          event.set_id(msg.id());
          event.set_cents(msg.cents());
          self->persist(who, event);
        }
        return self->state.balance(who);
      },
      [=](const std::string& who,
          const bank::Transfer& msg) -> caf::result<bank::Balance> {
        if (self->state.knows(who, msg.id()))
          return self->state.balance(who);
        if (msg.cents() <= 0 || self->state.balance(who).cents() < msg.cents())
          return troupe::make_error(troupe::errc::handler_failed, "not enough");
        bank::Left event;
        event.set_id(msg.id());
        event.set_to(msg.to());
        event.set_cents(msg.cents());
        self->persist(who, event);
        deliver(self, others, msg.id());
        return self->state.balance(who);
      },
      [=](const std::string& who, const bank::Get&) {
        return self->state.balance(who);
      },
      [=](const std::string& id) { deliver(self, others, id); },
  };
}
