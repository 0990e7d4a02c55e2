// Two releases of a program with every kind of pending work. Accounts start the
// work, and ledgers receive it. Only the new release has coupons and a field.
#pragma once

#include <map>
#include <set>

#include <test/protos/firm.pb.h>
#include <troupe/entity.hpp>

namespace firm {

enum class work_kind {
  message,
  timer,
  effect,
  job,
  transaction,
  mirror,
  migration,
  split,
  subscription
};
inline constexpr std::array work_names{
    "message", "timer",     "effect", "job",         "transaction",
    "mirror",  "migration", "split",  "subscription"};

/// What no crash or restore of the cluster affects.
struct outside_world {
  std::set<work_kind> broken;
  std::set<std::uint64_t> notified;
  /// The mirror's destination.
  struct row {
    std::int64_t version = 0;
    std::optional<Books> state{}; // with the fields that its sender knew
  };
  std::map<std::string, row> rows;
  std::string owner, lineage; // of the rows
  /// Each change of the rows, as a log that can lose its end.
  std::vector<std::uint64_t> commits;
  std::uint64_t last_commit = 0;
  bool is_down = false;

  void check(work_kind kind, bool is_fragile) const {
    if (is_fragile && broken.contains(kind))
      throw std::runtime_error{"injected"};
  }
  void check(const Book& m) const {
    check(static_cast<work_kind>(m.kind()), m.is_fragile());
  }
};
inline outside_world outside;

/// The states of ledgers and coupons are objects, of which some are large.
inline bool has_object_ledgers = false;

/// Stands for a release whose jobs begin with a further call. It books nothing.
inline bool has_changed_job = false;
inline constexpr std::uint64_t fee_id = 1'000'000;
inline Book fee_for(Book book) {
  book.set_id(fee_id);
  book.set_cents(0);
  book.set_is_fragile(false);
  return book;
}

template <class State>
State converted(const Books& from) {
  State to;
  std::ignore = to.ParseFromString(from.SerializeAsString());
  return to;
}

template <bool IsCoupon>
struct receiver : troupe::entity<receiver<IsCoupon>, Books> {
  static constexpr auto name = IsCoupon ? "coupon" : "ledger";
  using api = troupe::messages<Books, Get>;
  using internal = troupe::messages<Book, Take>;

  void on(const Books& m) { this->edit() = m; }
  Books on(const Get&) const { return this->state(); }
  void on(const Book& m) {
    outside.check(m);
    if (m.id() == fee_id)
      return;
    this->edit().add_booked(m.id());
    this->edit().set_cents(this->state().cents() + m.cents());
  }
  Books on(const Take&) {
    auto contents = this->state();
    this->erase();
    return contents;
  }
};
using ledger = receiver<false>;
using coupon = receiver<true>;

inline Book notify(const troupe::attempt&, const Notify& m) {
  outside.check(m.book());
  outside.notified.insert(m.book().id());
  auto result = m.book();
  result.set_is_fragile(false);
  return result;
}

template <class State>
struct account : troupe::publishing_entity<account<State>, State> {
  static constexpr auto name = "account";
  static constexpr bool is_new = std::same_as<State, Books>;
  static constexpr troupe::index_of<std::uint64_t> waiting{"waiting",
                                                           {"waits_for"}};
  using indexes = troupe::index_list<waiting>;
  using api = troupe::messages<Books, Get, Order, Transfer, Pulse>;
  using subscriptions = troupe::messages<Follow>;
  using publishes = troupe::messages<Pulse>;
  using internal =
      troupe::messages<Book, Ring, Run, Done, Take, Migrate, troupe::JobFailed>;
  using effects = troupe::functions<notify>;

  void on(const Books& m) { this->edit() = converted<State>(m); }
  Books on(const Get&) const {
    Books books;
    std::ignore = books.ParseFromString(this->state().SerializeAsString());
    return books;
  }
  Pulse on(const Follow&) const { return last_pulse(); }
  void on(const Pulse&) {
    this->edit().set_pulses(this->state().pulses() + 1);
    this->publish(last_pulse());
  }
  void on(const troupe::left<Follow>&) { on(Pulse{}); }
  void on(const Book& m) { book(m); }
  void on(const Ring& m) { book(m.book()); }
  void on(const Take&) { this->edit().set_waits_for(0); }
  void on(const Done&) {
    this->edit().set_ended_jobs(this->state().ended_jobs() + 1);
  }
  void on(const troupe::JobFailed&) {
    this->edit().set_failed_jobs(this->state().failed_jobs() + 1);
  }
  void on(const Migrate&) {
    outside.check(work_kind::migration, this->state().is_fragile());
    this->edit().set_migrations(this->state().migrations() + 1);
  }

  void on(const Order& m) {
    auto kind = static_cast<work_kind>(m.book().kind());
    if (kind == work_kind::job)
      this->edit().set_has_order(true);
    if (kind == work_kind::message) {
      if constexpr (is_new)
        if (m.is_for_coupon())
          return this->template send<coupon>(m.receiver(), m.book());
      this->template send<ledger>(m.receiver(), m.book());
    } else if (kind == work_kind::timer) {
      this->set_timer("ring", std::chrono::milliseconds{300},
                      wrapped<Ring>(m.book()));
    } else if (kind == work_kind::effect) {
      this->perform(wrapped<Notify>(m.book()));
    } else if (m.form() == Order::DIRECT) {
      if constexpr (is_new)
        if (m.is_for_coupon())
          return this->template perform<coupon>(m.receiver(), m.book());
      this->template perform<ledger>(m.receiver(), m.book());
    } else if (Run run; kind == work_kind::job) {
      *run.mutable_order() = m;
      this->template perform<account>(this->key(), run);
    } else { // only the mirror has work
      this->edit().add_booked(m.book().id());
    }
  }

