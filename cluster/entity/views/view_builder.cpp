#include <troupe/cluster/entity/views/view_builder.hpp>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>
#include <troupe/cluster/entity/views/mirror_guards.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

view_builder::view_builder(host_context& context, executor& runner)
    : context_(context),
      data_(context.data),
      views_(data_.views()),
      executor_(runner),
      declared_(define_indexes(context.type)) {
}

void view_builder::declare_mirror(std::string_view name) {
  auto& added = declared_.emplace_back();
  added.set_kind(proto::ViewDefinition::KIND_MIRROR);
  added.mutable_name()->assign(name);
  has_adopted_ = false;
}

void view_builder::adopt() {
  if (!has_adopted_)
    add_declared();
  auto loss = context_.environment.rewound_at();
  if (std::exchange(seen_loss_, loss) != loss || views_.restored())
    notice_losses(context_);
}

// In an empty partition, a view is complete at once.
void view_builder::add_declared() {
  has_adopted_ = true;
  seen_loss_.reset();
  for (auto& definition : declared_) {
    auto id = view_id_of(definition);
    if (!views_.all().contains(id)) {
      auto& added = views_.add(definition);
      if (read_states(added, 1).empty())
        views_.enter(added, proto::StoredView::PHASE_COMPLETE);
      if (added.is_mirror())
        begin_guard(context_, added);
    }
    views_.all().at(id).is_declared = true;
  }
}

// -- commands -----------------------------------------------------------------

// A declared index is built again once it has been dropped.
failure view_builder::obey(const proto::ViewCommand& command) {
  if (command.action() == command.ACTION_MIGRATE)
    return begin_migration(command);
  bool rebuilds = command.action() == command.ACTION_REBUILD;
  bool is_known = false, is_done = false;
  for (auto& [id, one] : views_.all()) {
    if (one.name() != command.view().name())
      continue;
    is_known = true;
    if (one.is_declared != rebuilds)
      continue;
    is_done = true;
    if (command.is_trial())
      continue;
    rests_until_.erase(id);
    if (rebuilds && one.is_mirror())
      begin_reload(one, command.takes_over());
    views_.enter(one, rebuilds && one.is_mirror() ? one.stored.PHASE_BUILDING
                                                  : one.stored.PHASE_DROPPING);
  }
  if (is_done || !is_known)
    return {};
  return {
      errc::conflict,
      rebuilds
          ? "only an index or mirror that the program declares can be rebuilt"
          : "the program still declares this view: remove it there first",
      {}};
}

// A batch on its way has an earlier version, so it settles no mark.
// [INV-VIEW-10]
void view_builder::begin_reload(view& mirror, bool takes_over) {
  reset_guard(mirror, takes_over);
  mirror.stored.set_version(next_version(mirror, context_.now.wall));
  mirror.stored.mutable_reload()->set_version(mirror.stored.version());
  mirror.unchanged.clear();
}

bool view_builder::renews(const proto::ViewDefinition& migration) const {
  return context_.objects && migration.type() == renew_type;
}

failure view_builder::begin_migration(const proto::ViewCommand& command) {
  auto& wanted = command.view();
  auto& all = views_.all();
  auto found = all.find(view_id_of(wanted));
  bool is_new = found == all.end();
  if (is_new && !renews(wanted)
      && !executor_.handler_for(item_kind::message, wanted.type()))
    return {errc::unknown_type,
            explain_unaccepted(context_.type, wanted.type()),
            {}};
  if (is_new && all.size() >= migrations_max)
    return {errc::conflict,
            "the region has 256 views and migrations: drop some",
            {}};
  if (is_new && command.is_trial())
    return {};
  if (is_new && renews(wanted))
    context_.objects->begin_renewal();
  auto& one = is_new ? views_.add(wanted) : found->second;
  if (one.is_dropping())
    return {
        errc::overloaded, "a migration with this name is being dropped", {}};
  if (auto& known = one.stored.definition();
      known.type() != wanted.type() || known.payload() != wanted.payload())
    return {
        errc::conflict, "a migration with this name has another message", {}};
  if (is_new || (command.has_rate() && !command.is_trial())) {
    one.stored.set_rate(command.has_rate() ? command.rate()
                                           : migration_rate_default);
    views_.save(one);
    rests_until_.erase(one.id);
  }
  return {};
}

// -- passes -------------------------------------------------------------------

view* view_builder::next_pass() {
  view* first = nullptr;
  for (auto& [id, one] : views_.all())
    if (!one.is_complete() && !(one.is_migration() && is_paused(data_, one))
        && (!first || rests_until_[id] < rests_until_[first->id]))
      first = &one;
  return first;
}

