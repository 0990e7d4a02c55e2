#include "workload.hpp"

namespace firm {

constexpr std::int64_t purse_cents = 100;

std::string piece::name() const {
  return work_names[static_cast<int>(kind)];
}

std::string workload::secret_of(const piece& job) {
  return "secret " + std::to_string(job.id()) + '.';
}

// The key stays in the same half of its region, whatever splits.
std::string workload::key_in(troupe::partition_id partition) {
  std::string key;
  do
    key = "k" + std::to_string(++last_key_);
  while (troupe::partition_of(key, deployment::partitions) != partition);
  return key;
}

static std::string parcel_of(const piece& job, int number) {
  return job.key + "/parcel/" + std::to_string(number);
}

piece& workload::start(deployment& on, work_kind kind, obstacle waits_for,
                       Order::Form form, std::size_t ballast_bytes) {
  auto& c = on.cluster;
  bool receiver_stops = waits_for == obstacle::ledger_stops
                        || waits_for == obstacle::coupon_stops;
  piece one{kind,
            {},
            key_in(waits_for == obstacle::account_stops ? stopped : 1),
            waits_for};
  one.order.set_form(form);
  one.began_behind_obstacle = !one.races();
  auto& book = *one.order.mutable_book();
  book.set_id(++last_id_);
  book.set_kind(static_cast<std::uint32_t>(kind));
  book.set_is_fragile(waits_for == obstacle::broken_code);
  book.set_cents(kind == work_kind::transaction || form == Order::TRANSFERS);
  one.order.set_receiver(key_in(receiver_stops ? stopped : 1));
  one.order.set_is_for_coupon(waits_for == obstacle::coupon_stops);
  one.order.mutable_ballast()->resize(ballast_bytes);

  Books state;
  state.set_is_fragile(book.is_fragile());
  state.set_new_field("kept");
  if (!one.races())
    c.call<new_account>(one.key, state).get().value();
  if (form == Order::SETTLES) {
    state.set_cents(purse_cents);
    state.set_secret(secret_of(one));
    one.order.set_purse(key_in(1));
    c.call<ledger>(one.order.purse(), state).get().value();
  } else if (form == Order::PICKS) {
    state.set_waits_for(one.id());
    for (int number : {0, 1})
      c.call<new_account>(parcel_of(one, number), state).get().value();
  }

  if (Transfer transfer; kind == work_kind::transaction) {
    *transfer.mutable_order() = one.order;
    c.call<new_account>(one.key, transfer).timeout(10s).then([](auto) {});
  } else if (one.races()) {
    c.call<new_account>(one.key, one.order).timeout(500ms).then([](auto) {});
  } else if (kind == work_kind::migration) {
    c.migrate<new_account>("count", Migrate{}).get().value();
  } else if (kind == work_kind::split) {
    on.region("account").grow_to(deployment::partitions + 1);
    c.run_until(
        [&] { return on.is_running("account", deployment::partitions); });
  } else {
    c.call<new_account>(one.key, one.order).get().value();
  }
  return pieces.emplace_back(std::move(one));
}

std::optional<std::string> workload::empty_purse(deployment& on) {
  Books contents;
  contents.set_secret("secret " + std::to_string(++last_id_) + '.');
  Transfer transfer;
  transfer.mutable_order()->set_form(Order::EMPTIES);
  transfer.mutable_order()->set_purse(key_in(1));
  auto& c = on.cluster;
  if (!c.call<ledger>(transfer.order().purse(), contents).timeout(2s).get()
      || !c.call<new_account>(key_in(1), transfer)
              .idempotency_key("once")
              .timeout(2s)
              .get())
    return std::nullopt;
  return contents.secret();
}

// -- the ledger ---------------------------------------------------------------

// An entity that a transaction holds cannot be called, but it can be inspected.
static std::optional<proto::EntityDetails>
inspect(deployment& on, const char* region, const std::string& key) {
  proto::EntityDetails details;
  if (std::ranges::count(on.region_names(), region) == 0)
    return details;
  if (!on.is_running(region, on.layout(region).partition_for(key)))
    return std::nullopt;
  auto reply = on.control(
      {.region = region, .key = key, .type = troupe::entities::inspect_type});
  return reply && details.ParseFromString(*reply) ? std::optional{details}
                                                  : std::nullopt;
}

static Books books_in(const proto::EntityDetails& details) {
  Books books;
  std::ignore = books.ParseFromString(details.state().payload());
  return books;
}

static std::optional<proto::EntityDetails> inspect_receiver(deployment& on,
                                                            const piece& one) {
  return inspect(on, one.order.is_for_coupon() ? coupon::name : ledger::name,
                 one.order.receiver());
}

static bool has_receiver(const piece& one) {
  return one.kind == work_kind::message || one.kind == work_kind::job
         || one.kind == work_kind::transaction;
}

std::optional<bool> workload::has_finished(deployment& on,
                                           const piece& one) const {
  if (one.kind == work_kind::split)
    return !on.growth("account").is_growing();
  auto found = one.kind == work_kind::message
                   ? inspect_receiver(on, one)
                   : inspect(on, new_account::name, one.key);
  if (!found)
    return std::nullopt;
  auto books = books_in(*found);
  switch (one.kind) {
  case work_kind::job:
    return found->effect_count() + found->waiting_count() == 0
           && !found->has_hold();
  case work_kind::transaction:
    return !found->has_hold()
           && found->receipt_count() + found->waiting_count() == 0;
  case work_kind::mirror:
    return outside.rows[one.key].state.value_or(Books{}).booked_size()
           == books.booked_size();
  case work_kind::migration:
    return books.migrations() > 0;
  default:
    return books.booked_size() > 0;
  }
}

void workload::audit(deployment& on, const piece& one) const {
  auto require = [&](bool holds, const std::string& text) {
    if (!holds)
      throw violation{"ledger", one.name(), text + " (" + one.key + ")"};
  };
  auto own = books_in(inspect(on, new_account::name, one.key).value());
  auto other =
      has_receiver(one) ? books_in(inspect_receiver(on, one).value()) : own;
  auto count = one.kind == work_kind::migration
                   ? static_cast<int>(own.migrations())
                   : other.booked_size();
  require(count <= 1, "it took effect twice");
  require(one.races() || own.new_field() == "kept", "a field is lost");
  if (one.kind == work_kind::transaction)
    return require(one.is_excused || own.cents() + other.cents() == 0,
                   "half of it took effect");
  require(one.order.form() != Order::TRANSFERS || one.order.is_for_coupon()
              || own.cents() + other.cents() == 0,
          "half of its transaction took effect");
  require(own.ended_jobs() + own.failed_jobs() <= 1, "it has two results");
  if (one.order.form() == Order::PICKS) {
    auto waits = [&](int number) {
      return books_in(
                 inspect(on, new_account::name, parcel_of(one, number)).value())
                 .waits_for()
             != 0;
    };
    require(waits(0) || waits(1), "it has picked two parcels");
  }
  if (one.races() && !own.has_order()) // the suspension was first
    return require(count == 0, "it took effect without having started");
  if (one.is_excused || one.kind == work_kind::split)
    return;
  require(one.order.form() != Order::NOTIFIES
              || outside.notified.contains(one.id()),
          "its effect has not run");
  require(own.failed_jobs() == 0, "it was given up");
  require(count == 1, "it has not taken effect");
  require(one.kind != work_kind::job || one.order.form() == Order::DIRECT
              || own.ended_jobs() == 1,
          "it has no result");
  require(one.order.form() != Order::SETTLES || other.cents() == purse_cents,
          "its money is lost");
  require(one.kind != work_kind::effect || outside.notified.contains(one.id()),
          "it has a result, but has not run");
}

bool workload::has_booked(deployment& on, const piece& one) const {
  if (one.kind == work_kind::effect)
    return outside.notified.contains(one.id());
  auto found = has_receiver(one) ? inspect_receiver(on, one)
                                 : inspect(on, new_account::name, one.key);
  return found && books_in(*found).booked_size() > 0;
}

} // namespace firm
