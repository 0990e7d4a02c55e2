// Reports, counts, drops, pauses and resumes a partition's pending work.
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/jobs/job_report.hpp>

namespace troupe::entities {

namespace {

/// Counts or changes one page of the pending work that an operator has
/// selected.
class pending_walk {
public:
  pending_walk(host_parts& host, const proto::PendingCommand& command)
      : host_(host),
        filter_(command.filter()),
        drops_(command.action() == proto::PendingCommand::ACTION_DROP),
        accepts_(command.action()
                 == proto::PendingCommand::ACTION_ACCEPT_CHANGES),
        left_(16 * data_.limits.page_records) {}

  /// `from` is empty or the `next` of the previous page.
  proto::EntityPage run(std::string_view from);

private:
  /// Counts an item if it is selected, and returns whether to drop it.
  bool take(queue_kind kind, std::string_view key, const std::string& type,
            std::size_t bytes, wall_time since, bool is_job = false);
  void take_job(queue& in, const queue_item& item);
  void spare_undo(const queue& inbox, const queue_item& undo);
  void spend(std::size_t bytes);
  void walk_window();
  void walk_queues(std::string id, item_position at);
  bool walk_items(queue& in, item_position& at);
  void walk_timers(const std::string& from);

  host_parts& host_;
  host_context& context_ = host_.context;
  store& data_ = host_.data;
  const proto::PendingFilter& filter_;
  const bool drops_;
  const bool accepts_; // it only concerns jobs
  std::size_t left_;   // records; large ones count several times
  proto::EntityPage page_;
};

// A cursor is one of these, the key of a record, and a position in a queue.
constexpr char in_queues = 'q';
constexpr char in_timers = 't';

std::string walk_cursor(char section, std::string_view key,
                        item_position at = {}) {
  return joined_fields(section, key, at.at, at.number);
}

proto::EntityPage pending_walk::run(std::string_view from) {
  char section = in_queues;
  std::string key;
  item_position at;
  if (from.empty() && !accepts_)
    walk_window();
  if (!from.empty() && !take_fields(from, section, key, at.at, at.number))
    return {};
  if (section == in_queues && filter_.kind() != proto::PENDING_KIND_TIMERS)
    walk_queues(std::exchange(key, {}), at);
  if (page_.next().empty() && !accepts_ && selects(filter_, queue_kind::timers))
    walk_timers(key);
  return std::move(page_);
}

void pending_walk::spend(std::size_t bytes) {
  left_ -= std::min(left_, 1 + bytes / 2048);
}

bool pending_walk::take(queue_kind kind, std::string_view key,
                        const std::string& type, std::size_t bytes,
                        wall_time since, bool is_job) {
  spend(bytes);
  if (!selects(filter_, kind, key, type))
    return false;
  auto now = context_.now.wall;
  auto group =
      pending_group(kind, 1, bytes,
                    now - (since == wall_time{} ? now : std::min(since, now)));
  group.set_type(type);
  group.set_jobs(is_job);
  group.set_unjournalled_jobs(is_job);
  group.set_not_due(kind == queue_kind::timers && since > now);
  add_group(*page_.mutable_pending(), group);
  return drops_;
}

void pending_walk::take_job(queue& in, const queue_item& item) {
  auto job = data_.jobs().find({in.id.key, item.name}).value();
  // A drop erases a page of its journal too.
  spend(item.bytes
        + drops_ * 2048
              * (job.open + std::min(job.finished, data_.limits.page_records)));
  if (accepts_ && !host_.jobs.accept_changes(job))
    return;
  auto group =
      pending_group(in.id.kind, 1, item.bytes, context_.now.wall - item.since);
  group.set_type(job.type);
  group.set_jobs(1);
  group.set_calls_in_transit(job.open
                             + host_.job_calls.requests_of(job.name).size());
  auto& report = *page_.mutable_pending();
  add_group(report, group);
  if (drops_)
    host_.jobs.drop(in, item);
  else if (!accepts_ && report.jobs_size() < reported_jobs_max)
    add_job(report,
            describe_job(context_, host_.job_calls, job, reported_job_bytes));
}

// Without its undo, a step of an aborted transaction would stay in effect.
void pending_walk::spare_undo(const queue& inbox, const queue_item& undo) {
  spend(undo.bytes);
  if (!selects(filter_, inbox.id.kind, inbox.id.key, undo.type))
    return;
  auto group = pending_group(inbox.id.kind, !drops_, drops_ ? 0 : undo.bytes,
                             context_.now.wall - undo.since);
  group.set_type(undo.type);
  group.set_spared_undos(1);
  add_group(*page_.mutable_pending(), group);
}

void pending_walk::walk_window() {
  std::vector<sequence> dropped;
  for (auto& [number, x] : data_.window().entries())
    if (x->is_unqueued_external()
        && (context_.own().has(
                x->sender) // otherwise the other half of a split counts it
                ? take(queue_kind::external, x->sender,
                       x->to.shown_type(x->type), x->bytes(), x->since,
                       x->type == job_type)
                : drops_
                      && selects(filter_, queue_kind::external, x->sender,
                                 x->to.shown_type(x->type))))
      dropped.push_back(number);
  for (auto number : dropped)
    host_.sender.withdraw(number);
}

// Returns whether it has reached the end.
bool pending_walk::walk_items(queue& in, item_position& at) {
  if (in.id.kind >= queue_kind::timers || !selects(filter_, in.id.kind)
      || !context_.own().has(in.id.key))
    return true;
  auto& queues = data_.queues();
  bool has_jobs = in.id.to.kind == target_kind::job;
  if (has_jobs ? !selects(filter_, in.id.kind, in.id.key, in.id.to.name)
               : accepts_)
    return true;
  if (has_jobs && drops_) // a job may have moved to the front since
    at = {};
  bool has_more = true;
  while (has_more && left_ > 0) {
    auto items = queues.read(in, left_, at);
    has_more = !items.empty();
    for (auto& item : items) {
      if (has_jobs && left_ == 0)
        break;
      at = item.position.next();
      bool is_spared = item.is_undo && filter_.type().empty();
      if (has_jobs)
        take_job(in, item);
      else if (is_spared)
        spare_undo(in, item);
      if (has_jobs || is_spared
          || !take(in.id.kind, in.id.key, in.id.to.shown_type(item.type),
                   item.bytes, item.since, item.type == job_type))
        continue;
      if (in.id.kind == queue_kind::inbox)
        host_.inboxes.discard(in, item);
      else
        host_.sender.discard(in, item);
    }
  }
  if (drops_)
    queues.save(in);
  return !has_more;
}

void pending_walk::walk_queues(std::string id, item_position at) {
  auto prefix = filter_.has_key() ? joined_fields(filter_.key()) : "";
  while (left_ > 0) {
    auto found = data_.queues().list(prefix, id, 1);
    if (found.empty())
      return;
    if (auto next = found[0].id.text(); std::exchange(id, next) != next)
      at = {};
    if (walk_items(found[0], at))
      id += '\0';
    spend(0);
  }
  page_.set_next(walk_cursor(in_queues, id, at));
}

void pending_walk::walk_timers(const std::string& from) {
  auto& timers = data_.timers();
  std::vector<std::pair<std::string, std::string>> dropped;
  auto visit = [&](std::string_view key, std::string_view names) {
    if (left_ == 0) {
      page_.set_next(walk_cursor(in_timers, key));
      return false;
    }
    spend(0);
    if (context_.own().has(key))
      for (auto& [name, fires_at] : timer_table::decode_names(names))
        if (auto one = timers.get(key, name, fires_at); take(
                queue_kind::timers, key, one.type, one.payload.size(), one.due))
          dropped.emplace_back(key, name);
    return true;
  };
  timers.names.scan(std::max(from, filter_.key()),
                    filter_.has_key() ? filter_.key() + '\0' : "", visit);
  for (auto& [key, name] : dropped) {
    timers.erase(key, name);
    data_.forget_waiting_timers(key);
  }
}

} // namespace

control_reply change_pending(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScanEntities>(call);
  if (!request)
    return unknown_command;
  using command = proto::PendingCommand;
  auto action = request->pending().action();
  auto& filter = request->pending().filter();
  proto::EntityPage page;
  if (request->modulus() > host.splits.modulus())
    return is_being_split;
  if (std::max(filter.key().size(), filter.type().size()) > key_bytes_max)
    return {errc::key_too_long, "the key or type is longer than 1 KiB"};
  if (request->modulus() < host.splits.modulus()) { // [INV-SPLIT-7]
    page.set_is_split(true);
  } else if (action == command::ACTION_COUNT || action == command::ACTION_DROP
             || action == command::ACTION_ACCEPT_CHANGES) {
    page = pending_walk{host, request->pending()}.run(request->from());
  } else if (action == command::ACTION_PAUSE
             || action == command::ACTION_RESUME) {
    auto next = host.data.pauses();
    if (action == command::ACTION_RESUME)
      next.resume(filter);
    else if ((!filter.has_key() || host.splits.owns(filter.key()))
             && !next.pause(filter))
      return {
          errc::wrong_state,
          "a partition has 64 pauses already: resume some, or pause by type"};
    host.data.set_pauses(std::move(next));
  } else if (auto& found = host.findings.result()) {
    *page.mutable_pending() = found->report;
  }
  *page.mutable_pending()->mutable_pauses() =
      host.data.pauses().stored.filters();
  return page;
}

control_reply read_pending(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScanEntities>(call);
  if (!request
      || request->pending().action() > proto::PendingCommand::ACTION_COUNT)
    return unknown_command;
  return change_pending(host, call);
}

} // namespace troupe::entities