auto view_builder::time_to_work() -> time {
  if (!has_adopted_)
    return {};
  auto* next = next_pass();
  return next ? rests_until_[next->id] - context_.now.steady : time::max();
}

void view_builder::work() {
  adopt();
  auto* next = next_pass();
  if (!next)
    return;
  auto id = next->id;
  auto began = context_.environment.read_clock();
  time rest{};
  views_.save(*next);
  if (next->is_dropping())
    drop_page(*next);
  else if (next->is_migration())
    rest = migrate_page(*next);
  else
    build_page(*next);
  auto used = context_.environment.read_clock() - began;
  rests_until_[id] = context_.now.steady
                     + std::max(rest, std::min<time>(used * data_.split.modulus,
                                                     std::chrono::seconds{5}));
  if (!views_.all().contains(id))
    rests_until_.erase(id);
}

// A pass has an end, because new keys could arrive faster than it proceeds.
auto view_builder::read_states(view& one, std::size_t count_max) -> state_page {
  state_page page;
  std::size_t bytes = 0;
  auto set_end = [&](std::string_view greatest, std::string_view) {
    one.stored.mutable_end()->assign(greatest).push_back('\0');
    return false;
  };
  if (one.stored.end().empty())
    data_.states().scan({}, {}, set_end, scan_order::descending);
  data_.states().scan(
      one.stored.position(), one.stored.end(), [&](auto key, auto state) {
        page.emplace_back(key, one.is_index() ? state : "");
        bytes += state.size();
        return page.size() < count_max && bytes < batch_bytes_max;
      });
  return page;
}

void view_builder::build_page(view& one) {
  auto page = read_states(one, 4 * data_.limits.page_records);
  if (page.empty())
    return views_.enter(one, proto::StoredView::PHASE_COMPLETE);
  for (auto& [key, state] : page) {
    if (!context_.own().has(key))
      continue;
    if (one.is_index())
      views_.add_entry(one, key, state);
    else
      views_.mark_changed(one, key);
    one.stored.set_visited(one.stored.visited() + 1);
  }
  one.stored.set_position(page.back().first + '\0');
}

// The position shares a log entry with the handlers' changes. [INV-VIEW-7]
// Returns the time until the next page.
auto view_builder::migrate_page(view& one) -> time {
  using namespace std::chrono_literals;
  auto& stored = one.stored;
  auto& message = stored.definition();
  auto per_entity = time{1s} * data_.split.modulus / stored.rate() + 1ns;
  auto page =
      read_states(one, std::min<std::size_t>(1 + 100ms / per_entity,
                                             4 * data_.limits.page_records));
  one.error.clear();
  if (page.empty())
    views_.enter(one, proto::StoredView::PHASE_COMPLETE);
  time rest{};
  for (auto& [key, unused] : page) {
    if (context_.own().has(key)) {
      if (auto& holds = data_.holds();
          !holds.reserve(key, context_.is_busy(key))) {
        if (holds.has(key) && holds.is_overdue(holds.keys().at(key)))
          one.error =
              "a transaction holds the key '" + for_people(key, 200) + "'";
        return rest + 10ms;
      }
      auto is_done = renews(message) ? context_.objects->renew(key) : true;
      if (is_done == false)
        return rest + 10ms;
      outcome result;
      if (!is_done)
        result = {errc::handler_failed, {}, is_done.error()};
      else if (!renews(message))
        result = executor_.call(
            {.key = key, .type = message.type(), .payload = message.payload()},
            executor_.handler_for(item_kind::message, message.type()));
      if (result.code != errc::none && result.code != errc::rejected) {
        one.error =
            "key '" + for_people(key, 200) + "': " + std::string{result.bytes};
        return rest + (result.code == errc::overloaded ? 100ms : 5s);
      }
      stored.set_visited(stored.visited() + 1);
      stored.set_rejected(stored.rejected() + (result.code == errc::rejected));
      rest += per_entity;
    }
    stored.set_position(key + '\0');
    context_.budget.count();
    if (context_.budget.is_spent())
      break;
  }
  return rest;
}

void view_builder::drop_page(view& one) {
  state_page page;
  views_.records.scan(std::max(one.id, one.stored.position()),
                      prefix_end(one.id), [&](auto key, auto value) {
                        page.emplace_back(key, value);
                        return page.size() < 4 * data_.limits.page_records;
                      });
  for (auto& [key, value] : page)
    views_.records.replace(key, value, std::nullopt);
  if (!page.empty())
    return one.stored.set_position(page.back().first);
  views_.remove(one);
  add_declared();
}

} // namespace troupe::entities