  static troupe::task<Done> on(troupe::context cx, Run run) {
    auto& order = run.order();
    auto book = order.book();
    if (has_changed_job) // it must not get the reply of the booking
      *co_await cx.call<ledger>(order.receiver(), fee_for(book));
    if (order.form() == Order::SETTLES) {
      auto purse = co_await cx.call<ledger>(order.purse(), Take{});
      book.set_cents(purse->cents());
    } else if (order.form() == Order::PICKS) {
      auto page = co_await cx.find<account>(waiting.where(book.id()).limit(1));
      for (auto& [key, parcel] : page->entries)
        *co_await cx.call<account>(key, Take{});
    } else if (order.form() == Order::NOTIFIES) {
      book = *co_await cx.perform<account>(wrapped<Notify>(book));
    } else if (Transfer transfer; order.form() == Order::TRANSFERS
                                  || order.form() == Order::UNDOES) {
      *transfer.mutable_order() = order;
      *co_await cx.call<account>(cx.key(), transfer);
      co_return Done{};
    }
    *co_await booking(cx, order, book);
    co_return Done{};
  }

  static troupe::task<void> on(troupe::context cx, Transfer m) {
    auto credit = m.order().book(), debit = credit;
    debit.set_cents(-credit.cents());
    debit.set_is_fragile(false);
    auto first = cx.call<account>(cx.key(), debit);
    if (auto refund = debit; m.order().form() == Order::UNDOES) {
      refund.set_cents(credit.cents());
      first = std::move(first).undo(refund);
    }
    if (m.order().form() == Order::EMPTIES)
      *co_await troupe::atomically(std::move(first),
                                   cx.call<ledger>(m.order().purse(), Take{}));
    else if (m.order().form() == Order::BEGINS_AT_RECEIVER)
      *co_await troupe::atomically(booking(cx, m.order(), credit).undo(debit),
                                   std::move(first));
    else
      *co_await troupe::atomically(std::move(first),
                                   booking(cx, m.order(), credit));
  }

private:
  Pulse last_pulse() const {
    Pulse last;
    last.set_number(this->state().pulses());
    return last;
  }
  void book(const Book& m) {
    outside.check(m);
    this->edit().add_booked(m.id());
    this->edit().set_cents(this->state().cents() + m.cents());
  }
  template <class M>
  static M wrapped(const Book& book) {
    M message;
    *message.mutable_book() = book;
    return message;
  }
  static troupe::pending_call<void>
  booking(troupe::context cx, const Order& order, const Book& book) {
    if (!order.is_for_coupon())
      return cx.call<ledger>(order.receiver(), book);
    if constexpr (is_new)
      return cx.call<coupon>(order.receiver(), book);
    throw std::runtime_error{"this release has no coupons"};
  }
};
using new_account = account<Books>;
using old_account = account<OldBooks>;

/// Precedes each change of the destination.
inline void guard_rows(bool writes) {
  using claim = troupe::mirror_guard::claim;
  auto* guard = troupe::mirror_guard::current();
  if (outside.is_down)
    throw std::runtime_error{"it is down"};
  if (!guard)
    return;
  if ((outside.owner.empty() && guard->may_take() != claim::nothing)
      || guard->may_take() == claim::any
      || (guard->may_take() == claim::lineage
          && guard->lineage() == outside.lineage)) {
    auto earlier = std::exchange(outside.owner, guard->owner());
    outside.lineage = guard->lineage();
    if (!earlier.empty() && earlier != outside.owner)
      throw troupe::destination_behind{};
  }
  if (outside.owner != guard->owner())
    throw troupe::destination_taken{"the rows have another owner"};
  if (auto last = guard->checkpoint("rows");
      !last.empty()
      && !std::ranges::binary_search(outside.commits, std::stoull(last)))
    throw troupe::destination_behind{};
  if (writes)
    guard->set_checkpoint("rows", std::to_string(outside.commits.emplace_back(
                                      ++outside.last_commit)));
}

/// The destination refuses fragile rows while it is broken.
template <class State>
struct mirror_rows {
  void operator()(const troupe::mirror_batch<State>& batch) const {
    for (auto& row : batch.rows)
      outside.check(work_kind::mirror, row.state && row.state->is_fragile());
    guard_rows(!batch.rows.empty());
    for (auto [key, state] : batch.rows) {
      auto& stored = outside.rows[key];
      if (stored.version >= batch.version)
        continue;
      stored = {batch.version};
      if (!state)
        continue;
      state->DiscardUnknownFields();
      std::ignore =
          stored.state.emplace().ParseFromString(state->SerializeAsString());
    }
  }

  std::string erase_older(std::int64_t version,
                          const std::string& cursor) const {
    guard_rows(true);
    auto next = outside.rows.lower_bound(cursor);
    for (int left = 8; left > 0 && next != outside.rows.end(); --left, ++next)
      if (next->second.version < version)
        next->second = {version - 1};
    return next == outside.rows.end() ? "" : next->first;
  }
};

} // namespace firm
