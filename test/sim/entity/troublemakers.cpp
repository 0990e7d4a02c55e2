#include "troublemakers.hpp"

namespace probe {

using namespace std::chrono_literals;
using namespace troupe::entities;
using troupe::errc;

namespace {

// A call has a payload, and is not counted as received.
errc add_to_balance(turn& current, std::int64_t change) {
  std::int64_t balance = 0;
  auto state = current.state;
  read_added_fields(state, balance);
  current.new_state = joined_fields(balance + change);
  current.edited = true;
  return errc::none;
}

errc on_cheap(turn& current, std::string_view payload) {
  return add_to_balance(current, payload.empty() ? -1 : 0);
}

errc on_slow(turn& current, std::string_view payload) {
  handler_time += troublemakers::are_active ? 3ms : 0ms;
  return on_cheap(current, payload);
}

errc on_poison(turn& current, std::string_view payload) {
  if (troublemakers::are_active)
    throw std::runtime_error{"poison"};
  return on_cheap(current, payload);
}

errc on_loop(turn& current, std::string_view payload) {
  if (!troublemakers::are_active)
    return on_cheap(current, payload);
  for (auto* key : {"loop0", "loop1"})
    current.send(target_kind::entity, recorder::name, key, "loop", {});
  return add_to_balance(current, 1);
}

errc on_alarm(turn& current, std::string_view) {
  if (troublemakers::are_active)
    current.set_timer("alarm", {}, {}, "alarm", {});
  return current.key.ends_with('0') ? on_slow(current, "-") : errc::none;
}

std::string receiver_number(const std::string& receiver, unsigned index) {
  return receiver.ends_with('*') ? receiver + std::to_string(index) : receiver;
}

errc on_send(turn& current, std::string_view payload) {
  std::string receiver, type;
  unsigned count = 0;
  read_fields(payload, receiver, type, count);
  for (unsigned i = 0; i < count; ++i)
    if (receiver.empty())
      current.send(target_kind::effect, name_of<Work>(), current.key,
                   name_of<Work>(), {});
    else
      current.send(target_kind::entity, recorder::name,
                   receiver_number(receiver, i), type, {});
  return add_to_balance(current, count);
}

errc on_send_later(turn& current, std::string_view payload) {
  current.set_timer("later", current.now + 100ms, {}, "send",
                    std::string{payload});
  return errc::none;
}

entity_type troubled_type() {
  auto type = typed_api<recorder>::type();
  for (auto [name, handler] : {std::pair{"cheap", &on_cheap},
                               {"slow", on_slow},
                               {"poison", on_poison},
                               {"loop", on_loop},
                               {"alarm", on_alarm},
                               {"send", on_send},
                               {"later", on_send_later}})
    type.methods.push_back({name, {}, false, false, handler});
  return type;
}

} // namespace

troublemakers::troublemakers(world& in) : world_(in) {
  static const auto type = troubled_type();
  are_active = true;
  in.hurry = 1000;
  in.deploy(type);
  in.service = [](const outgoing& effect) {
    return are_active && effect.key.starts_with("hangs") ? effect_fate::hangs
           : are_active && effect.key.starts_with("fails")
               ? effect_fate::fails
               : effect_fate::succeeds;
  };
}

void troublemakers::call(const std::string& key, std::string_view type,
                         std::string payload) {
  keys_.insert(key);
  ++open_calls;
  world_.entity_port().start({.region = recorder::name,
                              .key = key,
                              .type = type,
                              .payload = std::move(payload) + '-',
                              .done = [this](const outcome& result) {
                                --open_calls;
                                if (result.code == errc::overloaded)
                                  last_refusal = result.bytes;
                              }});
}

void troublemakers::send(const std::string& key, const std::string& receiver,
                         std::string_view type, unsigned count) {
  for (unsigned i = 0; i < count; ++i)
    keys_.insert(receiver_number(receiver, i));
  call(key, "send", joined_fields(receiver, type, count));
}

void troublemakers::send_later(const std::string& key,
                               const std::string& receiver,
                               std::string_view type, unsigned count) {
  keys_.insert(receiver);
  call(key, "later", joined_fields(receiver, type, count));
}

troupe::proto::PendingReport
troublemakers::command(troupe::proto::PendingCommand::Action action,
                       const troupe::proto::PendingFilter& filter) {
  troupe::proto::PendingReport sum;
  troupe::proto::ScanEntities request;
  request.mutable_pending()->set_action(action);
  *request.mutable_pending()->mutable_filter() = filter;
  auto add = [&](const outcome& result) {
    troupe::proto::EntityPage page;
    REQUIRE(result.code == errc::none);
    REQUIRE(page.ParseFromString(std::string{result.bytes}));
    add_report(sum, page.pending());
    request.set_from(page.next());
  };
  for (unsigned p = 0; p < world_.partitions(); p += request.from().empty()) {
    request.set_modulus(world_.growth().layout.modulus_of(p));
    world_.entity_port().start_and_wait({.kind = item_kind::control,
                                         .region = recorder::name,
                                         .type = change_pending_type,
                                         .payload = request.SerializeAsString(),
                                         .partition = p,
                                         .done = add});
  }
  return sum;
}

std::int64_t troublemakers::missing() {
  std::int64_t sum = 0;
  for (auto& key : keys_) {
    auto state = world_.host_of(key).data().states().find(key).value_or("");
    std::int64_t balance = 0;
    read_added_fields(state, balance);
    sum += balance;
  }
  return sum;
}

} // namespace probe
